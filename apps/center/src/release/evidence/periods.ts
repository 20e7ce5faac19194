import { type RequestRatio } from '@conclave/center-api';
import { type StoredFinding } from '../../fleet/verdict/stored-requests.js';
import { sumOfRatios } from './rates.js';
import { failuresIn, measureOf, serverErrors } from './signals.js';
import { allRoutes, noCounts, type Tally, totalOf } from './tally.js';

/** The work between two responses of an instance that has the change. */
export interface Period {
  readonly ms: number;
  readonly canary: Tally;
  /** Undefined when no instance of its app and build without the change has responded. */
  readonly others: Tally | undefined;
}

/** It has `others` only if they have done enough of this work. */
export type Difference = Omit<StoredFinding, 'app' | 'instance'>;

export interface Match {
  readonly difference: Difference;
  /** False when it looks worse, but not yet clearly or for long enough. */
  readonly isLasting: boolean;
}

/** The last items, which cover at least `ms` and are at least `count`. */
export function newest<T extends { readonly ms: number }>(
  items: readonly T[],
  ms: number,
  count: number,
): readonly T[] {
  let from = items.length;
  for (let covered = 0; from > 0 && (covered < ms || items.length - from < count);)
    covered += items[--from]!.ms;
  return from === 0 ? items : items.slice(from);
}

export function durationOf(items: readonly { readonly ms: number }[]): number {
  return items.reduce((sum, { ms }) => sum + ms, 0);
}

/** The canary's work in these periods that has the signal of a finding, on its route. */
export function affectedBy(finding: StoredFinding, periods: readonly Period[]): RequestRatio {
  const { onCanary } = measureOf(finding) ?? serverErrors;
  const counts = periods.map(({ canary }) => canary.get(finding.route ?? allRoutes) ?? noCounts);
  return sumOfRatios(counts.map((each) => ({ affected: onCanary(each), total: totalOf(each) })));
}

export function failuresOf(
  periods: readonly Period[],
  side: 'canary' | 'others',
  name: string,
): RequestRatio {
  return sumOfRatios(periods.map((period) => failuresIn(period[side]?.get(name))));
}
