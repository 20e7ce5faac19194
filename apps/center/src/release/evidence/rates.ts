import { type RequestRatio } from '@conclave/center-api';

export const noRatio: RequestRatio = { affected: 0, total: 0 };

export function rateOf({ affected, total }: RequestRatio = noRatio): number {
  return affected / Math.max(1, total);
}

export function sumOfRatios(ratios: readonly (RequestRatio | undefined)[]): RequestRatio {
  let [affected, total] = [0, 0];
  for (const ratio of ratios) {
    affected += ratio?.affected ?? 0;
    total += ratio?.total ?? 0;
  }
  return { affected, total };
}

/** Wilson's confidence bound of a rate: the upper one for a positive `z`, and the lower one for a negative. */
export function bound({ affected, total }: RequestRatio, z: number): number {
  const hits = Math.min(affected, total);
  const spread = Math.sqrt((hits * (total - hits)) / total + (z * z) / 4);
  return (hits + (z * z) / 2 + z * spread) / (total + z * z);
}

/** The lowest rate that is worse: half as much again as the baseline, or halfway from a high one to all work. */
export function worseFrom(baseline: number, minEffect: number): number {
  return baseline + Math.max(minEffect, Math.min(baseline, 1 - baseline) / 2);
}
