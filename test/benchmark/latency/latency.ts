import { type Effort } from '../requests.js';
import { alternate } from '../rounds.js';
import {
  type Acquire,
  competitors,
  contendedRates,
  distinctLockRate,
  lockRate,
  sdkLock,
} from './lock-loads.js';
import { putRate, type PutTarget, steadyPutP99, steadyRate } from './put-loads.js';
import { releaseDelays } from './release-delays.js';
import { type RatioRow, ratioRowTable, type Series } from '../ratio-row.js';
import { type Role, type Security, Stage } from './stage.js';

/** Runs one side of a row for some seconds, and returns its figure. */
type Side = (seconds: number) => Promise<number>;
/** A side with the cluster that it writes to. Its CPU time is profiled. */
type ProfiledSide = readonly [PutTarget, Side];
type Sides = Record<string, Side | ProfiledSide>;
type LatencyEffort = Effort & { readonly instances: number };
type Measurement = (stage: Stage, effort: LatencyEffort) => Promise<RatioRow[]>;

/** V8 optimizes by the number of calls, so a warm-up by time alone would leave the slower side colder. */
const callsPerWarmUpSecond = 1_500;

/** `--shape` selects by these names. Low loads come first, because a member flushes for a while after a high one. */
const measurements: Readonly<Record<string, Measurement>> = {
  lock: uncontendedLock,
  'hand-off': handOffs,
  p99: steadyPuts,
  names: distinctLocks,
  leader: (stage, effort) => putThroughput(stage, effort, 'leader'),
  follower: (stage, effort) => putThroughput(stage, effort, 'follower'),
  release: releases,
};

export const latencyShapes = Object.keys(measurements);

/** Measures the named rows and prints their table. A row that fails does not discard the others. */
export async function measureLatency(
  shapes: readonly string[],
  security: Security,
  effort: LatencyEffort,
): Promise<RatioRow[]> {
  const stage = new Stage(security);
  const rows: RatioRow[] = [];
  try {
    for (const shape of latencyShapes.filter((name) => shapes.includes(name))) {
      try {
        const measured = await measurements[shape](stage, effort);
        await stage.checkRoles();
        rows.push(...measured);
      } catch (error) {
        process.stdout.write(`Row "${shape}" failed and is left out: ${String(error)}\n\n`);
        stage.costs.discard(shape);
        process.exitCode = 1;
      } finally {
        await stage.endRow();
      }
    }
  } finally {
    await stage.remove();
  }
  if (rows.length > 0) process.stdout.write(`${ratioRowTable(rows)}\n\n${stage.costs.table()}`);
  return rows;
}

/** Warms up every side by the same rule, and then measures them in alternating rounds. */
async function measure(
  { costs }: Stage,
  title: string,
  sides: Readonly<Sides>,
  { rounds, seconds, warmUpSeconds }: Effort,
  callsOf = (figure: number): number => figure,
): Promise<Record<string, Series>> {
  process.stderr.write(`  ${title}: warm-up\n`);
  for (const side of Object.values(sides)) {
    const load = typeof side === 'function' ? side : side[1];
    let calls = 0;
    for (let second = 0; second < 3 * warmUpSeconds && calls < callsPerWarmUpSecond * warmUpSeconds; second++)
      calls += callsOf(await load(1));
  }
  const names = Object.keys(sides);
  const figures = await alternate(title, names, rounds, (name) => {
    const side = sides[name];
    if (typeof side === 'function') return side(seconds);
    return costs.record(`${title}: ${name}`, side[0], () => side[1](seconds));
  });
  return Object.fromEntries(names.map((name) => [name, { name, figures: figures[name] }]));
}

function rateRow(name: string, dividend: Series, divisor: Series, atLeast?: number): RatioRow {
  return { name, unit: '/s', dividend, divisor, ...(atLeast === undefined ? {} : { atLeast }) };
}

async function uncontendedLock(stage: Stage, effort: Effort): Promise<RatioRow[]> {
  const [conclave, etcd] = [await stage.cluster('conclave', 'leader'), await stage.cluster('etcd', 'leader')];
  const [ours, theirs] = [stage.client(conclave), stage.client(etcd)];
  const sides: Sides = {
    Conclave: [conclave, (seconds) => lockRate(sdkLock(ours), seconds)],
    etcd: [etcd, (seconds) => lockRate(sdkLock(theirs), seconds)],
  };
  const redis = await stage.redis();
  for (const [name, servers] of redis) {
    const acquire = servers.client();
    sides[name] = (seconds) => lockRate(acquire, seconds);
  }
  const series = await measure(stage, 'lock', sides, effort);
  return [
    rateRow('Uncontended lock and release, over etcd', series['Conclave'], series['etcd'], 1.3),
    ...redis.map(([name]) => redlockRow('Uncontended lock and release', series['Conclave'], series[name])),
  ];
}

