import { formatDuration, parseDuration } from '@conclave/config-model';
import { parseAuthToken, type TokenSigning } from './token-signing.js';
import { type HostUrl, parseClientUrl, parseHostUrl } from './listen-url.js';

/**
 * One option of the server, as a row of the table from which parsing, checks, help and documentation are
 * derived. `parse` converts the given text into a value, and throws {@link InvalidFlagValue} when it cannot.
 */
export interface Flag<T> {
  /**
   * The name on the command line, such as `heartbeat-interval`. In the environment it is
   * `ETCD_HEARTBEAT_INTERVAL`.
   */
  readonly flag: string;
  readonly description: string;
  /** Describes a valid value with its unit and limits, to follow the word "expects". */
  readonly expects: string;
  /** The default, written like a given value. */
  readonly defaultText: string;
  /** Shown instead of `defaultText` when the default depends on other options. */
  readonly defaultNote: string | undefined;
  /** True for a flag that may stand alone (`--pre-vote`). All other flags need a value. */
  readonly isToggle: boolean;
  /**
   * The unit of a plain number in a configuration file. etcd writes nanoseconds there, while the command line
   * needs a unit.
   */
  readonly configNumberUnit: 'ns' | undefined;
  /** The names of this option in older releases of etcd. */
  readonly aliases: readonly string[];
  /** The reason why this flag has no effect here. It is only accepted so that existing command lines work. */
  readonly withoutEffect: string | undefined;
  /** True if the value can contain a password, so that an error must not quote it. */
  readonly isSecret?: boolean;
  parse(text: string): T;
}

/** A value was refused. The message is a sentence about the value, without the name of the flag. */
export class InvalidFlagValue extends Error {
  override readonly name = 'InvalidFlagValue';
}

/** The fields that most rows do not need. */
interface Details {
  readonly defaultNote?: string;
  readonly aliases?: readonly string[];
  readonly withoutEffect?: string;
  /** True when URLs may name unix sockets. */
  readonly takesSockets?: boolean;
}

type Parse<T> = (text: string) => T;

function row<T>(
  flag: string,
  defaultText: string,
  description: string,
  expects: string,
  details: Details,
  parse: Parse<T>,
): Flag<T> {
  const { defaultNote, aliases = [], withoutEffect } = details;
  const isToggle = false;
  const configNumberUnit = undefined;
  return {
    flag,
    description,
    expects,
    defaultText,
    defaultNote,
    isToggle,
    configNumberUnit,
    aliases,
    withoutEffect,
    parse,
  };
}

export function text(
  flag: string,
  byDefault: string,
  description: string,
  details: Details = {},
): Flag<string> {
  return row(flag, byDefault, description, 'text', details, (given) => given);
}

export function toggle(
  flag: string,
  byDefault: boolean,
  description: string,
  details: Details = {},
): Flag<boolean> {
  const parse = (given: string): boolean => {
    if (/^(1|t|true)$/i.test(given)) return true;
    if (/^(0|f|false)$/i.test(given)) return false;
    throw new InvalidFlagValue('not a boolean');
  };
  return { ...row(flag, String(byDefault), description, 'true or false', details, parse), isToggle: true };
}

export function choice<T extends string>(
  flag: string,
  byDefault: NoInfer<T>,
  allowed: readonly T[],
  description: string,
  details: Details = {},
): Flag<T> {
  return row<T>(
    flag,
    byDefault,
    description,
    `one of ${allowed.filter(Boolean).join(', ')}`,
    details,
    (given) => {
      const found = allowed.find((candidate) => candidate === given);
      if (found === undefined) throw new InvalidFlagValue('unknown value');
      return found;
    },
  );
}

/** The inclusive bounds of a number, and its unit (`bytes`, `milliseconds`), if it has one. */
export interface Bounds {
  readonly min: number;
  readonly max: number;
  readonly unit?: string;
}

export function wholeNumber(
  flag: string,
  byDefault: number,
  bounds: Bounds,
  description: string,
  details: Details = {},
): Flag<number> {
  const { min, max, unit } = bounds;
  const expects = `an integer${unit === undefined ? '' : ` number of ${unit}`} between ${min} and ${max}`;
  return row(flag, String(byDefault), description, expects, details, (given) => {
    if (!/^-?\d{1,16}$/.test(given)) throw new InvalidFlagValue('not an integer');
    return within(Number(given), min, max, String);
  });
}

function within(value: number, min: number, max: number, format: (value: number) => string): number {
  if (value < min) throw new InvalidFlagValue(`must be at least ${format(min)}`);
  if (value > max) throw new InvalidFlagValue(`must be at most ${format(max)}`);
  return value;
}

/**
 * A duration with units. The value is in milliseconds. `plainUnit: 'ms'` also accepts plain numbers of
 * milliseconds, as in etcd.
 */
export function duration(
  flag: string,
  byDefault: string,
  bounds: { readonly min: number; readonly max: number; readonly plainUnit?: 'ms' },
  description: string,
  details: Details = {},
): Flag<number> {
  const { min, max, plainUnit } = bounds;
  const form =
    plainUnit === 'ms'
      ? 'milliseconds, or a duration such as 100ms or 1s,'
      : 'a duration such as 100ms, 5s or 1h';
  const expects = `${form} between ${formatDuration(min)} and ${formatDuration(max)}`;
  const parse = (given: string): number => {
    const plain = plainUnit === 'ms' && /^\d{1,12}$/.test(given) ? Number(given) : undefined;
    const value = plain ?? parseDuration(given);
    if (value === undefined)
      throw new InvalidFlagValue('not a duration (a number with a unit: ns, us, ms, s, m, h, d)');
    // Timers count whole milliseconds. A shorter duration is rounded up, so that it does not become zero.
    return Math.ceil(within(value, min, max, formatDuration));
  };
  const configNumberUnit = plainUnit === undefined ? 'ns' : undefined;
  return { ...row(flag, byDefault, description, expects, details, parse), configNumberUnit };
}

export function urlList(
  flag: string,
  byDefault: string,
  description: string,
  details: Details = {},
): Flag<readonly HostUrl[]> {
  return row(
    flag,
    byDefault,
    description,
    'comma-separated URLs of the form http://host:port',
    details,
    (given) => {
      if (given === '') return [];
      const urls: HostUrl[] = [];
      const mistakes: string[] = [];
      for (const part of given.split(',')) {
        const url = details.takesSockets === true ? parseClientUrl(part) : parseHostUrl(part);
        if (typeof url === 'string') mistakes.push(url);
        else urls.push(url);
      }
      if (mistakes.length > 0) throw new InvalidFlagValue(mistakes.join('; '));
      return urls;
    },
  );
}

/** The setting for tokens of users. Undefined means simple tokens. */
export function tokenSigning(
  flag: string,
  byDefault: string,
  description: string,
): Flag<TokenSigning | undefined> {
  const expects = 'simple, or jwt,sign-method=…,pub-key=…,priv-key=…,ttl=…';
  return row(flag, byDefault, description, expects, {}, (given) => {
    const signing = parseAuthToken(given);
    if (typeof signing === 'string') throw new InvalidFlagValue(signing);
    return signing;
  });
}

export function textList(
  flag: string,
  byDefault: string,
  description: string,
  details: Details = {},
): Flag<readonly string[]> {
  return row(flag, byDefault, description, 'a comma-separated list', details, (given) =>
    given
      .split(',')
      .map((item) => item.trim())
      .filter((item) => item !== ''),
  );
}
