import {
  firstLatencyBucket,
  type RequestCounts,
  requestCountsLength,
  type RouteCounts,
} from '@conclave/config-model';

/** The key of a tally's sum, which includes the requests without a route. */
export const allRoutes = '';

/** Request counts by route, and their sum. */
export type Tally = ReadonlyMap<string, RequestCounts>;

export const noCounts: RequestCounts = Array.from({ length: requestCountsLength }, () => 0);

export function tallyOf(routes: readonly RouteCounts[]): Tally {
  const tally = new Map<string, RequestCounts>();
  let sum = noCounts;
  for (const [route, counts] of routes) {
    // Routes whose secrets were removed can have the same name.
    tally.set(route, tally.has(route) ? plus(tally.get(route), counts) : counts);
    sum = plus(sum, counts);
  }
  if (routes.length > 0) tally.set(allRoutes, sum);
  return tally;
}

export function plus(a: RequestCounts = noCounts, b: RequestCounts = noCounts): RequestCounts {
  return a.map((count, at) => count + b[at]!);
}

export function sumOf(tallies: readonly Tally[]): Tally {
  if (tallies.length === 1) return tallies[0]!;
  const sum = new Map<string, RequestCounts>();
  for (const tally of tallies)
    for (const [route, counts] of tally) sum.set(route, plus(sum.get(route), counts));
  return sum;
}

/** What was counted between two totals of one process. */
export function growthOf(before: Tally, after: Tally): Tally {
  const growth = new Map<string, RequestCounts>();
  for (const [route, totals] of after) {
    const earlier = before.get(route) ?? noCounts;
    const counts = totals.map((total, at) => Math.max(0, total - earlier[at]!));
    if (totalOf(counts) > 0) growth.set(route, counts);
  }
  return growth;
}

export function sumBetween(counts: RequestCounts, from: number, to = counts.length): number {
  let sum = 0;
  for (let at = from; at < to; at++) sum += counts[at]!;
  return sum;
}

export function totalOf(counts: RequestCounts): number {
  return sumBetween(counts, 0, firstLatencyBucket);
}
