import { NEVER } from 'rxjs';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { RestartTurns, type TurnContext } from './restart-turns.js';

type Acquire = TurnContext['mutex']['acquire'];

const aborted = (signal: AbortSignal | undefined): Promise<never> =>
  new Promise((_, reject) => signal?.addEventListener('abort', () => reject(new Error('aborted'))));
const unreachable: Acquire = (options) => aborted(options?.signal);
const denied: Acquire = () => Promise.reject(new Error('permission denied'));

function turnsOf(acquire: Acquire, random: number): RestartTurns {
  return new RestartTurns({
    mutex: { acquire },
    trafficMutex: { hold$: () => NEVER, queue$: () => NEVER },
    staggerMs: 1_000,
    isLimitPausable: true,
    random: () => random,
    now: () => Date.now(),
    wait: (ms, signal) => Promise.race([aborted(signal), new Promise<void>((done) => setTimeout(done, ms))]),
  });
}

async function timeOfTurn(turns: RestartTurns): Promise<number> {
  const time = turns.take(new AbortController().signal).then(() => Date.now());
  await vi.advanceTimersByTimeAsync(1_000);
  return time;
}

beforeEach(() => void vi.useFakeTimers({ now: 0 }));
afterEach(() => void vi.useRealTimers());

it.for([
  ['the store is unreachable', 0, 500, unreachable],
  ['the store is unreachable', 0.5, 750, unreachable],
  ['the lock is denied', 0.25, 250, denied],
] as const)('restarts at a random time when %s (%d)', async ([, random, expected, acquire]) => {
  expect(await timeOfTurn(turnsOf(acquire, random))).toBe(expected);
});

it('counts the wait for a superseded release', async () => {
  const turns = turnsOf(unreachable, 0.5);
  const superseded = new AbortController();
  const first = turns.take(superseded.signal);
  await vi.advanceTimersByTimeAsync(400);
  superseded.abort();
  await expect(first).rejects.toThrow();
  expect(await timeOfTurn(turns)).toBe(750);
});
