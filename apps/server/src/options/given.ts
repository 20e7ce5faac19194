import { type Flag, InvalidFlagValue } from './flag.js';
import { type GivenToEtcd } from './etcd-only.js';
import { flagTable, type OptionName, optionNames, type OptionValues } from './flag-table.js';
import { type Mistake } from './options-error.js';

/**
 * The value for an option, and where it was given: `--name`, `ETCD_NAME`, or a key of the configuration file.
 */
export interface Given {
  readonly option: OptionName;
  readonly subject: string;
  readonly text: string;
}

/** A line about the options that is logged at start. */
export interface Notice {
  readonly level: 'info' | 'warn';
  readonly text: string;
}

/** The options from one source, with the mistakes in them. */
export interface Source {
  readonly given: Map<OptionName, Given>;
  /** Flags that only etcd has, by name. */
  readonly givenToEtcd: Map<string, GivenToEtcd>;
  readonly mistakes: Mistake[];
  readonly notices: Notice[];
}

export function emptySource(): Source {
  return { given: new Map(), givenToEtcd: new Map(), mistakes: [], notices: [] };
}

/** The default of a flag, written for people. */
export function defaultOf(flag: Flag<unknown>): string {
  return flag.defaultNote ?? (flag.defaultText === '' ? 'none' : flag.defaultText);
}

/** Makes a mistake about the value of one flag, with the description from the table. */
export function mistakeAbout(
  flag: Flag<unknown>,
  subject: string,
  given: string | undefined,
  problem: string,
): Mistake {
  return {
    subject,
    given: flag.isSecret === true ? undefined : given,
    problem,
    expects: flag.expects,
    byDefault: defaultOf(flag),
  };
}

/**
 * Parses the given texts. Options that were not given get their defaults. Texts that cannot be parsed are
 * added to `mistakes`, and their options get the defaults too, so that later checks can find more mistakes.
 */
export function parseGiven(given: ReadonlyMap<OptionName, Given>, mistakes: Mistake[]): OptionValues {
  const values: Record<string, unknown> = {};
  for (const option of optionNames) {
    const flag: Flag<unknown> = flagTable[option];
    const entry = given.get(option);
    values[option] = entry === undefined ? flag.parse(flag.defaultText) : parseOne(flag, entry, mistakes);
  }
  return values as unknown as OptionValues;
}

function parseOne(flag: Flag<unknown>, entry: Given, mistakes: Mistake[]): unknown {
  try {
    return flag.parse(entry.text);
  } catch (error) {
    if (!(error instanceof InvalidFlagValue)) throw error;
    mistakes.push(mistakeAbout(flag, entry.subject, entry.text, error.message));
    return flag.parse(flag.defaultText);
  }
}
