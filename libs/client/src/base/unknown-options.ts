import { nearest } from '@conclave/config-model';
import { InvalidArgumentError } from './errors.js';
import { type OptionWarning } from './host.js';

type KeysOf<T> = T extends unknown ? keyof T & string : never;
type MemberOf<T, K> = T extends unknown ? (K extends keyof T ? T[K] : never) : never;

/**
 * Every option of `T`, with `true` or with the names of its nested options. In a record, `*` stands for any key.
 * The compiler rejects a literal that lacks an option or has another one.
 */
export type OptionNames<T> = {
  readonly [K in KeysOf<T>]: true | OptionNames<Extract<MemberOf<T, K>, object>>;
};

/** Also rejects extra names that come from a spread or a variable. */
export type ExactNames<N, T> = OptionNames<T> & { readonly [K in Exclude<keyof N, KeysOf<T>>]: never };

export interface Names {
  readonly [option: string]: true | Names;
}

/** A hint for each option that users tend to pass to the wrong function. */
export type Remedies = Readonly<Record<string, string>>;

const noRemedies: Remedies = {};

/** `namesOf<T>()(names)` compiles only if `names` are exactly the options of `T`. */
export function namesOf<T>(): <const N>(names: N & ExactNames<N, T>) => N {
  return (names) => names;
}

/** The test on hot paths: it allocates nothing. False means that {@link unknownOptionError} must look closer. */
export function areKnown(options: unknown, names: Names): boolean {
  for (const option in options as object) {
    const known = names[option];
    if (known === true) continue;
    if (typeof known !== 'object' || !areKnown(Reflect.get(options as object, option), known)) return false;
  }
  return true;
}

/** @throws InvalidArgumentError for an unknown option, unless its value is undefined. */
export function checkOptionNames(place: string, options: unknown, names: Names, remedies = noRemedies): void {
  const error = unknownOptionError(place, options, names, remedies);
  if (error !== undefined) throw error;
}

/** Like {@link checkOptionNames}, for a function that rejects instead of throwing. */
export function unknownOptionError(
  place: string,
  options: unknown,
  names: Names,
  remedies = noRemedies,
): InvalidArgumentError | undefined {
  if (areKnown(options, names)) return undefined;
  const [first] = unknownOptions('', options, names, remedies);
  return first && unusableOptionError(place, first.option, first.hint);
}

/** It advises deleting the option, because that keeps the behavior of instances that have ignored it. */
export function unusableOptionError(place: string, option: string, hint: string): InvalidArgumentError {
  return new InvalidArgumentError(
    `${place}: the option '${option}' is not supported here, and nothing was changed. Delete it: in a deployed application, correcting it changes the behavior, and can move a lock to another key. For new code: ${hint}`,
  );
}

/** For calls that release, resign or stop. An error would keep the lock held, so they warn, once per option and place. */
export class OptionWarnings {
  private readonly reported = new Set<string>();

  constructor(private readonly warn: (warning: OptionWarning) => void) {}

  check(place: string, options: unknown, names: Names): void {
    for (const { option, hint } of unknownOptions('', options, names, noRemedies)) {
      const id = `${place} ${option}`;
      if (this.reported.has(id)) continue;
      this.reported.add(id);
      const message = `${place}: the option '${option}' is ignored; ${hint}`;
      this.warn({ code: 'unknown-option', message, place, option });
    }
  }
}

function* unknownOptions(
  path: string,
  options: unknown,
  names: Names,
  remedies: Remedies,
): Generator<{ readonly option: string; readonly hint: string }> {
  if (typeof options !== 'object' || options === null) return;
  for (const [name, value] of Object.entries(options)) {
    const known = Object.hasOwn(names, name) ? names[name] : names['*'];
    if (known === true || value === undefined) continue;
    const option = path + name;
    if (known !== undefined) yield* unknownOptions(`${option}.`, value, known, remedies);
    else
      yield {
        option,
        hint: Object.hasOwn(remedies, option) ? remedies[option] : suggestion(path, name, names),
      };
  }
}

function suggestion(path: string, option: string, names: Names): string {
  const known = Object.keys(names);
  const parent = known.find((name) => names[name] !== true && Object.hasOwn(names[name], option));
  const meant =
    known.find((name) => name.toLowerCase() === option.toLowerCase()) ??
    (parent === undefined ? nearest(option, known) : `${parent}.${option}`);
  return meant === undefined
    ? `valid options: ${known.sort().join(', ')}`
    : `did you mean '${path}${meant}'?`;
}
