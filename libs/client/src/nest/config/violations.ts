import { inspect } from 'node:util';
import { documentPath, isSecretPath, type PropertyPath } from './property-path.js';
import { textsIn } from './secret-owners.js';

/** The errors of class-validator for one property. */
export interface PropertyError {
  readonly property: string;
  readonly target?: object;
  readonly value?: unknown;
  readonly constraints?: Readonly<Record<string, string>>;
  readonly children?: readonly PropertyError[];
}

export interface Violation {
  readonly path: PropertyPath;
  /** The sentence after the path, without secrets: `must not be greater than 10, is 99`. */
  readonly message: string;
}

/** @param paths the path in the document of each property of the config class. */
export function sentenceOf({ path, message }: Violation, paths: ReadonlyMap<string, string>): string {
  return `${documentPath(path, paths)}: ${message}`;
}

/** One violation for each violated rule. @param secrets those of the whole instance. */
export function violationsOf(
  errors: readonly PropertyError[],
  secrets: readonly string[],
  parent: PropertyPath = [],
  isInList = false,
): readonly Violation[] {
  return errors.flatMap(({ property, target = {}, value, constraints = {}, children = [] }) => {
    const owner = isInList ? undefined : ((Object.getPrototypeOf(target) as object | null) ?? {});
    const path = [...parent, { owner, name: property }];
    const own = Object.entries(constraints).map(([rule, message]) => {
      const words = message.startsWith(`${property} `) ? message.slice(property.length + 1) : message;
      return {
        path,
        message: isSecretPath(path)
          ? withoutSecrets(words, [...secrets, ...textsIn(value)], rule)
          : withoutSecrets(`${words}${shown(value)}`, secrets, rule),
      };
    });
    return [...own, ...violationsOf(children, secrets, path, Array.isArray(value))];
  });
}

/**
 * Returns the message, or a neutral one if the message contains a secret. Messages of custom rules
 * may do so.
 */
export function withoutSecrets(words: string, secrets: readonly string[], rule: string): string {
  return quotesAny(words, secrets) ? `does not satisfy ${rule}` : words;
}

export function quotesAny(words: string, secrets: readonly string[]): boolean {
  return secrets.some((secret) => words.includes(secret));
}

function shown(value: unknown): string {
  if (value === undefined) return ', is missing';
  if (typeof value === 'object' && value !== null) return '';
  return `, is ${inspect(value, { maxStringLength: 100 })}`;
}
