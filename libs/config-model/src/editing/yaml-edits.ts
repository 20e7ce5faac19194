import { type ConfigValue } from '../value.js';
import { blockYaml, hasEntries, inlineYaml } from './render-value.js';
import { type SourceText } from './source-text.js';
import { type NewEntry, type SyntaxEntry, type SyntaxNode } from './syntax-tree.js';

/** Replaces the value of an entry. Its anchor and the comments around it stay; its tag is removed. */
export function replaceYamlValue(
  source: SourceText,
  entry: SyntaxEntry,
  value: ConfigValue,
  isInFlow: boolean,
): void {
  const { node, tag, headEnd = node.start } = entry;
  const { start, end } = node;
  if (tag !== undefined) {
    source.replace(source.isFirstInLine(tag.start) ? tag.start : source.spacesBefore(tag.start), tag.end);
  }
  if (node.isBlock === true && !source.isFirstInLine(start)) {
    const text = hasEntries(value) ? blockYaml(value) : inlineYaml(value, false);
    return source.replace(start, end, source.indented(text, columnOf(source, start)).trimStart());
  }
  if (node.isBlock === true) source.removeLines(start, end);
  else if (start < end) {
    const header = source.match(/[|>][^\r\n]*/y, start) ?? '';
    const comment = header.includes('#') ? header.replace(/^\S+/, '') : '';
    return source.replace(start, end, inlineYaml(value, isInFlow, source.text[start]) + comment);
  }
  if (entry.headEnd === undefined) source.insert(end, isInFlow ? ':' : `\n${columnOf(source, entry.start)}:`);
  if (isInFlow || !hasEntries(value)) return source.insert(headEnd, ` ${inlineYaml(value, isInFlow)}`);
  source.insertLinesAfter(end, source.indented(blockYaml(value), `${columnOf(source, entry.start)}  `));
}

/** Adds an entry to an indented collection. Comment lines stay with the entry below them. */
export function addBlockEntry(source: SourceText, node: SyntaxNode, { key, value, index }: NewEntry): void {
  const text = blockYaml(key === undefined ? [value] : { [key]: value });
  const lines = source.indented(text, columnOf(source, node.start));
  const previous = node.entries[index - 1];
  if (previous === undefined) source.insert(source.lineStart(node.start), `${lines}\n`);
  else source.insertLinesAfter(previous.end, lines);
}

/**
 * Removes the lines from `start` to `end`. If they start after the dash of a list item, the dash stays.
 *
 * @param next the first entry that remains, which moves up to the dash unless a comment is in between.
 */
export function removeBlockLines(source: SourceText, start: number, end: number, next?: SyntaxEntry): void {
  if (source.isFirstInLine(start)) return source.removeLines(start, end);
  const lineEnd = end + (source.match(/[^\r\n]*/y, end)?.length ?? 0);
  if (next === undefined || source.text.slice(lineEnd, next.start).includes('#')) {
    source.replace(source.spacesBefore(start), lineEnd);
  } else source.replace(start, next.start);
}

/** The indentation that aligns a new line with the offset. */
function columnOf(source: SourceText, offset: number): string {
  return ' '.repeat(offset - source.lineStart(offset));
}
