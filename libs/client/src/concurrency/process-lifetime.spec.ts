import { describe, expect, it } from 'vitest';
import { pause } from '../base/cancellation.js';
import { type Clock } from '../base/runtime.js';
import { type ConclaveClient } from '../client.js';
import { FakeWorld } from '../testing/fake-client.js';
import { outcomeOf } from '../testing/outcome.js';

/** A client whose holds and referenced timers are counted, as Node.js counts them before it exits. */
function inProcess() {
  const world = new FakeWorld();
  const references = new Set<object>();
  const reference = (): (() => void) => {
    const token = {};
    references.add(token);
    return () => references.delete(token);
  };
  const clock: Clock = {
    monotonic: () => world.clock.monotonic(),
    wall: () => world.clock.wall(),
    setTimer: (delayMs, callback, keepProcess) => {
      const release = keepProcess === true ? reference() : undefined;
      const timer = world.clock.setTimer(delayMs, () => (release?.(), callback()));
      return { cancel: () => (release?.(), timer.cancel()) };
    },
  };
  world.hold = reference;
  const client = world.client('', clock);
  world.hold = undefined;
  return { world, client, isRunning: () => references.size > 0 };
}

const never = new Promise<never>(() => undefined);

describe('a hold that is kept for running work', () => {
  it.each([
    ['kv.put', 'put', (client: ConclaveClient) => client.kv.put('k', 'v')],
    ['topics.publish', 'txn', (client: ConclaveClient) => client.topics.publish('t', 'v')],
  ] as const)(
    'keeps the process running after close() only while %s is pending',
    async (_, request, call) => {
      const { world, client, isRunning } = inProcess();
      outcomeOf(client.locks.mutex('a').run(() => never));
      await world.clock.settle();
      void client.close();
      // The first call is pending when `close()` resolves, and the second begins later.
      for (const startMs of [3_900, 60_000]) {
        await world.clock.advance(startMs);
        const apply = world.store.delayRequest(request);
        const outcome = outcomeOf<unknown>(call(client));
        await world.clock.advance(200);
        expect([outcome.settled, isRunning()]).toEqual([false, true]);
        apply();
        await world.clock.settle();
        expect([outcome.settled, outcome.error, isRunning()]).toEqual([true, undefined, false]);
      }
    },
  );

  it('lets the process exit after resign(), unless its session has another claim', async () => {
    const { world, client, isRunning } = inProcess();
    const leadership = await client.elections.election('e').campaign();
    leadership.waitUntil(pause(world.clock, 60_000));
    void leadership.resign();
    await world.clock.advance(30_000);
    expect([world.store.keys(), isRunning()]).toEqual([[leadership.key], false]);
    const lock = await client.locks.mutex('a').acquire();
    expect([lock.leaseId, isRunning()]).toEqual([leadership.leaseId, true]);
    await lock.release();
    expect(isRunning()).toBe(false);
    await client.locks.mutex('a').acquire();
    await world.clock.advance(30_000);
    expect([world.store.keys(), isRunning()]).toEqual([[lock.key], true]);
  });

  it('lets the process exit after the resignation of a resumed leadership', async () => {
    const { world, client, isRunning } = inProcess();
    const former = world.client();
    const session = await former.locks.session();
    const record = (await former.elections.election('e', { session }).campaign()).record();
    const leadership = await client.elections.election('e').resume(record);
    expect(isRunning()).toBe(true);
    leadership.waitUntil(never);
    void leadership.resign();
    await world.clock.advance(5_000);
    expect([world.store.keys(), isRunning()]).toEqual([[leadership.key], false]);
  });
});
