import { type RolloutVariable, variablesPath } from '../app/variables.js';
import { type Exchange, type History, type RolloutAttempt } from '../history.js';
import { type Finding } from './finding.js';

/** A pod's response with the value that it runs. */
export interface Sighting {
  readonly pod: string;
  readonly at: number;
  readonly value: string;
}

/** What the clients saw of a rollout's value. */
export interface Exposure {
  /** The pods that served with it, beginning with the canary. */
  readonly pods: readonly string[];
  /** The time of the first response with it. */
  readonly from: number;
  /** Describes the canary's failed or much slower requests until the rollout ended, if it had any. */
  readonly harm: string | undefined;
}

/** A route is much slower on the canary if its median latency is more than this multiple of the others'. */
const slowFactor = 3;

export function* checkRollouts(history: History): Iterable<Finding> {
  for (const rollout of history.rollouts) {
    const { key, value, current, reported, endedAt: at } = rollout;
    const exposure = exposureOf(history, rollout);
    const pods = exposure.pods.join(', ') || 'no pod';
    const evidence = `${key}=${value}: served by ${pods}, current value ${current}\n${JSON.stringify(reported)}`;
    for (const problem of problemsOf(rollout, exposure)) yield { problem, at, evidence };
  }
}

function* problemsOf(rollout: RolloutAttempt, { pods, harm }: Exposure): Iterable<string> {
  const { isHarmless, value, previous, current, reported } = rollout;
  const isPromoted = reported.state === 'promoted';
  if (isHarmless) {
    if (!isPromoted || current !== value) yield 'a harmless value was not promoted';
    return;
  }
  if (isPromoted || current !== previous) yield 'a wrong value was released';
  if (pods.length > 1) yield 'a wrong value went beyond its canary';
  else if (harm === undefined) yield 'a wrong value was not tested, because it harmed no request';
}

/** Without this, a harmless value could pass an outage that the application never noticed. */
export function* checkDatabaseOutages({ databaseOutages, exchanges }: History): Iterable<Finding> {
  for (const { from, to } of databaseOutages) {
    const failed = exchanges.filter((each) => each.status === 500 && overlaps(each, from, to));
    const { size } = new Set(failed.map(podOf));
    if (size < 2)
      yield { problem: 'a database outage was not shared', at: to, evidence: `pods with failures: ${size}` };
  }
}

/** Returns a test for the failures that the drill has caused: on a wrong value's canary, or by a database outage. */
export function plannedFailures(history: History): (exchange: Exchange) => boolean {
  const canaries = history.rollouts
    .filter(({ isHarmless }) => !isHarmless)
    .map((rollout) => ({ ...rollout, pod: exposureOf(history, rollout).pods.at(0) }));
  return (exchange) =>
    canaries.some(
      ({ pod, startedAt, settledAt }) => pod === podOf(exchange) && overlaps(exchange, startedAt, settledAt),
    ) ||
    (exchange.status === 500 &&
      exchange.path.startsWith('/notes') &&
      history.databaseOutages.some(({ from, to }) => overlaps(exchange, from, to)));
}

export function exposureOf({ exchanges }: History, rollout: RolloutAttempt): Exposure {
  const during = exchanges.filter((each) => overlaps(each, rollout.startedAt, rollout.settledAt));
  const sightings = sightingsOf(during, rollout.key).filter(({ value }) => value === rollout.value);
  const pods = [...new Set(sightings.map(({ pod }) => pod))];
  const from = sightings.at(0)?.at ?? Infinity;
  const exposed = during.filter(({ startedAt }) => from <= startedAt && startedAt <= rollout.endedAt);
  const canary = exposed.filter((each) => podOf(each) === pods[0]);
  const others = exposed.filter((each) => podOf(each) !== pods[0]);
  return { pods, from, harm: failuresOf(canary) ?? slowdownOf(canary, others) };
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

function failuresOf(canary: readonly Exchange[]): string | undefined {
  const statuses = canary.flatMap(({ status }) => (status < 300 ? [] : status));
  if (statuses.length === 0) return undefined;
  return `${statuses.length} of ${canary.length} got ${[...new Set(statuses)].join(' or ')}`;
}

function slowdownOf(canary: readonly Exchange[], others: readonly Exchange[]): string | undefined {
  const worst = [...new Set(canary.map(routeOf))]
    .map((route) => ({ route, ms: medianMs(canary, route), usualMs: medianMs(others, route) }))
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

function podOf({ process = 'the proxy' }: Exchange): string {
  return process.split('/')[0];
}

function overlaps({ startedAt, endedAt }: Exchange, from: number, to: number): boolean {
  return from <= endedAt && startedAt <= to;
}
