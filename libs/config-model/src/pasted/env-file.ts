import { ConfigModelError } from '../error.js';
import { positionAt } from '../formats/position.js';

export interface EnvFile {
  readonly values: ReadonlyMap<string, string>;
  /** The names that occur more than once. Their last value is used. */
  readonly repeated: readonly string[];
  /** The names whose unquoted value ends at a `#` without a space before it, as in a password or a color. */
  readonly truncated: readonly string[];
}

const blankOrComment = /\s+|#.*/y;
const assignment = /(?:export[^\S\n]+)?([\w.-]+)(?:[^\S\n]*=|:[^\S\n])/y;
const openingQuote = /\s*(['"`])/y;
const endOfValue = /[^\S\n]*(?:#|$)/my;
const unquoted = /[^#\n]*/y;

/**
 * Parses a `.env` file to the values that dotenv returns. The package itself needs Node's modules, which the
 * console lacks, and it skips malformed lines silently.
 *
 * @throws ConfigModelError `invalid-document` with the position of a malformed line.
 */
export function parseEnvFile(file: string): EnvFile {
  const text = file.replace(/\r\n?/g, '\n');
  const values = new Map<string, string>();
  const [repeated, truncated] = [new Set<string>(), new Set<string>()];
  for (let at = 0; at < text.length;) {
    const skipped = matchAt(blankOrComment, text, at);
    if (skipped !== null) {
      at += skipped[0].length;
      continue;
    }
    const head = matchAt(assignment, text, at);
    if (head === null) {
      const message = "expected NAME=value, with only A-Z, a-z, 0-9, '_', '.' and '-' in the name";
      throw new ConfigModelError('invalid-document', message, positionAt(text, at));
    }
    const start = at + head[0].length;
    const name = head[1]!;
    const quotedEnd = endOfQuoted(text, start);
    at = quotedEnd ?? start + matchAt(unquoted, text, start)![0].length;
    if (values.has(name)) repeated.add(name);
    if (quotedEnd === undefined && /\S#/.test(text.slice(at - 1, at + 1))) truncated.add(name);
    values.set(name, decode(text.slice(start, at).trim()));
  }
  return { values, repeated: [...repeated], truncated: [...truncated] };
}

/**
 * A quoted value extends at most to the first quote without a backslash, and only a comment may follow it.
 * A quote after a backslash can close it too, as in `"C:\temp\"`.
 */
function endOfQuoted(text: string, start: number): number | undefined {
  const opening = matchAt(openingQuote, text, start);
  if (opening === null) return undefined;
  let end: number | undefined;
  let after = start + opening[0].length;
  do {
    after = text.indexOf(opening[1]!, after) + 1;
    if (after > 0 && matchAt(endOfValue, text, after) !== null) end = after;
  } while (text[after - 2] === '\\');
  return end;
}

/** The only escapes are `\n` and `\r` after a double quote. All other backslashes are literal. */
function decode(raw: string): string {
  const isQuoted = raw.length > 1 && /^['"`]/.test(raw) && raw.at(-1) === raw[0];
  const text = isQuoted ? raw.slice(1, -1) : raw;
  return raw.startsWith('"') ? text.replaceAll('\\n', '\n').replaceAll('\\r', '\r') : text;
}

function matchAt(pattern: RegExp, text: string, offset: number): RegExpExecArray | null {
  pattern.lastIndex = offset;
  return pattern.exec(text);
}
