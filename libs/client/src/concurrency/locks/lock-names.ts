import { lockNamesMax } from '@conclave/config-model';
import { InvalidArgumentError } from '../../base/errors.js';

export function isLockNames(given: unknown): given is string | readonly string[] {
  return (
    typeof given === 'string' ||
    (Array.isArray(given) && Array.from(given).every((name) => typeof name === 'string'))
  );
}

/**
 * The names of a lock, sorted and without duplicates.
 *
 * @throws InvalidArgumentError for no names, or too many.
 */
export function lockNames(given: string | readonly string[]): readonly [string, ...string[]] {
  if (typeof given === 'string') return [given];
  if (!isLockNames(given)) throw new InvalidArgumentError('name: must be a string or a list of strings');
  const [first, ...further] = [...new Set(given)].sort();
  if (first === undefined)
    throw new InvalidArgumentError('lock: the list of names is empty; pass at least one name');
  if (further.length < lockNamesMax) return [first, ...further];
  throw new InvalidArgumentError(
    `lock: ${further.length + 1} names exceed the maximum of ${lockNamesMax}; split the work, or lock one name that covers them all`,
  );
}
