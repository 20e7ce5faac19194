import { type Flag } from './flag.js';
import { flagTable, type OptionName } from './flag-table.js';
import { mistakeAbout } from './given.js';
import { type Mistake } from './options-error.js';
import { type OptionsDisk, type ServerOptions } from './server-options.js';

/** Collects mistakes in combinations of options. Each single value was already checked when it was parsed. */
export class Check {
  readonly mistakes: Mistake[] = [];

  constructor(
    readonly options: ServerOptions,
    readonly given: ReadonlySet<OptionName>,
    readonly disk: OptionsDisk,
  ) {}

  refuse(option: OptionName, value: string | undefined, problem: string): void {
    const flag: Flag<unknown> = flagTable[option];
    this.mistakes.push(mistakeAbout(flag, `--${flag.flag}`, value, problem));
  }

  /** Reports that one option has no effect without another. */
  require(missing: OptionName, because: OptionName): void {
    this.refuse(missing, undefined, `required with --${flagTable[because].flag}`);
  }
}
