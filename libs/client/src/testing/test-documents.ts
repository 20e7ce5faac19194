import {
  type ConfigTree,
  type ConfigValue,
  flatten,
  isTree,
  parseDocument,
  unflatten,
} from '@conclave/config-model';
import { InvalidArgumentError } from '../base/errors.js';

/** The values of one namespace by dotted path. An object replaces all paths below it; null removes a path. */
export type TestValues = Readonly<Record<string, unknown>>;

/**
 * Applies changes to the values of a document.
 *
 * @throws InvalidArgumentError that lists every value that cannot be in a document.
 */
export function withChanges(
  before: ReadonlyMap<string, ConfigValue>,
  changes: TestValues,
  namespace: string,
): ReadonlyMap<string, ConfigValue> {
  const wrong = Object.entries(changes).filter(([, value]) => !isConfigValue(value));
  if (wrong.length > 0) {
    const paths = wrong.map(([path, value]) => `${path} (${typeof value})`).join(', ');
    throw new InvalidArgumentError(
      `${namespace}: ${paths}: a value is a string, a number, a boolean, null, or a list or an object of these`,
    );
  }
  const after = new Map(before);
  for (const [path, value] of Object.entries(changes)) {
    for (const known of [...after.keys()])
      if (known === path || known.startsWith(`${path}.`)) after.delete(known);
    for (const [leaf, leafValue] of leaves(path, value as ConfigValue)) after.set(leaf, leafValue);
  }
  return after;
}

/**
 * The JSON document with these values.
 *
 * @throws InvalidArgumentError when the document would be refused.
 */
export function documentOf(values: ReadonlyMap<string, ConfigValue>, namespace: string): string {
  const content = JSON.stringify(unflatten(values), undefined, 2);
  try {
    parseDocument('json', content);
  } catch (error) {
    throw new InvalidArgumentError(`${namespace}: ${(error as Error).message}`, { cause: error });
  }
  return content;
}

function leaves(path: string, value: ConfigValue): readonly (readonly [string, ConfigValue])[] {
  if (value === null) return [];
  if (!isTree(value) || Object.keys(value).length === 0) return [[path, value]];
  return [...flatten(value as ConfigTree)].map(([below, leaf]) => [`${path}.${below}`, leaf] as const);
}

function isConfigValue(value: unknown): boolean {
  if (value === null || ['string', 'boolean'].includes(typeof value)) return true;
  if (typeof value === 'number') return Number.isFinite(value);
  if (Array.isArray(value)) return value.every(isConfigValue);
  const isPlain =
    typeof value === 'object' && [Object.prototype, null].includes(Object.getPrototypeOf(value) as null);
  return isPlain && Object.values(value as object).every(isConfigValue);
}
