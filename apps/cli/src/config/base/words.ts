import { type NamespaceName } from '@conclave/center-api';
import {
  type ConfigValue,
  isJsonContainer,
  parseDuration,
  parseRef,
  typedValue,
  unitMs,
} from '@conclave/config-model';
import { UsageError } from '../../exit-codes.js';

/** Parses the output of `refText`. @throws ConfigModelError when the text is not app/namespace. */
export function namespaceOf(text: string, env: string): NamespaceName {
  const [app = '', namespace = '', ...rest] = text.split('/');
  if (text.includes('%') || app === '' || namespace === '' || rest.length > 0)
    return { env, ...parseRef(text) };
  return { env, app, namespace };
}

/** Splits `path=value`. @throws UsageError. */
export function assignmentOf(word: string): readonly [path: string, text: string] {
  const at = word.indexOf('=');
  if (at < 1) throw new UsageError(`'${word}' is not an assignment; use path=value, such as retry.max=5`);
  return [word.slice(0, at), word.slice(at + 1)];
}

/** A value that is valid JSON is used as JSON, any other as text. @throws UsageError. */
export function assignedValue(path: string, text: string): ConfigValue {
  const value = typedValue(text);
  if (typeof value === 'string' && isJsonContainer(text)) {
    throw new UsageError(
      `the JSON for '${path}' has a duplicate key or a number that cannot be stored exactly; ` +
        'nothing was changed; remove the duplicate, or quote the number',
    );
  }
  return value;
}

/** Parses `95%` into 0.95. @throws UsageError. */
export function shareOf(text: string): number {
  const percent = /^(\d{1,3}(?:\.\d+)?)%$/.exec(text)?.[1];
  const share = Number(percent) / 100;
  if (percent === undefined || share > 1)
    throw new UsageError(`--wait ${text}: expected a percentage, such as 95%`);
  return share;
}

const longestHours = 999_999;

/** Parses a duration into whole milliseconds. A bare number means seconds. @throws UsageError. */
export function timeOf(text: string, flag = '--timeout'): number {
  const ms = parseDuration(text, 's');
  if (ms === undefined || ms < 0)
    throw new UsageError(`${flag} ${text}: expected a duration, such as 60s, 2m or 1h`);
  if (ms > longestHours * unitMs.h)
    throw new UsageError(`${flag} ${text}: expected a duration of at most ${longestHours}h`);
  return Math.round(ms);
}

/** Parses the duration of an optional flag. @throws UsageError. */
export function durationOf(flag: string, text: string | undefined): number | undefined {
  return text === undefined ? undefined : timeOf(text, flag);
}

/** Returns the digits unchanged, because release numbers have 64 bits. @throws UsageError. */
export function positiveInteger(flag: string, text: string): string {
  if (!/^0*[1-9]\d*$/.test(text)) throw new UsageError(`${flag} ${text}: expected a positive integer`);
  return text;
}

/** A `conclave` command that can be pasted into a shell. */
export function commandLine(words: readonly string[]): string {
  return ['conclave', ...words.map(shellWord)].join(' ');
}

export function shellWord(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}
