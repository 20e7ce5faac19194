import {
  type CST,
  isAlias,
  isCollection,
  isMap,
  isPair,
  isScalar,
  type Pair,
  type ParsedNode,
  parseDocument,
} from 'yaml';
import { composerOptions, withLineFeeds } from '../formats/yaml.js';
import { hasLossySpelling, isMergeKey, keyName } from '../formats/yaml-reader.js';
import { type SyntaxEntry, type SyntaxNode } from './syntax-tree.js';

type Item = ParsedNode | Pair<ParsedNode, ParsedNode | null>;

const markers = new Set(['seq-item-ind', 'explicit-key-ind', 'map-value-ind', 'anchor', 'tag']);
const isMarker = ({ type }: CST.SourceToken): boolean => markers.has(type);
const endOf = ({ offset, source }: CST.SourceToken): number => offset + source.length;

/** Locates all values of a valid YAML text. Without values, the root is an atom where they would start. */
export function yamlSyntax(text: string): SyntaxNode {
  const options = { ...composerOptions, keepSourceTokens: true, prettyErrors: false };
  return syntaxOfNodes(text, parseDocument(withLineFeeds(text), options).contents);
}

/** Like {@link yamlSyntax}, for a text that has been parsed with its source tokens. */
export function syntaxOfNodes(text: string, root: ParsedNode | null): SyntaxNode {
  if (root !== null && root.range[0] < root.range[1]) return nodeOf(text, root);
  return emptyAt(/^\.\.\./m.exec(text)?.index ?? text.length);
}

function emptyAt(offset: number): SyntaxNode {
  return { kind: 'atom', start: offset, end: offset, entries: [] };
}

function nodeOf(text: string, node: ParsedNode): SyntaxNode {
  const [start, end] = node.range;
  const token = node.srcToken;
  // The map in `[a: 1]` has no token, and no braces that another key could be added to.
  if (!isCollection(node) || token === undefined || !('items' in token)) {
    const lineEnding = /\r?\n$|\r$/.exec(text.slice(start, end))?.[0] ?? '';
    return { kind: isAlias(node) ? 'alias' : 'atom', start, end: end - lineEnding.length, entries: [] };
  }
  const entries: SyntaxEntry[] = [];
  const sources: readonly CST.CollectionItem[] = token.items;
  for (const [at, source] of sources.entries()) {
    const item = node.items[entries.length] as Item | undefined;
    const isOnlyComment = !source.value && !source.sep && !source.start.some(isMarker);
    if (item === undefined || isOnlyComment) continue;
    const comma = sources[at + 1]?.start.find(({ type }) => type === 'comma')?.offset;
    entries.push(entryOf(text, item, source, entries.length, comma));
  }
  const kind = isMap(node) ? 'map' : 'list';
  if (token.type === 'flow-collection') return { kind, start, end, entries };
  return { kind, isBlock: true, start: entries[0]?.start ?? start, end: entries.at(-1)?.end ?? end, entries };
}

function entryOf(
  text: string,
  item: Item,
  source: CST.CollectionItem,
  index: number,
  comma: number | undefined,
): SyntaxEntry {
  const [first, value] = isPair(item) ? [item.key, item.value] : [item, item];
  const head = (isPair(item) ? (source.sep ?? []) : source.start).filter(isMarker);
  const headEnd = head.map(endOf).at(-1);
  const tag = head.find(({ type }) => type === 'tag');
  const isEmpty = value === null || value.range[0] === value.range[1];
  const node = isEmpty ? emptyAt(headEnd ?? first.range[1]) : nodeOf(text, value);
  return {
    key: isPair(item) ? nameOf(item.key) : String(index),
    node,
    start: source.start.find(isMarker)?.offset ?? first.range[0],
    end: node.end,
    comma,
    headEnd,
    tag: tag && { start: tag.offset, end: endOf(tag) },
    isLegacy:
      (isScalar(value) && hasLossySpelling(value)) ||
      /:(?:binary|omap|pairs|set|timestamp)$/.test(value?.tag ?? ''),
  };
}

function nameOf(key: ParsedNode): string | undefined {
  return isScalar(key) && !isMergeKey(key) ? keyName(key) : undefined;
}
