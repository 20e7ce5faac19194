/** A mistake in the options. It has all facts that the user needs to correct it. */
export interface Mistake {
  /** The flag, environment variable or configuration key. */
  readonly subject: string;
  /** The given value; undefined when there is none (an unknown flag, a missing value). */
  readonly given: string | undefined;
  /** The problem, and if necessary the remedy, as a sentence without its full stop. */
  readonly problem: string;
  /** The accepted values: form, unit and limits. */
  readonly expects?: string;
  readonly byDefault?: string;
}

function line(mistake: Mistake): string {
  const given = mistake.given === undefined ? '' : ` (given: "${clip(mistake.given)}")`;
  const expects = mistake.expects === undefined ? '' : `; expected ${mistake.expects}`;
  const byDefault = mistake.byDefault === undefined ? '' : `; default: ${mistake.byDefault}`;
  return `  ${mistake.subject}${given}: ${mistake.problem}${expects}${byDefault}`;
}

function clip(text: string): string {
  return text.length <= 200 ? text : `${text.slice(0, 200)}…`;
}

/** The options cannot be used. The error lists all mistakes, not only the first one. */
export class OptionsError extends Error {
  override readonly name = 'OptionsError';

  constructor(readonly mistakes: readonly Mistake[]) {
    const title = mistakes.length === 1 ? '1 invalid option' : `${mistakes.length} invalid options`;
    super([`${title}:`, ...mistakes.map(line), 'See `conclave server --help` for all options.'].join('\n'));
  }
}
