import { pathSegment, splitPath } from '../formats/path.js';
import { editFlow } from './flow-edits.js';
import { SourceText } from './source-text.js';
import { type SyntaxEntry, type SyntaxNode } from './syntax-tree.js';
import { removeBlockLines } from './yaml-edits.js';
import { yamlSyntax } from './yaml-syntax.js';

interface PlacedEntry {
  readonly parent: SyntaxNode;
  readonly entry: SyntaxEntry;
}

/** Shows which values of a valid YAML text come from anchors, and edits its aliases and merge keys. */
export class YamlAnchors {
  private readonly root: SyntaxNode;
  /** The map entries by path. Lists are single values, so the entries of their items are not included. */
  private readonly entries = new Map<string, PlacedEntry>();

  constructor(readonly text: string) {
    this.root = yamlSyntax(text);
    this.addEntries(this.root, '');
  }

  /**
   * How the text writes the value at a path: the aliases in it, which is the empty string for a plain value.
   * Undefined if the path has no entry, because an anchor supplies its value or it has none.
   */
  aliasesAt(path: string): string | undefined {
    const placed = this.entries.get(path);
    return placed && this.aliasesIn(placed.entry.node).join();
  }

  /** The paths of the entries that are next to a merge key. */
  get overrides(): readonly string[] {
    const parents = new Set([...this.entries.values()].map(({ parent }) => parent));
    const merging = new Set([...parents].filter((parent) => entryOf(parent, undefined) !== undefined));
    return [...this.entries].flatMap(([path, { parent }]) => (merging.has(parent) ? [path] : []));
  }

  /** The text without some of its {@link overrides}. No path may be below another. */
  without(paths: readonly string[]): string {
    const source = new SourceText(this.text);
    const placed = paths.map((path) => this.entries.get(path)!);
    const removed = new Set(placed.map(({ entry }) => entry));
    for (const { parent, entry } of placed) {
      if (parent.isBlock === true) removeBlockLines(source, entry.start, entry.end);
    }
    for (const parent of new Set(placed.map((each) => each.parent))) {
      if (parent.isBlock !== true) editFlow(source, parent, { removed, added: [] });
    }
    return source.edited();
  }

  /** The text with the other text's aliases and merge keys on the way to these paths. The result can be invalid. */
  withAliasesOf(other: YamlAnchors, paths: Iterable<string>): string {
    const source = new SourceText(this.text);
    const copied = new Set<SyntaxEntry>();
    const copy = (
      parent: SyntaxNode,
      own: SyntaxEntry | undefined,
      theirs: SyntaxEntry | undefined,
    ): void => {
      const either = own ?? theirs;
      if (either === undefined || copied.has(either)) return;
      copied.add(either);
      if (this.aliasesIn(own?.node).join() === other.aliasesIn(theirs?.node).join()) return;
      if (theirs === undefined) return removeBlockLines(source, either.start, either.end);
      const indent = ' '.repeat(parent.start - source.lineStart(parent.start));
      const lines = source.indented(other.unindented(theirs), indent);
      if (own === undefined) source.insertLinesAfter(parent.end, lines);
      else source.replace(own.start, own.end, lines.trimStart());
    };
    for (const path of paths) {
      let [node, otherNode] = [this.root, other.root];
      for (const name of isBlockMap(node) && isBlockMap(otherNode) ? splitPath(path) : []) {
        copy(node, entryOf(node, undefined), entryOf(otherNode, undefined));
        const [own, theirs] = [entryOf(node, name), entryOf(otherNode, name)];
        if (own === undefined || theirs === undefined || !isBlockMap(own.node) || !isBlockMap(theirs.node)) {
          if (theirs !== undefined) copy(node, own, theirs);
          break;
        }
        [node, otherNode] = [own.node, theirs.node];
      }
    }
    return source.edited();
  }

  private addEntries(parent: SyntaxNode, prefix: string): void {
    for (const entry of parent.kind === 'map' ? parent.entries : []) {
      if (entry.key === undefined) continue;
      const path = prefix + pathSegment(entry.key);
      this.entries.set(path, { parent, entry });
      this.addEntries(entry.node, `${path}.`);
    }
  }

  private aliasesIn(node: SyntaxNode | undefined): readonly string[] {
    if (node?.kind === 'alias') return [this.text.slice(node.start, node.end)];
    return node?.entries.flatMap((entry) => this.aliasesIn(entry.node)) ?? [];
  }

  private unindented({ start, end }: SyntaxEntry): string {
    const lineStart = Math.max(this.text.lastIndexOf('\n', start), this.text.lastIndexOf('\r', start)) + 1;
    const lineBreak = new RegExp(`(?:\\r\\n?|\\n) {0,${start - lineStart}}`, 'g');
    return this.text.slice(start, end).replace(lineBreak, '\n');
  }
}

/** @param key undefined for the merge key. */
function entryOf(node: SyntaxNode, key: string | undefined): SyntaxEntry | undefined {
  return node.entries.find((entry) => entry.key === key);
}

function isBlockMap({ kind, isBlock }: SyntaxNode): boolean {
  return kind === 'map' && isBlock === true;
}
