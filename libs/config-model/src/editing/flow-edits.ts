import { type ConfigValue } from '../value.js';
import { inlineJson } from './render-value.js';
import { type SourceText } from './source-text.js';
import { type EntryChanges, type NewEntry, type SyntaxEntry, type SyntaxNode } from './syntax-tree.js';

/** Replaces a JSON value. It spans several lines if the old value did. */
export function replaceJsonValue(source: SourceText, { start, end }: SyntaxNode, value: ConfigValue): void {
  const indent = source.lineStart(end) > start ? source.indentAt(start) : undefined;
  source.replace(start, end, render(source, { value }, indent));
}

/** Adds the first entries to `{}` or `[]`. */
export function fillFlow(
  source: SourceText,
  { start, end }: SyntaxNode,
  added: readonly NewEntry[],
  isMultiline: boolean,
): void {
  const indent = isMultiline ? `${source.indentAt(start)}  ` : undefined;
  const text = added.map((entry) => render(source, entry, indent)).join(separator(indent));
  if (indent === undefined) source.insert(start + 1, text);
  else source.replace(start + 1, end - 1, `\n${indent}${text}\n${source.indentAt(start)}`);
}

/** Removes and adds entries of a nonempty collection in brackets, in the layout of its first entry. */
export function editFlow(source: SourceText, node: SyntaxNode, { removed, added }: EntryChanges): void {
  const { entries } = node;
  const first = entries[0]!;
  const indent = source.isFirstInLine(first.start) ? source.indentAt(first.start) : undefined;
  const lastKept = entries.findLastIndex((entry) => !removed.has(entry));
  const appended: string[] = [];
  let next = 0;
  for (const entry of added) {
    while (next <= lastKept && (next < entry.index || removed.has(entries[next]!))) next += 1;
    const text = render(source, entry, indent);
    if (next > lastKept) appended.push(text);
    else source.insert(entries[next]!.start, text + separator(indent));
  }
  const tail = appended.join(separator(indent));
  if (lastKept < 0 && tail === '' && !source.text.slice(node.start, node.end).includes('#')) {
    return source.replace(node.start + 1, node.end - 1);
  }
  // If no entry stays, the new ones take the place of the first.
  const last = entries[lastKept] ?? (tail === '' ? undefined : first);
  for (const [at, entry] of entries.entries()) {
    if (removed.has(entry) && entry !== last) removeEntry(source, entry, at > lastKept);
  }
  if (last === undefined) return;
  if (lastKept < 0) source.replace(first.start, first.end, tail);
  finish(source, last, lastKept < 0 ? '' : tail, indent, entries.at(-1)!.comma !== undefined);
}

/** Appends `tail` to the last remaining entry, which keeps its comment, and corrects the final comma. */
function finish(
  source: SourceText,
  { end, comma }: SyntaxEntry,
  tail: string,
  indent: string | undefined,
  hasTrailingComma: boolean,
): void {
  const commented = source.match(comma === undefined ? /[ \t]+#/y : /[ \t]*,[ \t]+#/y, end);
  if (tail !== '' && indent !== undefined && commented !== undefined) {
    if (comma === undefined) source.insert(end, ',');
    return source.insertLinesAfter(end, indent + tail + (hasTrailingComma ? ',' : ''));
  }
  if (tail !== '') source.insert(end, separator(indent) + tail);
  if (comma !== undefined && !hasTrailingComma) source.replace(comma, comma + 1);
}

function removeEntry(source: SourceText, { start, end, comma }: SyntaxEntry, isAtEnd: boolean): void {
  if (comma !== undefined) source.replace(comma, comma + 1);
  const after = end + (source.match(/[ \t]*,/y, end)?.length ?? 0);
  const isLastInLine = source.match(/[ \t]*[#\r\n]/y, after) !== undefined;
  const isFirstInLine = source.isFirstInLine(start);
  if (isFirstInLine && isLastInLine) source.removeLines(start, after);
  else if (!isFirstInLine && (isAtEnd || isLastInLine)) source.replace(source.spacesBefore(start), after);
  else source.replace(start, after + (source.match(/[ \t]*/y, after)?.length ?? 0));
}

/** @param indent undefined for a collection on one line. */
function separator(indent: string | undefined): string {
  return indent === undefined ? ', ' : `,\n${indent}`;
}

function render(
  source: SourceText,
  { key, value }: Omit<NewEntry, 'index'>,
  indent: string | undefined,
): string {
  const head = key === undefined ? '' : `${JSON.stringify(key)}: `;
  if (indent === undefined) return head + inlineJson(value);
  const text = head + JSON.stringify(value, undefined, indent.startsWith('\t') ? '\t' : 2);
  return source.indented(text, indent).slice(indent.length);
}
