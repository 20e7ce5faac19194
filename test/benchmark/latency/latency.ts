import { type Effort } from '../requests.js';
import { alternate } from '../rounds.js';
import { type Acquire, contendedRates, lockRate, sdkLock, twoPutsRate } from './lock-loads.js';
import { putRate, steadyPutP99, steadyRate } from './put-loads.js';
import { releaseDelays } from './release-delays.js';
import { type RatioRow, ratioRowTable, type Series } from '../ratio-row.js';
import { previousRelease, type Role, type Security, Stage } from './stage.js';

/** Runs one side of a row for some seconds, and returns its figure. */
type Side = (seconds: number) => Promise<number>;
type LatencyEffort = Effort & { readonly instances: number };
type Measurement = (stage: Stage, effort: LatencyEffort) => Promise<RatioRow[]>;

const firstRelease = '452b565';
const competitors = 10;
/** V8 optimizes by the number of calls, so a warm-up by time alone would leave the slower side colder. */
const callsPerWarmUpSecond = 1_500;

/** `--shape` selects by these names. Low loads come first, because a member flushes for a while after a high one. */
const measurements: Readonly<Record<string, Measurement>> = {
  lock: uncontendedLock,
  'hand-off': handOffs,
  p99: steadyPuts,
  leader: (stage, effort) => putThroughput(stage, effort, 'leader'),
  follower: (stage, effort) => putThroughput(stage, effort, 'follower'),
  single: singleConnection,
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
        process.exitCode = 1;
      } finally {
        await stage.endRow();
      }
    }
  } finally {
    await stage.remove();
  }
  if (rows.length > 0) process.stdout.write(`${ratioRowTable(rows)}\n\n`);
  return rows;
}

/** Warms up every side by the same rule, and then measures them in alternating rounds. */
async function measure(
  title: string,
  sides: Readonly<Record<string, Side>>,
  { rounds, seconds, warmUpSeconds }: Effort,
  callsOf = (figure: number): number => figure,
): Promise<Record<string, Series>> {
  process.stderr.write(`  ${title}: warm-up\n`);
  for (const side of Object.values(sides)) {
    let calls = 0;
    for (let second = 0; second < 3 * warmUpSeconds && calls < callsPerWarmUpSecond * warmUpSeconds; second++)
      calls += callsOf(await side(1));
  }
  const names = Object.keys(sides);
  const figures = await alternate(title, names, rounds, (name) => sides[name](seconds));
  return Object.fromEntries(names.map((name) => [name, { name, figures: figures[name] }]));
}

function rateRow(name: string, dividend: Series, divisor: Series, atLeast?: number): RatioRow {
  return { name, unit: '/s', dividend, divisor, ...(atLeast === undefined ? {} : { atLeast }) };
}

async function uncontendedLock(stage: Stage, effort: Effort): Promise<RatioRow[]> {
  const ours = stage.client(await stage.cluster('conclave', 'leader'));
  const theirs = stage.client(await stage.cluster('etcd', 'leader'));
  const sides: Record<string, Side> = {
    Conclave: (seconds) => lockRate(sdkLock(ours), seconds),
    etcd: (seconds) => lockRate(sdkLock(theirs), seconds),
    'two puts': (seconds) => twoPutsRate(ours, seconds),
  };
  const redis = await stage.redis();
  for (const [name, servers] of redis) {
    const acquire = servers.client();
    sides[name] = (seconds) => lockRate(acquire, seconds);
  }
  const series = await measure('lock', sides, effort);
  return [
    rateRow('Uncontended lock and release, over etcd', series['Conclave'], series['etcd'], 1.3),
    rateRow(
      'Its ceiling: two sequential puts on Conclave, over the lock on etcd',
      series['two puts'],
      series['etcd'],
    ),
    ...redis.map(([name]) => redlockRow('Uncontended lock and release', series['Conclave'], series[name])),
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
  const sides: Record<string, Side> = {
    puts: (seconds) => putRate(target, 1, seconds),
    Conclave: competing('Conclave', () => sdkLock(stage.client(target))),
  };
  for (const [name, servers] of redis) sides[name] = competing(name, () => servers.client());
  const acquired = (name: string): Series => ({ name, figures: acquisitions[name].slice(-effort.rounds) });
  const series = await measure('hand-off', sides, effort);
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

async function steadyPuts(stage: Stage, effort: Effort): Promise<RatioRow[]> {
  const [ours, theirs] = [await stage.cluster('conclave', 'leader'), await stage.cluster('etcd', 'leader')];
  const sides: Record<string, Side> = {
    Conclave: (seconds) => steadyPutP99(ours, seconds),
    etcd: (seconds) => steadyPutP99(theirs, seconds),
  };
  // A percentile needs more samples than a rate.
  const series = await measure('p99', sides, { ...effort, seconds: 2 * effort.seconds }, () => steadyRate);
  const name = "Put p99 at a steady 1,000 a second, etcd's over ours";
  return [{ name, unit: ' ms', dividend: series['etcd'], divisor: series['Conclave'], atLeast: 2 }];
}

async function putThroughput(stage: Stage, effort: Effort, role: Role): Promise<RatioRow[]> {
  const [ours, theirs] = [await stage.cluster('conclave', role), await stage.cluster('etcd', role)];
  const sides: Record<string, Side> = {
    Conclave: (seconds) => putRate(ours, 100, seconds),
    etcd: (seconds) => putRate(theirs, 100, seconds),
  };
  const series = await measure(role, sides, effort);
  const name = `Puts at 100 connections through ${role === 'leader' ? 'the leader' : 'a follower'}, over etcd`;
  return [rateRow(name, series['Conclave'], series['etcd'], 2.2)];
}

async function singleConnection(stage: Stage, effort: Effort): Promise<RatioRow[]> {
  // The first release has no authentication.
  const release = stage.security.asUser || stage.security.tls ? previousRelease : firstRelease;
  const [ours, earlier] = [await stage.temporary(1), await stage.temporary(1, release)];
  const sides: Record<string, Side> = {
    Conclave: (seconds) => putRate(ours, 1, seconds),
    [release]: (seconds) => putRate(earlier, 1, seconds),
  };
  const series = await measure('single', sides, effort);
  const name = `Puts on one connection and one member, over ${release}`;
  return [rateRow(name, series['Conclave'], series[release], 1)];
}

async function releases(stage: Stage, { rounds, instances }: LatencyEffort): Promise<RatioRow[]> {
  // Idle members still send heartbeats, and this row starts six of its own.
  await stage.remove();
  return releaseDelays(stage, rounds, instances);
}
