import { type RequestComparison, type RequestRatio, type RequestSignal } from '@conclave/center-api';
import { type RequestCounts } from '@conclave/config-model';
import { type Measure, measures } from './signals.js';
import { allRoutes, noCounts, type Tally, totalOf } from './tally.js';

/** The requests between two responses of a canary. */
export interface Period {
  readonly ms: number;
  readonly canary: Tally;
  /** Undefined when no other instance of its app and build has responded. */
  readonly others: Tally | undefined;
}

/** It has `others` only if they have served enough of these requests. */
export interface Difference extends Omit<RequestComparison, 'app' | 'instance'> {
  readonly signal: RequestSignal;
}

export interface Verdict {
  /** At most one for each signal. */
  readonly differences: readonly Difference[];
  /** The signals that look worse, but not yet clearly or for long enough. More time decides them. */
  readonly suspected: readonly RequestSignal[];
}

/**
 * In standard deviations. The canary's is the largest, because it is tested again and again, on every route. The
 * past's is the smallest, because a short past must not hide more than a missing one.
 */
const confidence = { canary: 3, others: 2, past: 1.5 };
/** A suspicion only extends the bake, and a slow canary finishes too few requests for more certainty. */
const suspicion = 1.5;
const requestsMin = { affected: 3, others: 5, past: 10, pastOfRoute: 20 };
const recent = { ms: 30_000, periods: 6 };
/** Of a long window, this fraction is ignored too, because it can have several bursts. */
const ignoredFraction = 0.1;
/** The canary must still be worse in this time. */
const latestMs = 1_900;
/** Only the routes with requests in this time are compared. */
const activeMs = 10_000;

/** One route in one period. */
interface Cell {
  readonly ms: number;
  readonly canary: RequestCounts;
  readonly others: RequestCounts;
}

interface Match {
  readonly difference: Difference;
  readonly isLasting: boolean;
}

/**
 * Finds the signals in which a canary is clearly worse than both the other instances and its own past, and stays so.
 *
 * @param periods oldest first.
 */
export function compareRequests(periods: readonly Period[], past: Tally | undefined): Verdict {
  // A shared outage must not be compared with the others' earlier, healthy time.
  const hasOthers = periods.at(-1)?.others !== undefined;
  const comparable = periods.filter(({ others }) => (others !== undefined) === hasOthers);
  const routes = new Set(newest(comparable, activeMs, 1).flatMap(({ canary }) => [...canary.keys()]));
  const matches = [...routes].flatMap((route) => matchesOn(route, comparable, past));
  const best = new Map<RequestSignal, Difference>();
  for (const { difference, isLasting } of matches) {
    const known = best.get(difference.signal);
    if (isLasting && (known === undefined || weightOf(difference) > weightOf(known)))
      best.set(difference.signal, difference);
  }
  const open = matches.filter(({ difference, isLasting }) => !isLasting && difference.others !== undefined);
  return {
    differences: [...best.values()],
    suspected: [...new Set(open.map(({ difference }) => difference.signal))],
  };
}

/** A comparison with others takes precedence, and a route that has most of the affected requests is named. */
function weightOf({ route, canary, others }: Difference): number {
  return (others === undefined ? 0 : 2 ** 40) + canary.affected * (route === undefined ? 1 : 2);
}

function matchesOn(route: string, periods: readonly Period[], past: Tally | undefined): readonly Match[] {
  const cellOf = ({ ms, canary, others }: Period): Cell => ({
    ms,
    canary: canary.get(route) ?? noCounts,
    others: others?.get(route) ?? noCounts,
  });
  const latest = newest(
    periods.filter(({ canary }) => canary.has(route)),
    latestMs,
    1,
  ).map(cellOf);
  let windows: readonly (readonly Cell[])[] | undefined;
  return measures.flatMap((measure) => {
    const now = ratioOf(latest, 'canary', measure.onCanary);
    if (now.affected <= measure.minEffect * now.total) return [];
    windows ??= windowsOf(periods.map(cellOf));
    const before = pastOf(past, route, measure);
    return windows.flatMap((window) => matchIn(window, route, measure, before, now) ?? []);
  });
}

/** The whole time tests a rare route, and the last 30 s a late failure. The last period can only raise a suspicion. */
function windowsOf(cells: readonly Cell[]): readonly (readonly Cell[])[] {
  return [...new Set([newest(cells, recent.ms, recent.periods), cells, newest(cells, latestMs, 1)])];
}

function matchIn(
  cells: readonly Cell[],
  route: string,
  measure: Measure,
  past: Baseline | undefined,
  latest: RequestRatio,
): Match | undefined {
  const canary = ratioOf(cells, 'canary', measure.onCanary);
  const lowest = canary.affected < requestsMin.affected ? 0 : bound(canary, -suspicion);
  if (lowest < measure.minEffect) return undefined;
  const elsewhere = ratioOf(cells, 'others', measure.onBaseline);
  const hasOthers = elsewhere.total >= requestsMin.others;
  if (!hasOthers && past === undefined) return undefined;
  const baseline = Math.max(hasOthers ? bound(elsewhere, confidence.others) : 0, past?.rate ?? 0);
  // Half as much again as the baseline, or halfway from a high one to all requests.
  const limit = baseline + Math.max(measure.minEffect, Math.min(baseline, 1 - baseline) / 2);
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
  };
  return { difference, isLasting: kept.total > 0 && bound(kept, -confidence.canary) >= limit };
}

interface Baseline {
  readonly rate: number;
  readonly shown: RequestRatio | undefined;
}

/** A route with a short past takes that of all routes, so an instance that was failing everywhere is recognized. */
function pastOf(past: Tally | undefined, route: string, measure: Measure): Baseline | undefined {
  const [all, own] = [past?.get(allRoutes) ?? noCounts, past?.get(route) ?? noCounts];
  if (totalOf(all) < requestsMin.past) return undefined;
  const ratio = (counts: RequestCounts): RequestRatio => ({
    affected: measure.onBaseline(counts),
    total: totalOf(counts),
  });
  const { affected, total } = ratio(own);
  const rate =
    total >= requestsMin.pastOfRoute
      ? bound(ratio(own), confidence.past)
      : Math.max(affected / Math.max(1, total), bound(ratio(all), confidence.past));
  return { rate, shown: total === 0 ? undefined : { affected: measure.onCanary(own), total } };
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

function newest<T extends { readonly ms: number }>(
  items: readonly T[],
  ms: number,
  count: number,
): readonly T[] {
  let from = items.length;
  for (let covered = 0; from > 0 && (covered < ms || items.length - from < count);)
    covered += items[--from]!.ms;
  return from === 0 ? items : items.slice(from);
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

/** Wilson's confidence bound of a rate: the upper one for a positive `z`, and the lower one for a negative. */
function bound({ affected, total }: RequestRatio, z: number): number {
  const hits = Math.min(affected, total);
  const spread = Math.sqrt((hits * (total - hits)) / total + (z * z) / 4);
  return (hits + (z * z) / 2 + z * spread) / (total + z * z);
}
