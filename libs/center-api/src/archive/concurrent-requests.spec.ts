import { describe, expect, it } from 'vitest';
import { inFlightMax, mapConcurrently } from './concurrent-requests.js';

function start(count: number) {
  const started: { resolve(value: string): void; reject(error: Error): void }[] = [];
  const items = Array.from({ length: count }, (_, at) => at);
  const result = mapConcurrently(
    items,
    (at) => new Promise<string>((resolve, reject) => (started[at] = { resolve, reject })),
  );
  return { started, result };
}

describe('mapConcurrently', () => {
  it('limits the work in flight, and keeps the order of the items', async () => {
    const { started, result } = start(inFlightMax + 1);
    expect(started).toHaveLength(inFlightMax);
    started[1]!.resolve('1');
    await expect.poll(() => started.length).toBe(inFlightMax + 1);
    for (const [at, work] of [...started.entries()].reverse()) work.resolve(String(at));
    expect(await result).toEqual(started.map((_, at) => String(at)));
  });

  it('starts nothing after a failure, and rejects when the running work has ended', async () => {
    const { started, result } = start(2 * inFlightMax);
    let hasEnded = false;
    const failure = result.catch((error: unknown) => error).finally(() => (hasEnded = true));
    started[0]!.reject(new Error('first'));
    await new Promise((turn) => setTimeout(turn));
    expect(hasEnded).toBe(false);
    for (const work of started.slice(1)) work.resolve('');
    expect(await failure).toEqual(new Error('first'));
    expect(started).toHaveLength(inFlightMax);
  });
});
