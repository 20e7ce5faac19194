import { differenceOf, type ValueChange } from '../difference.js';
import { type DocumentText, valuesOf } from '../drafts/change-notes.js';
import { ConfigModelError, quoted } from '../error.js';
import { parseStored } from '../formats/document.js';
import { flatten } from '../formats/flatten.js';
import { beginningsOf } from '../formats/path.js';
import { type ConfigValue } from '../value.js';
import { EditedTree } from './edited-tree.js';
import { TreeWriter } from './tree-writer.js';
import { editRejected, type ValueEdits } from './value-edits.js';
import { YamlAnchors } from './yaml-anchors.js';

type Values = ReadonlyMap<string, ConfigValue>;

/**
 * What happens to a value that an edit does not name, but that changes with its anchor: it `follows` the anchor, or
 * it `stays` by an override. Without a decision, the edit fails.
 */
export type FollowerRule = (change: ValueChange) => 'follows' | 'stays' | undefined;

/** One attempt to write the values. */
export interface AnchoredText {
  readonly content: string;
  /** The values that are not as they should be. `before` is what the text has. */
  readonly wrong: readonly ValueChange[];
  /** The paths whose new entries copy what the source takes from an anchor. */
  readonly detached: readonly string[];
}

/** Writing an override can change further values, if its map has an anchor too. */
const rounds = ['plain', 'override', 'override', 'detach', 'detach'] as const;

export function mayHaveAliases({ format, content }: DocumentText): boolean {
  return format === 'yaml' && content.includes('*') && content.includes('&');
}

/**
 * Writes values from a source document into a YAML text. Plain values are written first, so that a value that its
 * anchor then supplies gets no override.
 */
export class AnchoredEdits {
  private readonly mark: string;
  private readonly original: YamlAnchors;
  private readonly source: YamlAnchors | undefined;
  private readonly expected: Values;
  private readonly edited: ReadonlySet<string>;

  /** @throws ConfigModelError `invalid-document` when a text is invalid, or a path does not fit. */
  constructor(
    text: string,
    edits: ValueEdits,
    source: DocumentText,
    private readonly followers: FollowerRule = () => undefined,
  ) {
    const { tree, values } = parseStored('yaml', text);
    this.mark = text.startsWith('\uFEFF') ? '\uFEFF' : '';
    this.original = anchorsOf(text);
    this.source = source.format === 'yaml' ? anchorsOf(source.content) : undefined;
    this.expected = flatten(new EditedTree(tree, edits).root);
    this.edited = new Set(differenceOf(values, this.expected).map(({ path }) => path));
  }

  /** Changes only values, and adds no alias or merge key. */
  inPlace(): AnchoredText {
    return this.writeInto(this.original);
  }

  /**
   * Also copies the source's aliases and merge keys, if the values would otherwise be detached from their anchors.
   *
   * @throws ConfigModelError `invalid-document` when another value would change too.
   */
  withSourceAliases(): string {
    const inPlace = this.inPlace();
    if (inPlace.wrong.length + inPlace.detached.length === 0) return inPlace.content;
    const copy = this.source && this.original.withAliasesOf(this.source, this.edited);
    const aliased = copy !== undefined && yamlValues(copy) ? this.writeInto(anchorsOf(copy)) : undefined;
    return this.verified(aliased?.wrong.length === 0 ? aliased : inPlace);
  }

  /**
   * Writes the expected values into the source's text instead, which has the anchors that the own text may lack.
   * Undefined if that fails.
   */
  inSourceText(): string | undefined {
    const written = this.source && this.writeInto(this.source);
    return written?.wrong.length === 0 ? written.content : undefined;
  }

  /** @throws ConfigModelError `invalid-document` unless the text has the expected values. */
  verified({ content, wrong }: AnchoredText): string {
    const [first] = wrong;
    if (first === undefined) return content;
    const reason = this.edited.has(first.path)
      ? 'a YAML alias or merge key depends on it'
      : `${quoted(first.path)} would change too, through a YAML alias or merge key`;
    const remedy = this.edited.has(first.path) ? 'edit the text instead' : 'name that path too';
    throw editRejected([...this.edited][0] ?? first.path, reason, remedy);
  }

