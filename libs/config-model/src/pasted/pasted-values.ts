import { parseDocument } from '../formats/document.js';
import { typedValue } from '../formats/typed-value.js';
import { byteLength, documentBytesMax, LimitError } from '../limits.js';
import { type ConfigValue } from '../value.js';
import { checkNoDotenvxCiphertext } from './dotenvx.js';
import { parseEnvFile } from './env-file.js';

/** The kinds of text that a user may paste. */
export const pastedKinds = ['env', 'properties', 'json', 'yaml'] as const;
export type PastedKind = (typeof pastedKinds)[number];

/** Lines that are typical of `.env` files, and rare in properties. */
const envSigns = [
  /^[A-Z_][A-Z0-9_]*\s*=/,
  /^[\w-]+\s*=\s*['"`]/,
  // A trailing comment.
  /^[\w-]+\s*=.*\s#/,
  // A backslash that is not a usual escape, as in a Windows path or a regular expression.
  /^[\w-]+\s*=[^\\]*\\(?![\\:=#! n]|u[\da-fA-F]{4}|$)/,
];
const dottedKey = /^[\w-]+\.[^\s:=]*\s*=/;

/** Guesses the kind of a text. The first line decides whether it consists of `name=value` lines. */
export function kindOfPasted(text: string): PastedKind {
  if (/^\s*\{/.test(text)) return 'json';
  const lines = text
    .split(/[\r\n]/)
    .map((line) => line.trim())
    .filter((line) => /^[^#!]/.test(line));
  if (!/^(?:export\s+)?[^\s:=]+\s*=/.test(lines[0] ?? '')) return 'yaml';
  if (lines.some((line) => /^export\s+[\w.-]+\s*=/.test(line))) return 'env';
  const envLines = lines.filter((line) => envSigns.some((sign) => sign.test(line))).length;
  return envLines > 0 && envLines >= lines.filter((line) => dottedKey.test(line)).length
    ? 'env'
    : 'properties';
}

/**
 * Parses a pasted text into values by path. In properties, a number, `true` or `false` is converted if that
 * preserves its spelling. The values of a `.env` file stay strings, as in `process.env`.
 *
 * @throws ConfigModelError `invalid-document` with the position.
 */
export function readPasted(kind: PastedKind, text: string): ReadonlyMap<string, ConfigValue> {
  if (byteLength(text) > documentBytesMax) {
    throw new LimitError(
      `the text exceeds the limit of ${documentBytesMax} bytes; split it into several namespaces`,
    );
  }
  if (kind === 'env') {
    const variables = parseEnvFile(text).values;
    checkNoDotenvxCiphertext(variables);
    return variables;
  }
  const { values } = parseDocument(kind, text);
  if (kind !== 'properties') return values;
  return new Map([...values].map(([path, value]) => [path, plainValue(String(value))]));
}

function plainValue(text: string): ConfigValue {
  return /^(?:true|false|-?\d\S*)$/.test(text) ? typedValue(text) : text;
}
