import { type RequestRatio, type RequestSignal } from '@conclave/center-api';
import { type RequestCounts, requestOutcomes, workKindOf } from '@conclave/config-model';
import { probeMatches } from './failed-probes.js';
import { lostMatches } from './lost-work.js';
import { longPast, type Past, pastMin } from './past.js';
import { type Difference, durationOf, type Match, newest, type Period } from './periods.js';
import { bound, rateOf, worseFrom } from './rates.js';
import { type Measure, measuresOf, serverErrors } from './signals.js';
import { strengthOf } from './stored-evidence.js';
import { allRoutes, isCall, isSum, noCounts, sumNameOf, totalOf } from './tally.js';

export interface Comparison {
  /** At most one for each signal. */
  readonly differences: readonly Difference[];
  /** What looks worse, but not yet clearly or for long enough. More time decides it. */
  readonly suspected: readonly Difference[];
}

/**
 * In standard deviations. The canary's is the largest, because it is tested again and again, on every route. The
 * past's is the smallest, because a short past must not hide more than a missing one.
 */
const confidence = { canary: 3, others: 2, past: 1.5 };
/** A suspicion only extends the bake, and a slow canary finishes too few requests for more certainty. */
const suspicion = 1.5;
const requestsMin = { affected: 3, others: 5, pastOfRoute: 20 };
const recent = { ms: 30_000, periods: 6 };
/** Of a long window, this fraction is ignored too, because it can have several bursts. */
const ignoredFraction = 0.1;
/** The canary must still be worse in this time. */
const latestMs = 1_900;
/** Only the routes with requests in this time are compared. */
const activeMs = 10_000;

/** The rates of failed calls above which a changed address is broken, and below which the earlier one worked. */
const brokenAddress = { now: 0.5, before: 0.05 };

export interface ComparisonContext {
  /** The calls whose address a direct release has changed. */
  readonly changedCalls?: readonly string[] | undefined;
  /** The periods of the app's other sampled instances that have the change. */
  readonly peers?: readonly (readonly Period[])[];
}

/** One route in one period. */
interface Cell {
  readonly ms: number;
  readonly canary: RequestCounts;
  readonly others: RequestCounts;
}

/**
 * Finds the signals in which an instance with a change is clearly worse than its own past, and than any instances without
 * the change, and stays so.
 *
 * @param periods oldest first.
 */
export function compareRequests(
  periods: readonly Period[],
  past: Past | undefined,
  { changedCalls = [], peers = [] }: ComparisonContext = {},
): Comparison {
  // A shared outage must not be compared with the others' earlier, healthy time.
  const hasOthers = periods.at(-1)?.others !== undefined;
  const comparable = periods.filter(({ others }) => (others !== undefined) === hasOthers);
  const withOthers = newest(
    periods.filter(({ others }) => others !== undefined),
    activeMs,
    1,
  );
  const names = new Set(newest(comparable, activeMs, 1).flatMap(({ canary }) => [...canary.keys()]));
  const matches = [...names]
    .filter((name) => workKindOf(name) !== 'probe')
    .flatMap((name) => matchesOn(name, comparable, past, withOthers))
    .map((match) => withBrokenAddress(match, changedCalls))
    .concat(probeMatches(periods, past), lostMatches(periods, past, peers));
  const best = new Map<RequestSignal, Difference>();
  for (const { difference, isLasting } of matches) {
    const known = best.get(difference.signal);
    if (isLasting && (known === undefined || weightOf(difference) > weightOf(known)))
      best.set(difference.signal, difference);
  }
  return {
    differences: [...best.values()],
    suspected: matches.flatMap(({ difference, isLasting }) => (isLasting ? [] : difference)),
  };
}

function withBrokenAddress(match: Match, changedCalls: readonly string[]): Match {
  const { route = allRoutes, canary, past } = match.difference;
  const hasWorked = past !== undefined && rateOf(past) < brokenAddress.before;
  if (!changedCalls.includes(route) || !hasWorked || rateOf(canary) <= brokenAddress.now) return match;
  return { ...match, difference: { ...match.difference, isBrokenAddress: true } };
}

/** The stronger evidence takes precedence, and a name that has most of the affected work is shown. */
function weightOf(difference: Difference): number {
  const { route = allRoutes, canary } = difference;
  return strengthOf(difference) * 2 ** 40 + canary.affected * (isSum(route) ? 1 : 2);
}