  private writeInto(start: YamlAnchors): AnchoredText {
    let text = start.text;
    for (const round of rounds) {
      const changes = this.wrongIn(text).filter((change) =>
        round === 'plain' ? this.isPlain(start, change) : this.mayOverride(change),
      );
      if (changes.length > 0) text = withChanges(text, changes, round === 'detach') ?? text;
    }
    const result = this.withoutNeedlessOverrides(new YamlAnchors(text));
    const detached = [...this.expected.keys()].filter((path) => {
      const aliases = result.aliasesAt(path);
      const isNew = this.edited.has(path) || aliases !== this.original.aliasesAt(path);
      return isNew && aliases !== undefined && aliases !== this.sourceAliasesAt(path);
    });
    return { content: this.mark + result.text, wrong: this.wrongIn(result.text), detached };
  }

  private wrongIn(text: string): readonly ValueChange[] {
    return differenceOf(parseStored('yaml', text).values, this.expected).filter(
      (change) => this.edited.has(change.path) || this.ruleFor(change) !== 'follows',
    );
  }

  private ruleFor({ path, before: actual, after: former }: ValueChange): ReturnType<FollowerRule> {
    return this.followers({ path, before: former, after: actual });
  }

  private isPlain(text: YamlAnchors, { path, before }: ValueChange): boolean {
    const aliases = before === undefined ? this.sourceAliasesAt(path) : text.aliasesAt(path);
    return this.edited.has(path) && aliases === '';
  }

  private mayOverride(change: ValueChange): boolean {
    const { path } = change;
    return this.edited.has(path) || this.original.aliasesAt(path) === '' || this.ruleFor(change) === 'stays';
  }

  private sourceAliasesAt(path: string): string | undefined {
    return this.source === undefined ? '' : this.source.aliasesAt(path);
  }

  /** Removes the overrides that the source lacks, and that only repeat their anchor since this edit. */
  private withoutNeedlessOverrides(result: YamlAnchors): YamlAnchors {
    const suspects = result.overrides.filter((path) => this.sourceAliasesAt(path) === undefined);
    const needless = repeatingOverrides(result, suspects);
    const deliberate = new Set(repeatingOverrides(this.original, needless));
    const removed = needless.filter((path) => !deliberate.has(path));
    const isHarmless = removed.length > 0 && repeatingOverrides(result, removed).length === removed.length;
    if (!isHarmless) return result;
    const text = result.without(removed);
    return this.wrongIn(text).length > this.wrongIn(result.text).length ? result : new YamlAnchors(text);
  }
}

/** The overrides among these paths whose removal leaves their values unchanged. */
function repeatingOverrides(anchors: YamlAnchors, paths: readonly string[]): readonly string[] {
  if (paths.length === 0) return [];
  const [overrides, named] = [new Set(anchors.overrides), new Set(paths)];
  const probed = paths.filter(
    (path) => overrides.has(path) && !beginningsOf(path).some((at) => named.has(at)),
  );
  const values = yamlValues(anchors.without(probed));
  if (values === undefined) return [];
  const changes = differenceOf(parseStored('yaml', anchors.text).values, values);
  const changed = new Set(changes.flatMap(({ path }) => [path, ...beginningsOf(path)]));
  return probed.filter((path) => !changed.has(path));
}

/** Undefined when the result would be invalid, for example without an anchor that is still in use. */
function withChanges(text: string, changes: readonly ValueChange[], detaches: boolean): string | undefined {
  try {
    const { tree } = parseStored('yaml', text);
    const edited = new EditedTree(tree, new Map(changes.map(({ path, after }) => [path, after])));
    const written = new TreeWriter('yaml', text, edited, detaches).write(tree);
    return yamlValues(written) && written;
  } catch (error) {
    if (error instanceof ConfigModelError) return undefined;
    throw error;
  }
}

function anchorsOf(text: string): YamlAnchors {
  return new YamlAnchors(text.replace(/^\uFEFF/, ''));
}

function yamlValues(content: string): Values | undefined {
  return valuesOf({ format: 'yaml', content });
}
