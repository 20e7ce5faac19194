import { inspect } from 'node:util';
import { isSecretPath, type PropertyPath } from './property-path.js';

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

/** One violation for each violated rule. */
export function violationsOf(
  errors: readonly PropertyError[],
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
        message: isSecretPath(path) ? withoutSecret(words, value, rule) : `${words}${shown(value)}`,
      };
    });
    return [...own, ...violationsOf(children, path, Array.isArray(value))];
  });
}

/**
 * Returns the message, or a neutral one if the message contains the secret value. Messages of custom rules
 * may do so.
 */
export function withoutSecret(words: string, value: unknown, rule: string): string {
  const isTold = (typeof value === 'string' && value !== '') || typeof value === 'number';
  return isTold && words.includes(String(value)) ? `does not satisfy ${rule}` : words;
}

function shown(value: unknown): string {
  if (value === undefined) return ', is missing';
  if (typeof value === 'object' && value !== null) return '';
  return `, is ${inspect(value, { maxStringLength: 100 })}`;
}
