import { type Figures, type Load } from './task.js';
import { type KvLibrary } from './kv-library.js';

const value = 'v'.repeat(256);
const keyCount = 1_000;

/** Measures requests per second with a constant number of running requests. */
export async function requestLoad(library: KvLibrary, kind: 'put' | 'get', load: Load): Promise<Figures> {
  let next = 0;
  const key = (): string => `benchmark/sdk/${next++ % keyCount}`;
  const once = kind === 'put' ? () => library.put(key(), value) : () => library.get(key());
  if (kind === 'get') await filled(library);
  return warmRate(once, load);
}

/** Measures cycles of acquire and release per second. Each concurrent cycle has its own lock. */
export function lockLoad(library: KvLibrary, load: Load): Promise<Figures> {
  const once = (lane: number): Promise<unknown> => library.lockCycle(`benchmark-${lane}`);
  return warmRate(once, load);
}

/** V8 compiles a function after a number of calls. So a warm-up by time alone leaves the slower library colder. */
async function warmRate(once: (lane: number) => Promise<unknown>, load: Load): Promise<Figures> {
  for (let calls = 0; calls < load.warmUpCalls;) calls += await perSecond(once, load.inFlight, 1);
  return { perSecond: await perSecond(once, load.inFlight, load.seconds) };
}

async function filled(library: KvLibrary): Promise<void> {
  for (let index = 0; index < keyCount; index++) await library.put(`benchmark/sdk/${index}`, value);
}

export async function perSecond(
  once: (lane: number) => Promise<unknown>,
  inFlight: number,
  seconds: number,
): Promise<number> {
  const started = performance.now();
  const end = started + seconds * 1000;
  let done = 0;
  const run = async (lane: number): Promise<void> => {
    while (performance.now() < end) {
      await once(lane);
      done++;
    }
  };
  await Promise.all(Array.from({ length: inFlight }, (_, lane) => run(lane)));
  return (done / (performance.now() - started)) * 1000;
}