/** @param withOthers the last periods that have other instances, even if all of them have the change by now. */
function matchesOn(
  route: string,
  periods: readonly Period[],
  past: Past | undefined,
  withOthers: readonly Period[],
): readonly Match[] {
  const latest = newest(
    periods.filter(({ canary }) => canary.has(route)),
    latestMs,
    1,
  ).map((each) => cellOf(each, route));
  let windows: readonly (readonly Cell[])[] | undefined;
  return measuresOf(route).flatMap((measure) => {
    const now = ratioOf(latest, 'canary', measure.onCanary);
    if (now.affected <= measure.minEffect * now.total) return [];
    windows ??= windowsOf(periods.map((each) => cellOf(each, route)));
    const baselines = baselinesOf(past, route, measure);
    const sharedRate = sharedRateOf(withOthers, route, measure);
    const countsNotFound = measure.signal === 'client-errors' && measure.ignoresNotFound !== true;
    return windows
      .filter((window) => !countsNotFound || !hasOnlyAddedNotFound(window, route, past))
      .flatMap((window) =>
        baselines.flatMap(
          (each) => matchIn(window, { route, measure, past: each, latest: now, sharedRate }) ?? [],
        ),
      );
  });
}

/** Often one worker makes all calls of a kind, so the other instances' calls to other addresses say nothing. */
function sharedRateOf(withOthers: readonly Period[], route: string, { onBaseline }: Measure): number {
  if (isCall(route)) return 0;
  const rates = [withOthers, withOthers.slice(-1)].flatMap((periods) =>
    [route, sumNameOf(route)].map((name) =>
      rateOf(
        ratioOf(
          periods.map((each) => cellOf(each, name)),
          'others',
          onBaseline,
        ),
      ),
    ),
  );
  return Math.max(...rates);
}

function cellOf({ ms, canary, others }: Period, route: string): Cell {
  return { ms, canary: canary.get(route) ?? noCounts, others: others?.get(route) ?? noCounts };
}

/** True when the 404s have come in addition to the usual requests, as those of a scanner do. */
function hasOnlyAddedNotFound(cells: readonly Cell[], route: string, past: Past | undefined): boolean {
  const foundIn = (counts = noCounts): number => totalOf(counts) - counts[requestOutcomes.notFound]!;
  const { affected: found, total } = ratioOf(cells, 'canary', foundIn);
  const own = past?.own;
  if (own?.ms === undefined || found === total) return false;
  const earlier = foundIn(new Map(own.routes).get(route));
  if (found === 0 && earlier + ratioOf(cells, 'others', foundIn).affected > 0) return false;
  const scale = durationOf(cells) / own.ms;
  const noise = confidence.canary * Math.sqrt(earlier * scale * (1 + scale));
  return earlier * scale - found <= Math.max((total - found) / 2, noise);
}

/** The whole time tests a rare route, and the last 30 s a late failure. The last period can only raise a suspicion. */
function windowsOf(cells: readonly Cell[]): readonly (readonly Cell[])[] {
  return [...new Set([newest(cells, recent.ms, recent.periods), cells, newest(cells, latestMs, 1)])];
}

/** One signal on one route, with what all of its windows have in common. */
interface Question {
  readonly route: string;
  readonly measure: Measure;
  readonly past: Baseline | undefined;
  readonly latest: RequestRatio;
  /** The others' last known rate. It shows a shared outage when they have too little of this work to compare. */
  readonly sharedRate: number;
}

