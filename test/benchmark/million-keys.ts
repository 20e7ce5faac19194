import { KeyLoad, percentile } from './key-load.js';
import { alternate, median } from './rounds.js';
import { type Target, type TargetName, withTargets } from './target.js';

export interface MillionKeyFigures {
  readonly keys: number;
  readonly residentMegabytes: number;
  readonly anonymousMegabytes: number;
  readonly residentAfterRestartMegabytes: number;
  readonly anonymousAfterRestartMegabytes: number;
  readonly readyAfterRestartMs: number;
  /** Random puts and gets per second, with few keys and with all keys. */
  readonly putsFew: number;
  readonly putsAll: number;
  readonly getsFew: number;
  readonly getsAll: number;
  /**
   * The 99th percentile of the put latency in ms, for the median second and for the worst second (which has a
   * flush).
   */
  readonly putP99Ms: number;
  readonly putP99WorstSecondMs: number;
}

const fewKeys = 10_000;
const inFlight = 50;
const names = ['conclave', 'etcd'] as const;
/** Longer than two flush intervals, so that each side pays for its own flushes. */
const putBlockSeconds = 5;

type Each<T> = Record<TargetName, T>;
type Memory = ReturnType<Target['memory']>;
type Speed = Record<'puts' | 'gets' | 'putP99s', Each<number[]>>;

/**
 * Measures memory, restart and speed with many keys of 32 bytes and values of 256 bytes.
 *
 * @param peer the executable of a Conclave build that replaces etcd.
 */
export async function measureMillionKeys(
  keys: number,
  rounds: number,
  peer?: string,
): Promise<Each<MillionKeyFigures>> {
  // These stores are separate, because the faster side would enter the memory comparison with a longer history.
  const few = await withTargets((targets) => measureFilled(targets, fewKeys, rounds), peer);
  return withTargets(async (targets) => {
    const all = await measureFilled(targets, keys, rounds);
    return inTurn(async (name) => ({
      keys,
      residentMegabytes: all.memory[name].resident / 1e6,
      anonymousMegabytes: all.memory[name].anonymous / 1e6,
      ...(await measureRestart(targets[name])),
      putsFew: median(few.puts[name]),
      putsAll: median(all.puts[name]),
      getsFew: median(few.gets[name]),
      getsAll: median(all.gets[name]),
      putP99Ms: median(all.putP99s[name]),
      putP99WorstSecondMs: Math.max(...all.putP99s[name]),
    }));
  }, peer);
}

async function inTurn<T>(run: (name: TargetName) => T | Promise<T>): Promise<Each<T>> {
  return { conclave: await run('conclave'), etcd: await run('etcd') };
}

async function measureFilled(
  targets: Readonly<Each<Target>>,
  keys: number,
  rounds: number,
): Promise<Speed & { memory: Each<Memory> }> {
  const loads = await inTurn((name) => new KeyLoad(targets[name], 4));
  try {
    const memory = await inTurn(async (name) => {
      // A member loads its HTTP application on first use or after 30 seconds. Both sides must include it.
      await (await fetch(`${targets[name].url}/metrics`)).text();
      await loads[name].fill(0, keys, (done) => {
        if (done % 100_000 === 0) process.stderr.write(`  ${name}: ${done} keys\n`);
      });
      return targets[name].memory();
    });
    return { memory, ...(await measureSpeed(loads, keys, rounds)) };
  } finally {
    await inTurn((name) => loads[name].close());
  }
}

/** Returns a figure for each second. A round has two seconds of gets, or a block of puts. */
async function measureSpeed(loads: Each<KeyLoad>, keys: number, rounds: number): Promise<Speed> {
  const puts: Each<number[]> = { conclave: [], etcd: [] };
  const putP99s: Each<number[]> = { conclave: [], etcd: [] };
  await alternate(`random puts at ${keys} keys`, names, rounds, async (name) => {
    for (let second = 0; second < putBlockSeconds; second++) {
      const { latencies, perSecond } = await loads[name].run('put', keys, 1, inFlight);
      puts[name].push(perSecond);
      putP99s[name].push(percentile(latencies, 0.99));
    }
    return median(puts[name].slice(-putBlockSeconds));
  });
  const gets = await alternate(`random gets at ${keys} keys`, names, 2 * rounds, async (name) => {
    return (await loads[name].run('get', keys, 1, inFlight)).perSecond;
  });
  return { puts, gets, putP99s };
}

async function measureRestart(
  target: Target,
): Promise<Pick<MillionKeyFigures, keyof MillionKeyFigures & `${string}AfterRestart${string}`>> {
  await target.stop();
  const readyAfterRestartMs = await target.start();
  const { resident, anonymous } = target.memory();
  return {
    readyAfterRestartMs,
    residentAfterRestartMegabytes: resident / 1e6,
    anonymousAfterRestartMegabytes: anonymous / 1e6,
  };
}
