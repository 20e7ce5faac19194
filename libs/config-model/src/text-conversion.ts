import { type ConfigValue } from './value.js';

/** The types to which {@link convertScalar} converts. */
export type ScalarType = 'boolean' | 'number' | 'string';
export type Scalar = boolean | number | string;

const booleans: ReadonlyMap<string, boolean> = new Map([
  ['true', true],
  ['false', false],
  ['1', true],
  ['0', false],
  ['yes', true],
  ['no', false],
  ['on', true],
  ['off', false],
]);

/** The words that a boolean accepts, in any letter case. */
export const booleanSpellings: readonly string[] = [...booleans.keys()];

export function isScalar(value: unknown): value is Scalar {
  return typeof value === 'boolean' || typeof value === 'number' || typeof value === 'string';
}

/**
 * Converts a value to the type that its reader declares. Config classes, live variables and the check of declared
 * keys all use this rule. A number or boolean converts as its text does, so the result does not depend on whether the
 * writer has stored `1` or `"1"`.
 *
 * @returns undefined if the value cannot have that type.
 */
export function convertScalar(value: ConfigValue, type: ScalarType): Scalar | undefined {
  if (!isScalar(value)) return undefined;
  if (typeof value === type) return value;
  if (type === 'string') return String(value);
  const text = String(value).trim();
  if (type === 'boolean') return booleans.get(text.toLowerCase());
  return text !== '' && Number.isFinite(Number(text)) ? Number(text) : undefined;
}
