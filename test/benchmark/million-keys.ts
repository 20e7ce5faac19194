import { KeyLoad, percentile } from './key-load.js';
import { alternate, median } from './rounds.js';
import { type Target, type TargetName } from './target.js';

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

type Each<T> = Record<TargetName, T>;

/**
 * Measures memory, restart and speed with many keys of 32 bytes and values of 256 bytes. Rates are medians of
 * alternating rounds of one second, at least ten of them.
 */
export async function measureMillionKeys(
  targets: Readonly<Each<Target>>,
  keys: number,
  seconds: number,
): Promise<Each<MillionKeyFigures>> {
  const loads = await inTurn((name) => new KeyLoad(targets[name], 4));
  const fill = (from: number, to: number): Promise<Each<ReturnType<Target['memory']>>> =>
    inTurn(async (name) => {
      await loads[name].fill(from, to, (done) => {
        if (done % 100_000 === 0) process.stderr.write(`  ${targets[name].name}: ${done} keys\n`);
      });
      return targets[name].memory();
    });
  const rounds = Math.max(10, seconds * 2);
  await fill(0, fewKeys);
  const few = await measureSpeed(loads, fewKeys, rounds);
  const filled = await fill(fewKeys, keys);
  const all = await measureSpeed(loads, keys, rounds);
  return inTurn(async (name) => {
    await loads[name].close();
    return {
      keys,
      residentMegabytes: filled[name].resident / 1e6,
      anonymousMegabytes: filled[name].anonymous / 1e6,
      ...(await measureRestart(targets[name])),
      putsFew: median(few.puts[name]),
      putsAll: median(all.puts[name]),
      getsFew: median(few.gets[name]),
      getsAll: median(all.gets[name]),
      putP99Ms: median(all.putP99s[name]),
      putP99WorstSecondMs: Math.max(...all.putP99s[name]),
    };
  });
}

async function inTurn<T>(make: (name: TargetName) => T | Promise<T>): Promise<Each<T>> {
  return { conclave: await make('conclave'), etcd: await make('etcd') };
}

async function measureSpeed(
  loads: Each<KeyLoad>,
  keys: number,
  rounds: number,
): Promise<Record<'puts' | 'gets' | 'putP99s', Each<number[]>>> {
  const putP99s: Each<number[]> = { conclave: [], etcd: [] };
  const rates = (kind: 'put' | 'get'): Promise<Each<number[]>> =>
    alternate(`random ${kind}s at ${keys} keys`, names, rounds, async (name) => {
      const { latencies, perSecond } = await loads[name].run(kind, keys, 1, inFlight);
      if (kind === 'put') putP99s[name].push(percentile(latencies, 0.99));
      return perSecond;
    });
  return { puts: await rates('put'), gets: await rates('get'), putP99s };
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
