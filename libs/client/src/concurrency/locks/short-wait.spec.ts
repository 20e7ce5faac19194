import { describe, expect, it } from 'vitest';
import { FakeWorld } from '../../testing/fake-client.js';
import { outcomeOf } from '../../testing/outcome.js';

describe('a wait that is shorter than a request', () => {
  it.each(['leaseGrant', 'txn'] as const)('gets a free lock although the %s is slow', async (method) => {
    const world = new FakeWorld();
    const respond = world.store.holdAnswer(method);
    const lock = outcomeOf(world.client().locks.mutex('m').acquire({ wait: 100 }));
    await world.clock.advance(3_000);
    respond();
    await world.clock.settle();
    expect(lock.value?.isHeld()).toBe(true);
  });

  it('gets a lock that its own client is still releasing', async () => {
    const world = new FakeWorld();
    const mutex = world.client().locks.mutex('m');
    const first = await mutex.acquire();
    const respond = world.store.holdAnswer('txn');
    void first.release();
    const [next, behind] = [1, 2].map(() => outcomeOf(mutex.acquire({ wait: 100 })));
    await world.clock.advance(100);
    expect([next?.settled, behind?.error]).toMatchObject([false, { code: 'lock-timeout' }]);
    respond();
    await world.clock.settle();
    expect(next?.value?.isHeld()).toBe(true);
  });

  it('ends as soon as the response shows a busy lock', async () => {
    const world = new FakeWorld();
    const { key } = await world.client().locks.mutex('m').acquire();
    const respond = world.store.holdAnswer('txn');
    const lock = outcomeOf(world.client().locks.mutex('m').acquire({ wait: 100 }));
    await world.clock.advance(300);
    respond();
    await world.clock.settle();
    expect(String(lock.error)).toContain('did not become free in 100 ms');
    expect(world.store.keys()).toEqual([key]);
  });

  it('is extended by at most the request timeout, and then does not call the lock busy', async () => {
    const world = new FakeWorld();
    world.store.holdAnswer('leaseGrant');
    const lock = outcomeOf(world.client().locks.mutex('m').acquire({ wait: 100 }));
    await world.clock.advance(5_099);
    expect(lock.settled).toBe(false);
    await world.clock.advance(1);
    expect(lock.error).toMatchObject({ code: 'lock-timeout' });
    expect(String(lock.error)).toContain('could not be requested');
  });

  it('is cancelled at once by its signal', async () => {
    const world = new FakeWorld();
    world.store.holdAnswer('leaseGrant');
    const stop = new AbortController();
    const lock = outcomeOf(world.client().locks.mutex('m').acquire({ wait: 100, signal: stop.signal }));
    await world.clock.advance(200);
    stop.abort();
    await world.clock.settle();
    expect(lock.error).toMatchObject({ code: 'cancelled' });
  });
});
