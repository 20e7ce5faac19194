import { type AppRequests, type RequestFinding, type RequestSummary } from '@conclave/center-api';
import {
  firstLatencyBucket,
  latencyBoundsMs,
  overdueMs,
  type RequestCounts,
  requestOutcomes,
} from '@conclave/config-model';
import { type AppPoints, type StoredFinding } from '../../fleet/verdict/stored-requests.js';
import { serverErrorsIn } from './signals.js';
import { joined } from './stored-evidence.js';
import { isSum, sumBetween, totalOf } from './tally.js';

/** Fewer requests could all fail without a finding. */
export const exercisedFrom = 20;

/** Of another team's app, only the signal is shown. */
export function findingView(
  { signal, doubt: _, isBrokenAddress: __, ...comparison }: StoredFinding,
  canView: (app: string) => boolean,
): Omit<RequestFinding, 'effect'> {
  return { signal, ...(canView(comparison.app) && { comparison }) };
}

export function appView({ app, points, laterPoints = [], before, work, checks }: AppPoints): AppRequests {
  const { canaries, others } = points.reduce(joined);
  return {
    app,
    isExercised: totalOf(canaries) >= exercisedFrom,
    canaries: summaryOf(canaries),
    others: summaryOf(others),
    before: before && summaryOf(before),
    work: work?.flatMap(({ name, ...count }) => (isSum(name) ? count : [])),
    worst: work?.filter(({ name }) => !isSum(name)),
    checks,
    points: [...points, ...laterPoints].map((point) => ({
      at: point.at,
      canaries: summaryOf(point.canaries),
      others: summaryOf(point.others),
    })),
  };
}

function summaryOf(counts: RequestCounts): RequestSummary {
  const [requests, serverErrors] = [totalOf(counts), serverErrorsIn(counts)];
  const responses = sumBetween(counts, 0, requestOutcomes.reset);
  const isEnough = (_: number, bucket: number): boolean =>
    sumBetween(counts, firstLatencyBucket + bucket) <= 0.05 * responses;
  return {
    requests,
    serverErrors,
    otherFailures: requests - serverErrors - counts[requestOutcomes.ok]!,
    ...(responses > 0 && { p95Ms: latencyBoundsMs.find(isEnough) ?? overdueMs }),
  };
}
