import { childOf } from '../formats/path-resolver.js';
import { type ConfigTree, type ConfigValue, isCollection, isList, isTree, sameValue } from '../value.js';
import { alignLists } from './align-lists.js';
import { type EditedTree } from './edited-tree.js';
import { editFlow, fillFlow, replaceJsonValue } from './flow-edits.js';
import { jsonSyntax } from './json-syntax.js';
import { blockYaml, hasEntries } from './render-value.js';
import { SourceText } from './source-text.js';
import { type NewEntry, type SyntaxEntry, type SyntaxNode } from './syntax-tree.js';
import { addBlockEntry, removeBlockLines, replaceYamlValue } from './yaml-edits.js';
import { yamlSyntax } from './yaml-syntax.js';

/** The entries of a collection after the edit. */
interface Pairing {
  /** The existing entries that stay, with their new values. */
  readonly kept: ReadonlyMap<SyntaxEntry, ConfigValue>;
  readonly added: readonly NewEntry[];
}

/**
 * Rewrites the parts of a JSON or YAML text whose values differ from an edited tree. It does not follow
 * aliases, so the caller must verify the result.
 */
export class TreeWriter {
  private readonly source: SourceText;

  /** @param detaches true replaces an alias or merge key with its values wherever it prevents a change. */
  constructor(
    private readonly format: 'json' | 'yaml',
    text: string,
    private readonly tree: EditedTree,
    private readonly detaches = false,
  ) {
    this.source = new SourceText(format === 'json' && text.trim() === '' ? '{}\n' : text);
  }

  /** @param syntax that of the text, if it is known. */
  write(before: ConfigTree, syntax?: SyntaxNode): string {
    const { source, tree } = this;
    const root = syntax ?? (this.format === 'json' ? jsonSyntax(source.text) : yamlSyntax(source.text));
    if (root.kind === 'map') {
      this.writeEntries(root, before, tree.root, this.pairMembers(root, before, tree.root));
    } else {
      source.replace(root.start, root.end, `${source.indented(blockYaml(tree.root), '')}\n`);
    }
    return source.edited();
  }

  private writeEntries(node: SyntaxNode, before: ConfigValue, after: ConfigValue, pairing: Pairing): void {
    const { kept, added } = pairing;
    // Children come first: where several collections end at one offset, the innermost gets its lines first.
    for (const [entry, value] of kept) {
      if (
        entry.isLegacy === true &&
        (this.tree.isAssigned(after, entry.key!) || !this.tree.isRetained(after))
      ) {
        this.replace(node, entry, value);
      } else this.writeValue(node, entry, childOf(before, entry.key!) ?? null, value);
    }
    const removed = new Set(node.entries.filter((entry) => entry.key !== undefined && !kept.has(entry)));
    if (removed.size + added.length === 0) return;
    if (node.isBlock === true) {
      const next = node.entries.find((entry) => !removed.has(entry));
      for (const entry of removed) this.removeBlockEntry(entry, before, next);
      for (const entry of added) addBlockEntry(this.source, node, entry);
    } else if (node.entries.length > 0) {
      editFlow(this.source, node, { removed, added });
    } else {
      const isInOneLine = after !== this.tree.root && this.source.lineStart(node.start) === 0;
      fillFlow(this.source, node, added, this.format === 'json' && node.kind === 'map' && !isInOneLine);
    }
  }

  private writeValue(parent: SyntaxNode, entry: SyntaxEntry, before: ConfigValue, after: ConfigValue): void {
    const { node } = entry;
    const pairing = this.pair(node, before, after);
    if (pairing !== undefined && this.keepsLayout(node, after, pairing)) {
      this.writeEntries(node, before, after, pairing);
    } else if (node.kind === 'alias' ? this.overrides(before, after) : !sameValue(before, after)) {
      this.replace(parent, entry, after);
    }
  }

  private replace(parent: SyntaxNode, entry: SyntaxEntry, value: ConfigValue): void {
    if (this.format === 'json') replaceJsonValue(this.source, entry.node, value);
    else replaceYamlValue(this.source, entry, value, parent.isBlock !== true);
  }