async function distinctLocks(stage: Stage, effort: Effort): Promise<RatioRow[]> {
  const [conclave, etcd] = [await stage.cluster('conclave', 'leader'), await stage.cluster('etcd', 'leader')];
  const load =
    (acquire: Acquire): Side =>
    (seconds) =>
      distinctLockRate(acquire, seconds);
  const sides: Sides = {
    Conclave: [conclave, load(sdkLock(stage.client(conclave)))],
    etcd: [etcd, load(sdkLock(stage.client(etcd)))],
  };
  const redis = await stage.redis();
  for (const [name, servers] of redis) sides[name] = load(servers.client());
  // A member flushes every two seconds. In shorter rounds, another side would pay for this one's flush.
  const longRounds = { ...effort, seconds: 5 * effort.seconds };
  // Concurrent requests share batches, so the code that runs once per batch needs more cycles to warm up.
  const series = await measure(stage, 'names', sides, longRounds, (cycles) => cycles / 10);
  const what = 'Lock cycles on distinct names, 100 callers';
  return [
    rateRow(`${what}, over etcd`, series['Conclave'], series['etcd'], 1.5),
    ...redis.map(([name]) => redlockRow(what, series['Conclave'], series[name])),
  ];
}

async function handOffs(stage: Stage, effort: Effort): Promise<RatioRow[]> {
  const target = await stage.cluster('conclave', 'leader');
  const redis = await stage.redis();
  const acquisitions: Record<string, number[]> = {};
  const competing = (name: string, connect: () => Acquire): Side => {
    const clients = Array.from({ length: competitors }, connect);
    acquisitions[name] = [];
    return async (seconds) => {
      const rates = await contendedRates(clients, seconds);
      acquisitions[name].push(rates.acquisitions);
      return rates.handOffs;
    };
  };
  const sides: Sides = {
    puts: [target, (seconds) => putRate(target, 1, seconds)],
    Conclave: [target, competing('Conclave', () => sdkLock(stage.client(target)))],
  };
  for (const [name, servers] of redis) sides[name] = competing(name, () => servers.client());
  const acquired = (name: string): Series => ({ name, figures: acquisitions[name].slice(-effort.rounds) });
  const series = await measure(stage, 'hand-off', sides, effort);
  const ours = series['Conclave'];
  return [
    rateRow('Hand-offs of one lock among ten clients, over sequential puts', ours, series['puts'], 0.45),
    ...redis.flatMap(([name]) => [
      redlockRow('Hand-offs', ours, series[name]),
      redlockRow('Acquisitions by any of the ten', acquired('Conclave'), acquired(name)),
    ]),
  ];
}

function redlockRow(what: string, ours: Series, redlock: Series): RatioRow {
  return rateRow(`${what}, over ${redlock.name}`, ours, { ...redlock, name: 'Redlock' });
}

/** The same load on each cluster. */
function putSides(
  targets: Readonly<Record<string, PutTarget>>,
  load: (target: PutTarget, seconds: number) => Promise<number>,
): Sides {
  return Object.fromEntries(
    Object.entries(targets).map(([name, target]) => [name, [target, (seconds) => load(target, seconds)]]),
  );
}

async function clusters(stage: Stage, role: Role): Promise<Record<string, PutTarget>> {
  return {
    Conclave: await stage.cluster('conclave', role),
    etcd: await stage.cluster('etcd', role),
  };
}

async function steadyPuts(stage: Stage, effort: Effort): Promise<RatioRow[]> {
  const sides = putSides(await clusters(stage, 'leader'), steadyPutP99);
  // A percentile needs more samples than a rate.
  const longer = { ...effort, seconds: 2 * effort.seconds };
  const series = await measure(stage, 'p99', sides, longer, () => steadyRate);
  const name = "Put p99 at a steady 1,000 a second, etcd's over ours";
  return [{ name, unit: ' ms', dividend: series['etcd'], divisor: series['Conclave'], atLeast: 2 }];
}

async function putThroughput(stage: Stage, effort: Effort, role: Role): Promise<RatioRow[]> {
  const sides = putSides(await clusters(stage, role), (target, seconds) => putRate(target, 100, seconds));
  const series = await measure(stage, role, sides, effort);
  const name = `Puts at 100 connections through ${role === 'leader' ? 'the leader' : 'a follower'}, over etcd`;
  return [rateRow(name, series['Conclave'], series['etcd'], 2.2)];
}

async function releases(stage: Stage, { rounds, instances }: LatencyEffort): Promise<RatioRow[]> {
  // Idle members still send heartbeats, and this row starts three of its own.
  await stage.remove();
  return releaseDelays(stage, rounds, instances);
}
