import { type RequestRatio } from '@conclave/center-api';
import { latestWorkMs, otherCalls, requestOutcomes } from '@conclave/config-model';
import { type StoredPast } from '../../fleet/verdict/stored-requests.js';
import { type Past } from './past.js';
import { durationOf, failuresOf, type Match, newest, type Period } from './periods.js';
import { allRoutes, isCall, isSum, noCounts, servedIn, sumOf, totalOf } from './tally.js';

const lost = { suspectedMs: 3_800, lastingMs: 20_000, expectedMin: 20, keptFraction: 0.05 };

/**
 * Finds requests or jobs that no longer arrive, and calls to a configured address that are no longer made. No rate of
 * failures shows those: a URL without a scheme, for example, throws before Node.js reports a call.
 *
 * @param periods oldest first.
 * @param peers the periods of the app's other sampled instances that have the change.
 */
export function lostMatches(
  periods: readonly Period[],
  past: Past | undefined,
  peers: readonly (readonly Period[])[],
): readonly Match[] {
  const own = past?.own;
  if (own === undefined) return [];
  // A pool opens a few connections, and then none for a long time.
  const calls = own.routes
    .filter(
      ([name, counts]) => isNamedCall(name) && name !== otherCalls && totalOf(counts) >= lost.expectedMin,
    )
    .map(([name]) => name);
  return [allRoutes, 'job', ...calls].flatMap((name) => lostMatch(name, periods, own, peers) ?? []);
}

/** `total` is what the baseline predicts for these periods, and `affected` is what is missing. */
export function missingIn(periods: readonly Period[], name: string, own: StoredPast): RequestRatio {
  const total = Math.round(expectedIn(periods, name, own));
  return { affected: Math.max(0, total - failuresOf(periods, 'canary', name).total), total };
}

function lostMatch(
  name: string,
  periods: readonly Period[],
  own: StoredPast,
  peers: readonly (readonly Period[])[],
): Match | undefined {
  const perMs = ratePerMs(name, own);
  if (perMs === 0) return undefined;
  const lastingMs = Math.max(lost.lastingMs, lost.expectedMin / perMs);
  const matches = [lastingMs, Math.max(lost.suspectedMs, lastingMs / 4)].flatMap((ms): Match | [] => {
    const window = newest(periods, ms, 1);
    const canary = missingIn(window, name, own);
    const isLost = canary.total - canary.affected <= lost.keptFraction * canary.total;
    const hasWorkContinued = canary.total >= (perMs * ms) / 2;
    if (!isLost || !hasWorkContinued || durationOf(window) < ms) return [];
    if (isExplained(name, window, canary.total, peers) || isRenamed(name, window, own)) return [];
    return {
      difference: { signal: 'lost-traffic', route: name || undefined, canary },
      isLasting: ms === lastingMs,
    };
  });
  return matches[0];
}

/** True when instances without the change have lost the work too, or, without those, when it has moved to a peer. */
function isExplained(
  name: string,
  window: readonly Period[],
  expected: number,
  peers: readonly (readonly Period[])[],
): boolean {
  if (window.some(({ others }) => others !== undefined))
    return failuresOf(window, 'others', name).total < expected / 2;
  const ofPeers = peers.flatMap((periods) => newest(periods, durationOf(window), 1));
  return failuresOf(ofPeers, 'canary', name).total > lost.keptFraction * expected;
}

/** True when the calls succeed under another name, as they do once another key has the same host. */
function isRenamed(name: string, window: readonly Period[], own: StoredPast): boolean {
  if (!isCall(name)) return false;
  const needed = expectedIn(window, name, own) / 2;
  return [...sumOf(window.map(({ canary }) => canary))].some(([other, counts]) => {
    const usual = expectedIn(window, other, own);
    return isNamedCall(other) && counts[requestOutcomes.ok]! - usual >= Math.max(needed, usual / 2);
  });
}

/** Less work makes fewer calls. */
function expectedIn(periods: readonly Period[], name: string, own: StoredPast): number {
  const byTime = ratePerMs(name, own) * durationOf(periods);
  if (!isCall(name)) return byTime;
  const before = new Map(own.routes);
  const workBefore = totalOf(servedIn(before));
  if (workBefore === 0) return 0;
  const work = periods.reduce((sum, { canary }) => sum + totalOf(servedIn(canary)), 0);
  return Math.min(byTime, (work * totalOf(before.get(name) ?? noCounts)) / workBefore);
}

/** The lower one of the whole baseline and its last seconds, so that work which had already ended is not expected. */
function ratePerMs(name: string, { routes, latest, ms = Infinity }: StoredPast): number {
  return Math.min(
    totalOf(new Map(routes).get(name) ?? noCounts) / ms,
    (new Map(latest).get(name)?.total ?? 0) / latestWorkMs,
  );
}

function isNamedCall(name: string): boolean {
  return isCall(name) && !isSum(name);
}
