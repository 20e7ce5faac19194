import { nearest } from '@conclave/config-model';
import { nodeHost, type OptionWarning } from './host.js';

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

/** The remedy for options that users tend to pass to the wrong function, by option. */
export type Remedies = Readonly<Record<string, string>>;

const noRemedies: Remedies = {};

/** `namesOf<T>()(names)` compiles only if `names` are exactly the options of `T`. */
export function namesOf<T>(): <const N>(names: N & ExactNames<N, T>) => N {
  return (names) => names;
}

/** The test on hot paths: it allocates nothing. False means that {@link OptionWarnings.check} must look closer. */
export function areKnown(options: unknown, names: Names): boolean {
  for (const option in options as object) {
    const known = names[option];
    if (known === true) continue;
    if (typeof known !== 'object' || !areKnown(Reflect.get(options as object, option), known)) return false;
  }
  return true;
}

/** Warns of options that have no effect, once per option and place. It never throws, because released programs pass them. */
export class OptionWarnings {
  private readonly reported = new Set<string>();

  constructor(private readonly warn: (warning: OptionWarning) => void) {}

  check(place: string, options: unknown, names: Names, remedies = noRemedies): void {
    if (!areKnown(options, names)) this.inspect(place, '', options, names, remedies);
  }

  report(place: string, option: string, remedy: () => string): void {
    const id = `${place} ${option}`;
    if (this.reported.has(id)) return;
    this.reported.add(id);
    const message = `${place}: the option '${option}' is ignored; ${remedy()}`;
    this.warn({ code: 'unknown-option', message, place, option });
  }

  private inspect(place: string, path: string, options: unknown, names: Names, remedies: Remedies): void {
    if (typeof options !== 'object' || options === null) return;
    for (const [option, value] of Object.entries(options)) {
      const known = Object.hasOwn(names, option) ? names[option] : names['*'];
      if (known === true || value === undefined) continue;
      const full = path + option;
      if (known !== undefined) this.inspect(place, `${full}.`, value, known, remedies);
      else
        this.report(place, full, () =>
          Object.hasOwn(remedies, full) ? remedies[full] : suggestion(path, option, names),
        );
    }
  }
}

/** For functions that have no client, and therefore no logger. */
export const processOptionWarnings = new OptionWarnings((warning) => nodeHost.warn(warning));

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
