import { ConfigModelError } from '../error.js';
import { type Objection, refuse } from './objection.js';
import { mostDepth, splitPath, tooDeepMessage } from './path.js';
import { positionsIn } from './position.js';

/**
 * Parses properties as Java's `Properties.load` does: `key=value`, `key: value` or `key value`, comments with
 * `#` or `!`, lines that continue after a backslash, and `\uXXXX`. Unlike Java it refuses duplicate keys.
 * Keys are paths.
 *
 * @throws ConfigModelError `invalid-document` with the position.
 */
export function parseProperties(text: string, object: Objection = refuse): Map<string, string> {
  const values = new Map<string, string>();
  const positionAt = positionsIn(text);
  for (const line of logicalLines(text)) {
    const [key, value] = splitEntry(line.content);
    const at = (message: string): ConfigModelError =>
      new ConfigModelError('invalid-document', message, positionAt(line.offset));
    const path = unescape(key, at);
    if (values.has(path)) throw at(`duplicate key '${path}'`);
    if (levelsOf(path, at) > mostDepth) {
      const message = `${tooDeepMessage}; each dot in a key counts as a level`;
      object({ message, position: positionAt(line.offset) }, 'depth');
    }
    values.set(path, unescape(value, at));
  }
  return values;
}

/** One `key=value` with its position in the text. */
export interface PropertyLine {
  readonly path: string;
  /** The key as it is written, with its escapes. */
  readonly key: string;
  /** What is between key and value, including white space. A key without a value may have none. */
  readonly separator: string;
  /** The offset of the key. */
  readonly start: number;
  /** The offset after the value, which may span several lines. */
  readonly end: number;
}

/** Finds the positions of all values in a valid properties text. */
export function propertyLines(text: string): readonly PropertyLine[] {
  return logicalLines(text).map(({ content, offset, end }) => {
    const [key, value] = splitEntry(content);
    const path = unescape(key, (message) => new ConfigModelError('invalid-document', message));
    const separator = content.slice(key.length, content.length - value.length);
    const { length } = text.slice(offset, end).replace(/\r?\n$|\r$/, '');
    return { path, key, separator, start: offset, end: offset + length };
  });
}

function levelsOf(path: string, at: (message: string) => ConfigModelError): number {
  try {
    return splitPath(path).length;
  } catch (error) {
    throw at((error as Error).message);
  }
}

interface LogicalLine {
  /** The text without indentation, with continued lines joined. */
  readonly content: string;
  /** The offset of its first character in the text. */
  readonly offset: number;
  /** The offset after its last line, including the line ending. */
  readonly end: number;
}

function logicalLines(text: string): LogicalLine[] {
  const lines: LogicalLine[] = [];
  let begun: { content: string; offset: number } | undefined;
  for (const match of text.matchAll(/([^\n\r]*)(\r\n|\n|\r|$)/g)) {
    const raw = match[1] ?? '';
    const content = raw.replace(/^[ \t\f]+/, '');
    if (begun === undefined && (content === '' || content.startsWith('#') || content.startsWith('!')))
      continue;
    const goesOn = endsInOddBackslashes(content) && match[2] !== '';
    const part = goesOn ? content.slice(0, -1) : content;
    if (begun === undefined) {
      begun = { content: part, offset: match.index + raw.length - content.length };
    } else begun.content += part;
    if (!goesOn) {
      lines.push({ ...begun, end: match.index + match[0].length });
      begun = undefined;
    }
  }
  if (begun !== undefined) lines.push({ ...begun, end: text.length });
  return lines;
}

export function endsInOddBackslashes(line: string): boolean {
  let backslashes = 0;
  while (line.at(-1 - backslashes) === '\\') backslashes += 1;
  return backslashes % 2 === 1;
}

/**
 * Splits a line into key and value, both still escaped. The key ends at the first `=`, `:` or white space
 * without a backslash before it.
 */
function splitEntry(line: string): [string, string] {
  const key = /^(?:\\.|[^\\=: \t\f])*/.exec(line)?.[0] ?? '';
  const value = line.slice(key.length).replace(/^[ \t\f]*(?:[=:][ \t\f]*)?/, '');
  return [key, value];
}

const controls: Readonly<Record<string, string>> = { t: '\t', n: '\n', r: '\r', f: '\f' };

function unescape(text: string, at: (message: string) => ConfigModelError): string {
  return text.replace(/\\(u[0-9a-fA-F]{4}|u|.|$)/g, (_, code: string) => {
    if (code.length === 5) return String.fromCharCode(Number.parseInt(code.slice(1), 16));
    if (code === 'u') throw at('\\u must be followed by four hexadecimal digits');
    return controls[code] ?? code;
  });
}

/** Renders values as text that {@link parseProperties} parses to the same values. */
export function renderProperties(values: ReadonlyMap<string, string>): string {
  let text = '';
  for (const [path, value] of values) {
    const key = escape(path).replace(/[ =:#!]/g, '\\$&');
    text += `${key}=${escape(value).replace(/^ /, '\\ ')}\n`;
  }
  return text;
}

function escape(text: string): string {
  return text
    .replace(/\\/g, '\\\\')
    .replace(/[\t\n\r\f]/g, (character) => ({ '\t': '\\t', '\n': '\\n', '\r': '\\r' })[character] ?? '\\f');
}
