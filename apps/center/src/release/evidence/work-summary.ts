import { type NamedWorkCount } from '@conclave/center-api';
import { workKindOf, workKinds } from '@conclave/config-model';
import { rateOf, sumOfRatios } from './rates.js';
import { failuresIn } from './signals.js';
import { isSum, type Tally } from './tally.js';

const worstMax = 5;

/**
 * The counts that a row keeps of an app: the sum of each kind, and the names with the most added failures.
 *
 * @param earlier what an earlier driver has counted.
 */
export function workSummary(
  earlier: readonly NamedWorkCount[],
  counted: Tally,
  past: Tally,
): readonly NamedWorkCount[] {
  const known = new Map(earlier.map(({ name, now }) => [name, now]));
  const all = [...new Set([...known.keys(), ...counted.keys()])].flatMap((name): NamedWorkCount | [] => {
    const kind = workKindOf(name);
    // A successful call is no evidence.
    if (kind === 'call') return [];
    return {
      name,
      kind,
      now: sumOfRatios([known.get(name), failuresIn(counted.get(name))]),
      before: past.has(name) ? failuresIn(past.get(name)) : undefined,
    };
  });
  const addedIn = ({ now, before }: NamedWorkCount): number => now.affected - rateOf(before) * now.total;
  const sums = all
    .filter(({ name }) => isSum(name))
    .sort((a, b) => workKinds.indexOf(a.kind) - workKinds.indexOf(b.kind));
  const worst = all
    .filter(({ name, now }) => !isSum(name) && now.affected > 0)
    .sort((a, b) => addedIn(b) - addedIn(a));
  return [...sums, ...worst.slice(0, worstMax)];
}
