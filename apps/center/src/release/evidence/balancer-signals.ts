import { latestWorkMs, workKindOf } from '@conclave/config-model';
import { type Past } from './past.js';
import { durationOf, failuresOf, type Match, newest, type Period } from './periods.js';
import { rateOf } from './rates.js';
import { burstMs, failuresIn } from './signals.js';
import { allRoutes } from './tally.js';

/** Kubernetes takes an instance out of service after as many. */
const failedProbesMin = 3;
const lostTraffic = { suspectedMs: 3_800, lastingMs: 20_000, expectedMin: 20, keptFraction: 0.05 };

/**
 * Finds an instance that a load balancer has taken out of service. It gets no work, so no rate of failures shows it.
 *
 * @param periods oldest first.
 */
export function balancerMatches(periods: readonly Period[], past: Past | undefined): readonly Match[] {
  const names = new Set(newest(periods, 60_000, 1).flatMap(({ canary }) => [...canary.keys()]));
  const probes = [...names].filter((name) => workKindOf(name) === 'probe');
  return [
    ...probes.flatMap((name) => failedProbes(name, periods, past) ?? []),
    ...[allRoutes, 'job'].flatMap((name) => lostWork(name, periods, past) ?? []),
  ];
}

/** Probes are too few for a rate, so this counts their failures in a row. */
function failedProbes(name: string, periods: readonly Period[], past: Past | undefined): Match | undefined {
  const results = periods.map(({ canary }) => failuresIn(canary.get(name)));
  const passedAt = results.findLastIndex(({ affected, total }) => affected < total);
  const from = results.findIndex(({ affected }, at) => at > passedAt && affected > 0);
  if (from < 0) return undefined;
  const failing = periods.slice(from, results.findLastIndex(({ affected }) => affected > 0) + 1);
  const canary = failuresOf(failing, 'canary', name);
  const others = failuresOf(periods.slice(from), 'others', name);
  if (rateOf(others) >= 0.5) return undefined;
  const before = failuresIn(past?.tally.get(name) ?? past?.tally.get('probe'));
  const wasFailing = past?.isFailing === true || rateOf(before) >= 0.25;
  return {
    difference: {
      signal: 'server-errors',
      route: name,
      canary,
      others: others.total > 0 && !wasFailing ? others : undefined,
      past: before.total > 0 ? before : undefined,
      doubt: wasFailing ? 'already-failing' : before.total + others.total === 0 ? 'no-past' : undefined,
    },
    isLasting: canary.affected >= failedProbesMin && durationOf(failing) > burstMs,
  };
}

/** The instance gets almost none of the work that it had, while the others get at least as much. */
function lostWork(name: string, periods: readonly Period[], past: Past | undefined): Match | undefined {
  const own = past?.own;
  if (own?.ms === undefined) return undefined;
  const perMs = Math.min(
    failuresIn(new Map(own.routes).get(name)).total / own.ms,
    (new Map(own.latest).get(name)?.total ?? 0) / latestWorkMs,
  );
  if (perMs === 0) return undefined;
  const lastingMs = Math.max(lostTraffic.lastingMs, lostTraffic.expectedMin / perMs);
  const matches = [lastingMs, Math.max(lostTraffic.suspectedMs, lastingMs / 4)].flatMap((ms): Match | [] => {
    const window = newest(periods, ms, 1);
    const expected = Math.round(perMs * durationOf(window));
    const served = failuresOf(window, 'canary', name).total;
    const isLost =
      served <= lostTraffic.keptFraction * expected &&
      failuresOf(window, 'others', name).total >= expected / 2;
    if (!isLost || durationOf(window) < ms) return [];
    const canary = { affected: expected - served, total: expected };
    return {
      difference: { signal: 'lost-traffic', route: name || undefined, canary },
      isLasting: ms === lastingMs,
    };
  });
  return matches[0];
}
