import { workKindOf } from '@conclave/config-model';
import { type Past } from './past.js';
import { durationOf, failuresOf, type Match, newest, type Period } from './periods.js';
import { rateOf } from './rates.js';
import { burstMs, failuresIn } from './signals.js';

/** Kubernetes takes an instance out of service after as many. */
const failedProbesMin = 3;

/**
 * Finds an instance that a load balancer takes out of service for its probes. It gets no work, so no rate of failures shows it.
 *
 * @param periods oldest first.
 */
export function probeMatches(periods: readonly Period[], past: Past | undefined): readonly Match[] {
  const names = new Set(newest(periods, 60_000, 1).flatMap(({ canary }) => [...canary.keys()]));
  const probes = [...names].filter((name) => workKindOf(name) === 'probe');
  return probes.flatMap((name) => failedProbes(name, periods, past) ?? []);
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
