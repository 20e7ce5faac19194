import { describe, expect, it, vi } from 'vitest';
import { LockTimeoutError, MaybeAppliedError } from '../../base/errors.js';
import { FakeWorld } from '../../testing/fake-client.js';
import { outcomeOf } from '../../testing/outcome.js';
import { type AcquireOptions } from '../claims/acquisition.js';

describe('mutex: acquire and release', () => {
  const lockPut = (request: unknown): boolean =>
    JSON.stringify(request, (_, v: unknown) => (typeof v === 'bigint' ? String(v) : v)).includes(
      'request_put',
    );

  it('P11 finds its own key when the answer to the acquiring transaction was lost', async () => {
    const world = new FakeWorld();
    world.store.dropAnswers('txn', 1, lockPut);
    const acquiring = outcomeOf(world.client().locks.mutex('m').acquire());
    await world.clock.advance(1_000);
    expect(acquiring.value?.isHeld()).toBe(true);
    expect(world.store.keys()).toEqual([acquiring.value?.key]);
    expect(acquiring.value?.token).toBe(2n);
    await acquiring.value?.release();
    expect(world.store.keys()).toEqual([]);
    expect(await world.client().locks.mutex('m').tryAcquire()).not.toBeNull();
  });

  it('P11 deletes the key, and ends the session, when it gives up on an unknown outcome', async () => {
    const world = new FakeWorld();
    const client = world.client();
    world.store.dropAnswers('txn', 1_000, lockPut);
    const acquiring = outcomeOf(client.locks.mutex('m').acquire({ wait: '2s' }));
    await world.clock.advance(7_000);
    expect(acquiring.error).toBeInstanceOf(LockTimeoutError);
    expect(world.store.keys()).toEqual([]);
    // A late put could bring the key back as long as its lease lives. Without the lease it cannot.
    expect(world.store.liveLeases).toEqual([]);
  });

  it('P11 a plain put with a lost answer is reported and not repeated', async () => {
    const world = new FakeWorld();
    world.store.dropAnswers('put');
    await expect(world.client().kv.put('k', 'v')).rejects.toBeInstanceOf(MaybeAppliedError);
    expect(world.store.calls.filter((method) => method === 'put')).toHaveLength(1);
  });

  it('P12 deletes only its own key: another owner of the same name is left alone', async () => {
    const world = new FakeWorld();
    const handle = await world.client().locks.mutex('m').acquire();
    const { key } = handle;
    world.store.partition();
    world.store.deleteKey(key);
    world.store.putKey(key, 'another life of the key');
    world.store.heal();
    await handle.release();
    await world.clock.settle();
    expect(world.store.keys()).toEqual([key]);
  });

  it('P12 repeats a release that failed or whose answer was lost, and never rejects', async () => {
    const world = new FakeWorld();
    const handle = await world.client().locks.mutex('m').acquire();
    world.store.refuse('txn', 2);
    world.store.dropAnswers('txn', 1);
    const release = outcomeOf(handle.release());
    await world.clock.advance(2_000);
    expect(release).toMatchObject({ settled: true });
    expect(release.error).toBeUndefined();
    expect(world.store.keys()).toEqual([]);
  });

  it('P12 a second release ends with the first one, not before the key is deleted', async () => {
    const world = new FakeWorld();
    const handle = await world.client().locks.mutex('m').acquire();
    const arrive = world.store.delayRequest('txn');
    const releases = [outcomeOf(handle.release()), outcomeOf(handle.release())];
    await world.clock.settle();
    expect(releases.map((release) => release.settled)).toEqual([false, false]);
    arrive();
    await world.clock.settle();
    expect(releases.map((release) => release.settled)).toEqual([true, true]);
    expect(world.store.keys()).toEqual([]);
  });

  it("P12 never hides the error of the caller's function behind a failing release", async () => {
    const world = new FakeWorld();
    const result = outcomeOf(
      world
        .client()
        .locks.mutex('m', { ttl: '3s' })
        .run(() => {
          world.store.partition();
          return Promise.reject(new Error('of the caller'));
        }),
    );
    await world.clock.advance(10_000);
    expect(result.error?.message).toBe('of the caller');
  });

  it('P13 a waiter does not own when only its predecessor has left', async () => {
    const world = new FakeWorld();
    const first = await world.client().locks.mutex('m').acquire();
    const second = outcomeOf(world.client().locks.mutex('m').acquire());
    await world.clock.advance(50);
    const third = outcomeOf(world.client().locks.mutex('m').acquire());
    await world.clock.advance(50);
    const [, secondKey] = world.store.keys();
    // The second waiter leaves and the first owner still holds, so the deletion of the predecessor does not
    // mean ownership.
    world.store.deleteKey(secondKey ?? '');
    await world.clock.settle();
    expect(third.settled).toBe(false);
    expect(second.settled).toBe(false);
    await first.release();
    await world.clock.settle();
    expect(third.value?.isHeld()).toBe(true);
  });

  it('keeps its place when a lagging member does not have its key yet', async () => {
    const world = new FakeWorld();
    const first = await world.client().locks.mutex('m').acquire();
    const current = world.store.txn.bind(world.store);
    vi.spyOn(world.store, 'txn').mockImplementation(async (request, options) => {
      const ranges = request.success.flatMap(({ request: op }) =>
        op?.$case === 'request_range' ? [op.value] : [],
      );
      if (!ranges.some((range) => range.serializable)) return current(request, options);
      for (const range of ranges) range.revision = first.token;
      const response = await current(request, options);
      return { ...response, header: { ...response.header!, revision: first.token } };
    });
    const second = outcomeOf(world.client().locks.mutex('m').acquire());
    await world.clock.settle();
    const token = world.store.revision;
    // A lost stream makes the waiter read its position.
    world.store.cutStreams();
    await first.release();
    await world.clock.settle();
    expect(second.value?.token).toBe(token);
  });

  it('does not own when its key was deleted before it began to watch it', async () => {
    const world = new FakeWorld();
    const first = await world.client().locks.mutex('m').acquire();
    const second = outcomeOf(world.client().locks.mutex('m').acquire());
    await world.clock.settle();
    const deletedAt = world.store.deleteKey(world.store.keys()[1] ?? '');
    await first.release();
    await world.clock.settle();
    expect(second.settled).toBe(false);
    await world.clock.advance(1_000);
    expect(second.value?.token).toBeGreaterThan(deletedAt);
  });

  it('P13 goes on waiting over a compaction and a lost stream', async () => {
    const world = new FakeWorld();
    const first = await world.client().locks.mutex('m').acquire();
    const second = outcomeOf(world.client().locks.mutex('m').acquire());
    await world.clock.settle();
    world.store.partition();
    for (let i = 0; i < 5; i += 1) world.store.putKey('other', String(i));
    world.store.compactTo(world.store.revision);
    world.store.heal();
    await world.clock.advance(1_000);
    expect(second.settled).toBe(false);
    await first.release();
    await world.clock.settle();
    expect(second.value?.isHeld()).toBe(true);
  });

  it('P14 queues acquirers of one process before they share the key that the lease names', async () => {
    const world = new FakeWorld();
    const client = world.client();
    const first = await client.locks.mutex('m').acquire();
    const second = outcomeOf(client.locks.mutex('m').acquire());
    const third = outcomeOf(client.locks.mutex('m').acquire());
    await world.clock.settle();
    expect(second.settled).toBe(false);
    expect(world.store.keys()).toEqual([first.key]);
    expect(await client.locks.mutex('m').tryAcquire()).toBeNull();
    await first.release();
    await world.clock.settle();
    expect(second.value?.isHeld()).toBe(true);
    expect(third.settled).toBe(false);
    expect(second.value?.token).toBeGreaterThan(first.token);
    await second.value?.release();
    await world.clock.settle();
    expect(third.value?.isHeld()).toBe(true);
  });

  it('P14 queues the callers of all clients that use one session', async () => {
    const world = new FakeWorld();
    const session = await world.client().locks.session();
    const [one, other] = [world.client(), world.client()].map(({ locks }) => locks.mutex('m', { session }));
    const first = await one!.acquire();
    const second = outcomeOf(other!.acquire());
    await world.clock.settle();
    expect([second.settled, await other!.tryAcquire()]).toEqual([false, null]);
    await expect(first.runWithin(() => other!.acquire())).rejects.toMatchObject({ code: 'deadlock' });
    await first.release();
    await world.clock.settle();
    expect(second.value?.token).toBeGreaterThan(first.token);
  });

  it('grants a free lock without a wait after the store has revoked the idle session', async () => {
    const world = new FakeWorld();
    const mutex = world.client().locks.mutex('m');
    const leaseId = await mutex.run((handle) => Promise.resolve(handle.leaseId));
    await world.clock.settle();
    world.store.expireLease(leaseId);
    expect((await mutex.tryAcquire())?.isHeld()).toBe(true);
  });

  it('keeps the place of a waiter when the read for onQueued fails', async () => {
    const world = new FakeWorld();
    const holder = await world.client().locks.mutex('m').acquire();
    const acquire = (options: AcquireOptions) => outcomeOf(world.client().locks.mutex('m').acquire(options));
    world.store.refuse('range');
    const early = acquire({ onQueued: () => undefined });
    await world.clock.settle();
    const late = acquire({});
    await world.clock.advance(1_000);
    await holder.release();
    await world.clock.settle();
    expect([early.settled, late.settled]).toEqual([true, false]);
  });

  it('P15 an abort while waiting rejects with an AbortError and takes the key away', async () => {
    const world = new FakeWorld();
    const first = await world.client().locks.mutex('m').acquire();
    const stop = new AbortController();
    const second = outcomeOf(world.client().locks.mutex('m').acquire({ signal: stop.signal }));
    await world.clock.settle();
    expect(world.store.keys()).toHaveLength(2);
    stop.abort();
    await world.clock.settle();
    expect(second.error).toMatchObject({ name: 'AbortError', code: 'cancelled' });
    expect(world.store.keys()).toEqual([first.key]);
  });

  it('P15 an abort while the grant is in flight leaves no key behind', async () => {
    const world = new FakeWorld();
    const answer = world.store.holdAnswer('txn', lockPut);
    const stop = new AbortController();
    const client = world.client();
    const acquiring = outcomeOf(client.locks.mutex('m').acquire({ signal: stop.signal }));
    await world.clock.settle();
    expect(world.store.keys()).toHaveLength(1);
    stop.abort();
    await world.clock.advance(2_000);
    expect(acquiring.error).toMatchObject({ name: 'AbortError' });
    answer();
    await world.clock.settle();
    expect(world.store.keys()).toEqual([]);
    expect(await client.locks.mutex('m').tryAcquire()).not.toBeNull();
  });

  it('P15 an abort while the request is on its way deletes the key after it arrived, not before', async () => {
    const world = new FakeWorld();
    const arrive = world.store.delayRequest('txn', lockPut);
    const stop = new AbortController();
    const client = world.client();
    const acquiring = outcomeOf(client.locks.mutex('m').acquire({ signal: stop.signal }));
    await world.clock.settle();
    stop.abort();
    await world.clock.advance(2_000);
    expect(acquiring.error).toMatchObject({ name: 'AbortError' });
    // The place in the local queue is still taken, but the lock is not busy.
    const attempt = outcomeOf(client.locks.mutex('m').tryAcquire());
    await world.clock.advance(6_000);
    expect(attempt.error).toMatchObject({ code: 'unavailable' });
    arrive();
    await world.clock.settle();
    expect(world.store.keys()).toEqual([]);
    expect(await client.locks.mutex('m').tryAcquire()).not.toBeNull();
  });

  it('P15 an abort at any moment around the grant leaves a held lock or nothing', async () => {
    for (let turns = 0; turns < 24; turns += 1) {
      const world = new FakeWorld();
      const answer = world.store.holdAnswer('txn', lockPut);
      const stop = new AbortController();
      const acquiring = outcomeOf(world.client().locks.mutex('m').acquire({ signal: stop.signal }));
      await world.clock.settle();
      answer();
      for (let turn = 0; turn < turns; turn += 1) await Promise.resolve();
      stop.abort();
      await world.clock.advance(2_000);
      expect(acquiring.settled).toBe(true);
      expect(world.store.keys()).toEqual(acquiring.value === undefined ? [] : [acquiring.value.key]);
    }
  });

  it('P15 closing at any moment around the grant leaves nothing', async () => {
    for (let turns = 0; turns < 24; turns += 1) {
      const world = new FakeWorld();
      const answer = world.store.holdAnswer('txn', lockPut);
      const client = world.client();
      const acquiring = outcomeOf(client.locks.mutex('m').acquire());
      await world.clock.settle();
      answer();
      for (let turn = 0; turn < turns; turn += 1) await Promise.resolve();
      const closed = client.close();
      await world.clock.advance(6_000);
      await closed;
      expect(acquiring.value?.isHeld() ?? false).toBe(false);
      expect(world.store.keys()).toEqual([]);
      expect(world.store.liveLeases).toEqual([]);
    }
  });

  it('P15 closing the client ends waiting and held locks, and leaves nothing behind', async () => {
    const world = new FakeWorld();
    const client = world.client();
    const held = await client.locks.mutex('a').acquire();
    const blocked = await world.client().locks.mutex('b').acquire();
    const waiting = outcomeOf(client.locks.mutex('b').acquire());
    const local = outcomeOf(client.locks.mutex('a').acquire());
    await world.clock.settle();
    await client.close();
    expect(waiting.error).toMatchObject({ code: 'closed' });
    expect(local.error).toMatchObject({ code: 'closed' });
    expect(held.signal.reason).toMatchObject({ lossReason: 'closed' });
    expect(world.store.keys()).toEqual([blocked.key]);
    await expect(client.locks.mutex('c').acquire()).rejects.toMatchObject({ code: 'closed' });
  });

  it('P15 an already aborted signal asks the store nothing', async () => {
    const world = new FakeWorld();
    await expect(
      world.client().locks.mutex('m').acquire({ signal: AbortSignal.abort() }),
    ).rejects.toMatchObject({
      name: 'AbortError',
    });
    expect(world.store.calls).toEqual([]);
  });

  it('reports a function that does not stop after the loss', async () => {
    const world = new FakeWorld();
    const result = outcomeOf(
      world
        .client()
        .locks.mutex('m', { ttl: '3s' })
        .run(() => new Promise<void>(() => undefined), { abortGrace: '1s' }),
    );
    await world.clock.settle();
    world.store.partition();
    await world.clock.advance(2_500);
    expect(result.settled).toBe(false);
    await world.clock.advance(1_000);
    expect(result.error).toMatchObject({ code: 'lock-lost', stillRunning: true });
  });
});