  /** An indented collection cannot be empty, and no line can be inserted between a dash and its first entry. */
  private keepsLayout(node: SyntaxNode, after: ConfigValue, { kept, added }: Pairing): boolean {
    if (node.isBlock !== true) return true;
    if (!hasEntries(after)) return false;
    if (added[0] === undefined || this.source.isFirstInLine(node.start)) return true;
    const earlier = node.entries.slice(0, added[0].index);
    if (earlier.some((entry) => entry.key === undefined || kept.has(entry))) return true;
    // Replacing the whole item would drop its comments. Editing it keeps them, and leaves the dash on its own line.
    return earlier.length > 0 && this.source.text.slice(node.start, node.end).includes('#');
  }

  /** Returns undefined if the value must be replaced as a whole. */
  private pair(node: SyntaxNode, before: ConfigValue, after: ConfigValue): Pairing | undefined {
    if (node.kind === 'list' && isList(before) && isList(after)) return this.pairItems(node, before, after);
    if (node.kind !== 'map' || !isTree(before) || !isTree(after)) return undefined;
    // A merge key would bring back the keys that a new map omits.
    const dropsMergeKey =
      (this.detaches || !this.tree.isRetained(after)) &&
      node.entries.some(({ key }) => key === undefined) &&
      Object.keys(before).some((key) => !Object.hasOwn(after, key));
    return dropsMergeKey ? undefined : this.pairMembers(node, before, after);
  }

  private pairMembers({ entries }: SyntaxNode, before: ConfigTree, after: ConfigTree): Pairing {
    const written = new Set(entries.map(({ key }) => key));
    const kept = new Map<SyntaxEntry, ConfigValue>();
    for (const entry of entries) {
      const value = entry.key === undefined ? undefined : childOf(after, entry.key);
      if (value !== undefined) kept.set(entry, value);
    }
    const added = Object.entries(after)
      .filter(([key, value]) => !written.has(key) && this.overrides(childOf(before, key), value))
      .map(([key, value]) => ({ key, value, index: entries.length }));
    return { kept, added };
  }

  private pairItems(
    { entries }: SyntaxNode,
    before: readonly ConfigValue[],
    after: readonly ConfigValue[],
  ): Pairing {
    const origins = this.tree.isRetained(after)
      ? [...before.keys()].filter((at) => !this.tree.isRemovedItem(after, String(at)))
      : alignLists(before, after);
    const kept = new Map<SyntaxEntry, ConfigValue>();
    const added: NewEntry[] = [];
    let index = 0;
    for (const [at, value] of after.entries()) {
      const origin = origins[at];
      if (origin === undefined) added.push({ value, index });
      else {
        kept.set(entries[origin]!, value);
        index = origin + 1;
      }
    }
    return { kept, added };
  }

  /**
   * True if a value is written in place of one that comes from an anchor. It is not if that would also detach
   * values from the anchor that the edit does not name.
   */
  private overrides(before: ConfigValue | undefined, after: ConfigValue): boolean {
    if (before === undefined) return true;
    if (sameValue(before, after)) return false;
    if (this.detaches || !isCollection(after) || !this.tree.isRetained(after)) return true;
    return Object.entries(after).every(([key, value]) => this.overrides(childOf(before, key), value));
  }

  /** The edit does not name a map that merely lost its last key, so the comment lines in it stay. */
  private removeBlockEntry(entry: SyntaxEntry, parent: ConfigValue, next?: SyntaxEntry): void {
    const { key, node, start, end, headEnd = end } = entry;
    const value = key === undefined ? null : (childOf(parent, key) ?? null);
    const keepsComments = node.isBlock === true && this.tree.isEmptied(value);
    removeBlockLines(this.source, start, keepsComments ? headEnd : end, next);
    if (keepsComments) for (const child of node.entries) this.removeBlockEntry(child, value);
  }
}
