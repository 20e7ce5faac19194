import { type RequestSignal } from '@conclave/center-api';
import { type RequestPeriod, type RequestSample } from '@conclave/config-model';
import { setImmediate } from 'node:timers/promises';
import { processOf } from '../fleet/processes/identity.js';
import { storedPast } from '../release/evidence/past.js';
import { type Samples } from '../release/evidence/request-probes.js';
import { RequestWatch } from '../release/evidence/request-watch.js';
import { type Counted } from '../release/evidence/sampling.js';
import { changeOfRollout, effectOf } from '../release/rollout/canary-work.js';
import { type Reader } from '../release/rollout/readers.js';
import { type RolloutProgress, type RolloutRow } from '../release/rollout/rollout-row.js';
import { drawRoutes, Draws, SimulatedTraffic, type Trouble } from './simulated-traffic.js';

type Fleet = readonly SimulatedTraffic[];

interface Stop {
  readonly at: number;
  readonly signal: RequestSignal;
}

const pastMs = 60_000;

/** The first instance is the canary, and gets the change at 0. */
export function fleetOf(draws: Draws, rates: readonly number[], bakeMs: number): Fleet {
  const routes = drawRoutes(draws);
  const fleet = rates.map((rate) => new SimulatedTraffic(draws, routes, rate, -pastMs, 0.4));
  // Each instance has a burst every five minutes. Half of them last over 2 s, and one in thirty over 8 s.
  for (const { troubles } of fleet)
    for (let at = -pastMs; (at -= 300_000 * Math.log(draws.next())) < bakeMs + 30_000;)
      troubles.push({ from: at, to: at + draws.around(2_000, 0.75), ...failureOf(draws) });
  return fleet;
}

function failureOf(draws: Draws): Omit<Trouble, 'from' | 'to'> {
  const status = [500, 500, 503, 429][Math.floor(draws.between(0, 4))]!;
  return { failing: draws.between(0.3, 1), status, slowdown: draws.next() < 0.3 ? 20 : 1 };
}

function harmlessFleet(draws: Draws, bakeMs: number): Fleet {
  const rate = Math.min(60, draws.around(8, 1.2));
  const rates = Array.from({ length: Math.floor(draws.between(2, 5)) }, () => rate * draws.between(0.3, 2));
  const fleet = fleetOf(draws, rates, bakeMs);
  const { troubles } = fleet[0]!;
  const isCold = draws.next() < 0.3;
  if (isCold) {
    const warm = draws.between(3_000, 20_000);
    troubles.push({ from: 0, to: warm, failing: 0, status: 500, slowdown: draws.between(1.5, 4) });
    troubles.push({ from: 0, to: warm / 3, failing: 0.1, status: 500, slowdown: draws.between(1.5, 4) });
  }
  const isSick = draws.next() < 0.15;
  if (isSick)
    troubles.push({ from: -Infinity, to: Infinity, ...failureOf(draws), failing: draws.between(0.05, 0.5) });
  const from = draws.between(0, bakeMs);
  const outage = { from, to: from + draws.between(5_000, 60_000), ...failureOf(draws) };
  if (draws.next() < 0.15) for (const each of fleet) each.troubles.push(outage);
  return fleet;
}

/** Runs one step as the driver does, in an environment that pauses. Returns the time of a stop. */
export async function stopOf(fleet: Fleet, bakeMs: number, hasPast = true): Promise<Stop | undefined> {
  let now = 0;
  const readers = fleet.map((_, at) => {
    const content = at === 0 ? 'applied' : 'pending';
    return { app: 'shop', instance: String(at), startedAt: -pastMs, countsRequests: true, content } as Reader;
  });
  const sampleOf = ({ instance }: Counted, period: RequestPeriod): readonly RequestSample[] => {
    const traffic = fleet[Number(instance)]!;
    traffic.serveUntil(now);
    return [{ counter: instance, ...traffic.counter.sample(period, now) }];
  };
  const totals = (_: string, ...groups: (readonly Counted[])[]): Promise<Samples> =>
    Promise.resolve(new Map(groups.flat().map((reader) => [processOf(reader), sampleOf(reader, 'totals')])));
  const watch = new RequestWatch({ totals }, { wall: () => now } as never);
  const past = hasPast ? storedPast(readers[0]!, sampleOf(readers[0]!, 'recent')) : undefined;
  let progress = { cohort: [readers[0]], requests: { pasts: past && [past] } } as unknown as RolloutProgress;
  const row = { env: 'prod', startedAt: 0, pausesOnRequests: true, progress } as RolloutRow;
  for (
    ;
    !progress.isConfirming || watch.outstanding(changeOfRollout(row, progress, readers)) !== undefined;
    now += 1_000
  ) {
    progress = { ...progress, isConfirming: now >= bakeMs || undefined };
    watch.follow(changeOfRollout(row, progress, readers));
    await setImmediate();
    progress = { ...progress, requests: watch.evidence(progress.requests) };
    const finding = progress.requests?.findings?.find((each) => effectOf(row, each) === 'stops');
    if (finding !== undefined) return { at: now, signal: finding.signal };
  }
  return undefined;
}

/** The signals that stopped harmless rollouts. A quarter of them bake for five minutes, and the others for one. */
export async function harmlessStops(seed: number, rollouts: number): Promise<readonly RequestSignal[]> {
  const draws = new Draws(seed);
  const stops: RequestSignal[] = [];
  for (let count = 0; count < rollouts; count++) {
    const bakeMs = count % 4 === 0 ? 300_000 : 60_000;
    const stop = await stopOf(harmlessFleet(draws, bakeMs), bakeMs);
    if (stop !== undefined) stops.push(stop.signal);
  }
  return stops;
}

/** How long it takes to stop canaries that fail a fifth of 20 requests a second, shortest first. */
export async function timesToStop(seed: number, rollouts: number): Promise<readonly number[]> {
  const draws = new Draws(seed);
  const times: number[] = [];
  while (times.length < rollouts) {
    const others = Array.from({ length: Math.floor(draws.between(1, 4)) }, () => 20 * draws.between(0.3, 2));
    const fleet = fleetOf(draws, [20, ...others], 60_000);
    fleet[0]!.troubles.push({ from: 0, to: Infinity, failing: 0.2, status: 500, slowdown: 1 });
    times.push((await stopOf(fleet, 60_000))?.at ?? Infinity);
  }
  return times.sort((a, b) => a - b);
}
