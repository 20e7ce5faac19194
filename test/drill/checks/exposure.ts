import { type RolloutVariable, variablesPath } from '../app/variables.js';
import { type Exchange, type History, type ValueChange } from '../history.js';

/** A pod's response with the value that it runs. */
export interface Sighting {
  readonly pod: string;
  readonly at: number;
  readonly value: string;
}

/** What the clients saw of a changed value. */
export interface Exposure {
  /** The pods that served with it, in the order in which they began. */
  readonly pods: readonly string[];
  /** The time of the first response with it. */
  readonly from: number;
  /** Describes their failed or much slower requests until the center's result, if they had any. */
  readonly harm: string | undefined;
  readonly hasServerErrors: boolean;
}

/** A route is much slower if its median latency is more than this multiple of the usual one. */
const slowFactor = 3;
/** The time before a change that shows the usual latency, if no pod is without the value. */
export const baselineMs = 20_000;

export function exposureOf({ exchanges }: History, change: ValueChange): Exposure {
  const { key, value, startedAt, endedAt, settledAt } = change;
  const during = exchanges.filter((each) => overlaps(each, startedAt, settledAt));
  const sightings = sightingsOf(during, key).filter((each) => each.value === value);
  const pods = [...new Set(sightings.map(({ pod }) => pod))];
  const from = sightings.at(0)?.at ?? Infinity;
  const since = during.filter((each) => from <= each.startedAt && each.startedAt <= endedAt);
  // Pods that need a restart get the value in turns.
  const fromByPod = new Map(sightings.toReversed().map(({ pod, at }) => [pod, at]));
  const exposed = since.filter((each) => each.startedAt >= (fromByPod.get(podOf(each)) ?? Infinity));
  const others = since.filter((each) => !pods.includes(podOf(each)));
  const earlier = exchanges.filter((each) => overlaps(each, startedAt - baselineMs, startedAt));
  return {
    pods,
    from,
    harm: failuresOf(exposed) ?? slowdownOf(exposed, others.length > 0 ? others : earlier),
    hasServerErrors: exposed.some(({ status }) => status >= 500 && status !== 503),
  };
}

/** Returns a test for the failures that the drill has caused: on a pod with a wrong value, or by a database outage. */
export function plannedFailures(history: History): (exchange: Exchange) => boolean {
  const wrong = [...history.rollouts, ...history.directReleases]
    .filter(({ isHarmless }) => !isHarmless)
    .map((change) => ({ ...change, pods: exposureOf(history, change).pods }));
  return (exchange) =>
    wrong.some(
      ({ pods, startedAt, settledAt }) =>
        pods.includes(podOf(exchange)) && overlaps(exchange, startedAt, settledAt),
    ) ||
    (exchange.status === 500 &&
      exchange.path.startsWith('/notes') &&
      history.databaseOutages.some(({ from, to }) => overlaps(exchange, from, to)));
}

export function sightingsOf(exchanges: readonly Exchange[], key: RolloutVariable): Sighting[] {
  return exchanges
    .filter(({ path, status }) => path === variablesPath && status === 200)
    .map((each) => ({
      pod: podOf(each),
      at: each.endedAt,
      value: (JSON.parse(each.body) as Record<RolloutVariable, string>)[key],
    }));
}

function failuresOf(exposed: readonly Exchange[]): string | undefined {
  const statuses = exposed.flatMap(({ status }) => (status < 300 ? [] : status));
  if (statuses.length === 0) return undefined;
  return `${statuses.length} of ${exposed.length} got ${[...new Set(statuses)].join(' or ')}`;
}

function slowdownOf(exposed: readonly Exchange[], usual: readonly Exchange[]): string | undefined {
  const worst = [...new Set(exposed.map(routeOf))]
    .map((route) => ({ route, ms: medianMs(exposed, route), usualMs: medianMs(usual, route) }))
    .filter(({ ms, usualMs }) => ms > slowFactor * usualMs)
    .sort((a, b) => b.ms / b.usualMs - a.ms / a.usualMs)
    .at(0);
  return worst && `${worst.route} took ${worst.ms} ms instead of ${worst.usualMs} ms`;
}

function medianMs(exchanges: readonly Exchange[], route: string): number {
  const sorted = exchanges
    .filter((each) => routeOf(each) === route)
    .map(({ startedAt, endedAt }) => endedAt - startedAt)
    .sort((a, b) => a - b);
  return sorted.at(sorted.length >> 1) ?? Infinity;
}

function routeOf({ method, path }: Exchange): string {
  return `${method} ${path.replace(/\?.*/, '').replace(/\d+/, ':id')}`;
}

export function podOf({ process = 'the proxy' }: Exchange): string {
  return process.split('/')[0];
}

export function overlaps({ startedAt, endedAt }: Exchange, from: number, to: number): boolean {
  return from <= endedAt && startedAt <= to;
}