function matchIn(
  cells: readonly Cell[],
  { route, measure, past, latest, sharedRate }: Question,
): Match | undefined {
  const canary = ratioOf(cells, 'canary', measure.onCanary);
  const elsewhere = ratioOf(cells, 'others', measure.onBaseline);
  const hasOthers = elsewhere.total >= requestsMin.others;
  if (hasOthers && past?.isUnproven === true) return undefined;
  const doubt = hasOthers ? undefined : doubtOf(past);
  // Without a past, no further work could decide it, so a few failures are reported at once.
  const hasNoBaseline = !hasOthers && past === undefined;
  const isMostlyFailing = hasNoBaseline && isSum(route) && rateOf(canary) >= 0.25;
  const lowest = canary.affected < requestsMin.affected && !isMostlyFailing ? 0 : bound(canary, -suspicion);
  if (lowest < measure.minEffect || (doubt !== undefined && measure !== serverErrors)) return undefined;
  const ownRate = doubt === 'already-failing' ? 0 : (past?.rate ?? 0);
  const baseline = Math.max(hasOthers ? bound(elsewhere, confidence.others) : sharedRate, ownRate);
  const limit = worseFrom(baseline, measure.minEffect);
  if (latest.affected < limit * latest.total || lowest < limit) return undefined;
  const kept = ratioOf(withoutWorst(cells, measure, limit), 'canary', measure.onCanary);
  const difference = {
    signal: measure.signal,
    route: route === allRoutes ? undefined : route,
    slowerThanMs: measure.slowerThanMs,
    ignoresNotFound: measure.ignoresNotFound,
    canary,
    others: hasOthers ? ratioOf(cells, 'others', measure.onCanary) : undefined,
    past: past?.shown,
    doubt,
  };
  const isLasting = hasNoBaseline || (kept.total > 0 && bound(kept, -confidence.canary) >= limit);
  return { difference, isLasting };
}

function doubtOf(past: Baseline | undefined): Difference['doubt'] {
  if (past === undefined || past.isUnproven === true) return 'no-past';
  return past.isFailing ? 'already-failing' : undefined;
}

interface Baseline {
  readonly rate: number;
  readonly shown: RequestRatio | undefined;
  readonly isFailing: boolean;
  /** True when the rate is the one observed in a short past, without its confidence bound. */
  readonly isUnproven?: true;
}

/** The bound of a short past is so high that it would hide failures, which a missing past reports. */
function baselinesOf(
  past: Past | undefined,
  route: string,
  measure: Measure,
): readonly (Baseline | undefined)[] {
  const proven = pastOf(past, route, measure, confidence.past);
  const isShort = totalOf(past?.tally.get(sumNameOf(route)) ?? noCounts) < longPast;
  if (proven?.isFailing !== false || !isShort || measure !== serverErrors) return [proven];
  return [proven, { ...pastOf(past, route, measure, 0)!, isUnproven: true }];
}

/**
 * A name with a short past takes that of its whole kind, so an instance that was failing everywhere is recognized.
 *
 * @param z the confidence of the rate, in standard deviations.
 */
function pastOf(past: Past | undefined, route: string, measure: Measure, z: number): Baseline | undefined {
  const [all, own] = [past?.tally.get(sumNameOf(route)) ?? noCounts, past?.tally.get(route) ?? noCounts];
  if (past === undefined || totalOf(all) < pastMin) return undefined;
  const ratio = (counts: RequestCounts): RequestRatio => ({
    affected: measure.onBaseline(counts),
    total: totalOf(counts),
  });
  const { affected, total } = ratio(own);
  const rate =
    total >= requestsMin.pastOfRoute
      ? bound(ratio(own), z)
      : Math.max(affected / Math.max(1, total), bound(ratio(all), z));
  return {
    rate: Math.max(rate, measure === serverErrors ? rateOf(past.latest.get(route)) : 0),
    shown: total === 0 ? undefined : { affected: measure.onCanary(own), total },
    isFailing: past.isFailing,
  };
}

function withoutWorst(cells: readonly Cell[], measure: Measure, limit: number): readonly Cell[] {
  // A burst can lie across the end of a long period, so one period never uses all of the ignored time.
  const lengthOf = ({ ms }: Cell): number => Math.min(ms, measure.ignoredMs / 2);
  const excessOf = ({ canary }: Cell): number => measure.onCanary(canary) - limit * totalOf(canary);
  const bestFirst = cells
    .filter(({ canary }) => canary !== noCounts)
    .sort((a, b) => excessOf(a) - excessOf(b));
  const servedMs = bestFirst.reduce((sum, cell) => sum + lengthOf(cell), 0);
  // Periods are a few milliseconds shorter or longer than planned.
  let leftMs = 0.95 * Math.max(measure.ignoredMs, ignoredFraction * servedMs);
  while (leftMs > 0 && bestFirst.length > 0) leftMs -= lengthOf(bestFirst.pop()!);
  return bestFirst;
}

function ratioOf(
  cells: readonly Cell[],
  side: 'canary' | 'others',
  count: Measure['onCanary'],
): RequestRatio {
  let [affected, total] = [0, 0];
  for (const cell of cells) {
    affected += count(cell[side]);
    total += totalOf(cell[side]);
  }
  return { affected, total };
}
