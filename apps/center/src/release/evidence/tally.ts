import {
  firstLatencyBucket,
  type RequestCounts,
  requestCountsLength,
  type RequestSample,
  type RouteCounts,
  workKindOf,
} from '@conclave/config-model';

/** The key of the sum of a tally's requests, which includes those without a route. */
export const allRoutes = '';

/** Counts by name, and the sum of each kind of work under the name of that kind. */
export type Tally = ReadonlyMap<string, RequestCounts>;

export const noCounts: RequestCounts = Array.from({ length: requestCountsLength }, () => 0);

export function sumNameOf(name: string): string {
  const kind = workKindOf(name);
  return kind === 'request' ? allRoutes : kind;
}

export function isSum(name: string): boolean {
  return name === sumNameOf(name);
}

export function isCall(name: string): boolean {
  return workKindOf(name) === 'call';
}

export function entriesOf({ routes, work = [], calls = [] }: RequestSample): readonly RouteCounts[] {
  return [...routes, ...work, ...calls];
}

export function tallyOf(entries: readonly RouteCounts[]): Tally {
  const tally = new Map<string, RequestCounts>();
  for (const [name, counts] of entries) {
    const sum = sumNameOf(name);
    // Routes whose secrets were removed can have the same name.
    if (name !== sum) tally.set(name, tally.has(name) ? plus(tally.get(name), counts) : counts);
    tally.set(sum, plus(tally.get(sum), counts));
  }
  return tally;
}

/** The work for the application's users. Probes are none, and a query or a call is a part of other work. */
export function servedIn(tally: Tally): RequestCounts {
  return [allRoutes, 'job', 'message', 'graphql', 'custom'].reduce(
    (sum, name) => plus(sum, tally.get(name)),
    noCounts,
  );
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
