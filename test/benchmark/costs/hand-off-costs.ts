import * as currentSdk from '@conclave/client';
import { latestRelease, releasedSdk } from '../../members/released-program.js';
import { type Acquire, competitors, contendedRates, sdkLock } from '../latency/lock-loads.js';
import { Stage } from '../latency/stage.js';
import { type MixTarget } from '../mix/mix-target.js';
import { type RatioRow } from '../ratio-row.js';
import { type Effort } from '../requests.js';
import { alternate } from '../rounds.js';

/** Thirteen clients form the longest queue that waiters watch as a whole. */
const crowds = [competitors, 2, 13, 20, 500];
/** No crowd may be slower than with the latest release, apart from noise. */
const atLeast = 0.95;
const handOffsPerWarmUpSecond = 3_000;
const warmUpRoundsMax = 30;
/** More clients would spend a whole round in joining the queue. */
const loopingClientsMax = 100;

type Build = readonly [MixTarget, typeof currentSdk.createClient];

/**
 * Hand-offs per second of one lock that all clients acquire in a loop, over the latest release. Each SDK uses the
 * leader of three members of its own build, and each client has its own connection and session. In the largest crowd,
 * all clients queue at once, and a round lasts until each has had one turn.
 */
export async function measureHandOffs(effort: Effort, isQuick: boolean): Promise<RatioRow[]> {
  const stage = new Stage({ tls: false, asUser: false });
  try {
    const released = (await import(releasedSdk(latestRelease))) as typeof currentSdk;
    const builds: Record<string, Build> = {
      Conclave: [await stage.temporary(3), currentSdk.createClient],
      [latestRelease]: [await stage.temporary(3, latestRelease), released.createClient],
    };
    for (const [target] of Object.values(builds)) await target.connectTo('leader');
    const rows: RatioRow[] = [];
    for (const clients of isQuick ? crowds.slice(0, 1) : crowds)
      rows.push({ ...(await compareCrowd(stage, builds, clients, effort)), atLeast });
    return rows;
  } finally {
    await stage.endRow();
  }
}

async function compareCrowd(
  stage: Stage,
  builds: Readonly<Record<string, Build>>,
  count: number,
  { rounds, seconds, warmUpSeconds }: Effort,
): Promise<RatioRow> {
  const crowdOf = new Map<string, Acquire[]>();
  const rate = async (name: string): Promise<number> => {
    const crowd = crowdOf.get(name) ?? [];
    return count > loopingClientsMax ? onePassRate(crowd) : (await contendedRates(crowd, seconds)).handOffs;
  };
  for (const [name, [target, create]] of Object.entries(builds)) {
    crowdOf.set(
      name,
      Array.from({ length: count }, () => sdkLock(stage.client(target, create))),
    );
  }
  // The first crowd warms up the code. The others only need their connections and sessions.
  const handOffs = count === competitors ? handOffsPerWarmUpSecond * warmUpSeconds : 1;
  await warmUp(Object.keys(builds), handOffs / seconds, rate);
  const name = `Hand-offs of one lock among ${count} clients, over ${latestRelease}`;
  const figures = await alternate(name, Object.keys(builds), rounds, rate);
  const [dividend, divisor] = Object.keys(builds).map((side) => ({ name: side, figures: figures[side] }));
  return { name, unit: '/s', dividend, divisor };
}

/** The sides take turns as in the measurement. Otherwise the first would be idle for as long as the second warms up. */
async function warmUp(
  sides: readonly string[],
  rateSum: number,
  rate: (side: string) => Promise<number>,
): Promise<void> {
  const sums = sides.map(() => 0);
  for (let round = 0; round < warmUpRoundsMax && Math.min(...sums) < rateSum; round++)
    for (const [at, side] of sides.entries()) sums[at] += await rate(side);
}

async function onePassRate(crowd: readonly Acquire[]): Promise<number> {
  const started = performance.now();
  await Promise.all(crowd.map(async (acquire) => (await acquire('contended'))()));
  return (1_000 * crowd.length) / (performance.now() - started);
}
