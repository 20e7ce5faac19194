import { type RequestRatio, type RequestSignal } from '@conclave/center-api';
import {
  firstLatencyBucket,
  latencyBoundsMs,
  type RequestCounts,
  requestOutcomes,
} from '@conclave/config-model';
import { type StoredFinding } from '../../fleet/verdict/stored-requests.js';
import { allRoutes, isCall, isSum, noCounts, sumBetween, totalOf } from './tally.js';

/** How one signal is read from counts. */
export interface Measure {
  readonly signal: RequestSignal;
  readonly onCanary: (counts: RequestCounts) => number;
  readonly onBaseline: (counts: RequestCounts) => number;
  /** The fraction of requests by which the canary must be worse. */
  readonly minEffect: number;
  /** The canary's worst time, which does not count. */
  readonly ignoredMs: number;
  readonly slowerThanMs?: number;
  readonly ignoresNotFound?: true;
}

/** A burst of six seconds can touch four periods of two. */
export const burstMs = 8_000;
/** A change often empties caches and pools. */
const warmUpMs = 16_000;

export function serverErrorsIn(counts: RequestCounts): number {
  return counts[requestOutcomes.serverError]! + counts[requestOutcomes.reset]!;
}

export function failuresIn(counts: RequestCounts = noCounts): RequestRatio {
  return { affected: serverErrorsIn(counts), total: totalOf(counts) };
}

function outcome(signal: RequestSignal, minEffect: number, count: Measure['onCanary']): Measure {
  return { signal, onCanary: count, onBaseline: count, minEffect, ignoredMs: burstMs };
}

/**
 * A baseline is read two buckets lower, at about a third, so a small shift across a bound is no signal. Its rejected and
 * failed requests count as slow, because they do not show how long the work takes.
 */
function slowerThan(bucket: number): Measure {
  return {
    signal: 'slow',
    onCanary: (counts) => sumBetween(counts, firstLatencyBucket + bucket),
    onBaseline: (counts) =>
      sumBetween(counts, firstLatencyBucket + bucket - 2) +
      (totalOf(counts) - counts[requestOutcomes.ok]! - counts[requestOutcomes.notFound]!),
    minEffect: 0.2,
    ignoredMs: warmUpMs,
    slowerThanMs: latencyBoundsMs[bucket]!,
  };
}

export const serverErrors: Measure = outcome('server-errors', 0.02, serverErrorsIn);

/** Of several measures of one signal, the first describes a finding best. */
const workMeasures: readonly Measure[] = [
  serverErrors,
  outcome(
    'client-errors',
    0.03,
    (counts) => counts[requestOutcomes.clientError]! + counts[requestOutcomes.notFound]!,
  ),
  // Scanners cause many 404s, which would hide a request that is rejected before it has a route.
  {
    ...outcome('client-errors', 0.03, (counts) => counts[requestOutcomes.clientError]!),
    ignoresNotFound: true,
  },
  outcome('unavailable', 0.02, (counts) => counts[requestOutcomes.unavailable]!),
  outcome('overdue', 0.03, (counts) => counts[requestOutcomes.overdue]!),
  ...[8, 7, 6, 5, 4, 3, 2].map(slowerThan),
];

const failedCalls = outcome('failed-calls', 0.03, (counts) => counts[requestOutcomes.clientError]!);

/** The measure that has produced a finding. Undefined for lost work. */
export function measureOf({
  signal,
  route = allRoutes,
  slowerThanMs,
  ignoresNotFound,
}: StoredFinding): Measure | undefined {
  return measuresOf(route).find(
    (each) =>
      each.signal === signal &&
      each.slowerThanMs === slowerThanMs &&
      each.ignoresNotFound === ignoresNotFound,
  );
}

/** The sum of all calls is only the baseline of a new name, because calls without a config key must not stop a change. */
export function measuresOf(name: string): readonly Measure[] {
  if (!isCall(name)) return workMeasures;
  return isSum(name) ? [] : [failedCalls];
}
