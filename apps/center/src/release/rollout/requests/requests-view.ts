import { type AppRequests, type RequestSummary, type RolloutRequests } from '@conclave/center-api';
import {
  firstLatencyBucket,
  latencyBoundsMs,
  overdueMs,
  type RequestCounts,
  requestOutcomes,
} from '@conclave/config-model';
import { type Principal } from '../../../platform/access/principal.js';
import { type RolloutRow } from '../rollout-row.js';
import { type AppPoints, effectOf, joined } from './evidence.js';
import { serverErrorsIn } from './signals.js';
import { sumBetween, totalOf } from './tally.js';

/** Fewer requests could all fail without a finding. */
const exercisedFrom = 20;

/** Of another team's app, only the signal is shown. */
export function requestsView(principal: Principal, row: RolloutRow): RolloutRequests | undefined {
  const { apps, findings = [] } = row.progress.requests ?? {};
  if (apps === undefined) return undefined;
  const canView = (app: string): boolean => principal.may('viewer', { env: row.env, app });
  return {
    apps: apps.filter(({ app }) => canView(app)).map(appView),
    findings: findings.map((finding) => {
      const { signal, ...comparison } = finding;
      return { signal, effect: effectOf(row, finding), ...(canView(finding.app) && { comparison }) };
    }),
  };
}

function appView({ app, points }: AppPoints): AppRequests {
  const { canaries, others } = points.reduce(joined);
  return {
    app,
    isExercised: totalOf(canaries) >= exercisedFrom,
    canaries: summaryOf(canaries),
    others: summaryOf(others),
    points: points.map((point) => ({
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
