import { Buffer } from 'node:buffer';
import { mvccpb } from '@conclave/protocol';
import { describe, expect, it, vi } from 'vitest';
import { op } from '../../kv/operations.js';
import { FakeWorld } from '../../testing/fake-client.js';
import { outcomeOf } from '../../testing/outcome.js';
import { watchQueuedKeyAfterMs } from '../claims/claim.js';
import { shortQueueMax } from '../claims/queue-watch.js';

const watched = (world: FakeWorld) => world.store.watchers.map((stream) => stream.created?.key.toString());

/** Keys of other clients that are already in the queue. */
function fillQueue(world: FakeWorld, count: number): string[] {
  const keys = Array.from({ length: count }, (_, at) => `locks/m/other-${at}`);
  for (const key of keys) world.store.putKey(key, '');
  return keys;
}

async function waiter(world: FakeWorld, client = world.client()) {
  const outcome = outcomeOf(client.locks.mutex('m').acquire());
  await world.clock.settle();
  return outcome;
}

async function remove(world: FakeWorld, ...keys: string[]): Promise<bigint> {
  const deleting = keys.map((key) => op.delete(key));
  const txn = world.client().kv.txn();
  const { revision } = await txn.do(...deleting).commit();
  await world.clock.settle();
  return revision;
}

describe('mutex: hand-off in a short queue', () => {
  it('P13 passes with two writes and no read, and keeps one watch between acquisitions', async () => {
    const world = new FakeWorld();
    const clients = [world.client(), world.client(), world.client()];
    const waiting = [];
    for (const client of clients) waiting.push(await waiter(world, client));
    const [txn, watch] = [vi.spyOn(world.store, 'txn'), vi.spyOn(world.store, 'watch')];
    for (let turn = 0; turn < 90; turn++) {
      expect(waiting.map(({ settled }) => settled)).toEqual(clients.map((_, at) => at === turn % 3));
      await waiting[turn % 3]?.value?.release();
      waiting[turn % 3] = await waiter(world, clients[turn % 3]);
    }
    expect(txn).toHaveBeenCalledTimes(2 * 90);
    // The first holder had not waited before.
    expect(watch).toHaveBeenCalledOnce();
  });

  it('owns at the revision of the last deletion ahead', async () => {
    const world = new FakeWorld();
    const [holder = '', next = ''] = fillQueue(world, 2);
    const waiting = await waiter(world);
    await remove(world, holder);
    expect(waiting.settled).toBe(false);
    const revision = await remove(world, next);
    expect(waiting.value?.acquiredAt).toBe(revision);
  });

  it('does not own when its key is deleted in the same revision as its predecessor', async () => {
    const world = new FakeWorld();
    fillQueue(world, 1);
    const waiting = await waiter(world);
    const revision = await remove(world, ...world.store.keys());
    expect(waiting.settled).toBe(false);
    await world.clock.advance(1_000);
    expect(waiting.value?.token).toBeGreaterThan(revision);
  });

  it('ignores the earlier deletion of a key whose name has returned', async () => {
    const world = new FakeWorld();
    const client = world.client();
    const [holder = ''] = fillQueue(world, 1);
    const first = await waiter(world, client);
    const deletedAt = await remove(world, holder);
    await first.value?.release();
    world.store.putKey(holder, '');
    const second = await waiter(world, client);
    expect(second.settled).toBe(false);
    await remove(world, holder);
    expect(second.value?.acquiredAt).toBeGreaterThan(deletedAt);
  });

  it('uses a deletion that arrives before the response to its own write', async () => {
    const world = new FakeWorld();
    const client = world.client();
    const [holder = ''] = fillQueue(world, 1);
    const first = await waiter(world, client);
    await remove(world, holder);
    await first.value?.release();
    world.store.putKey(holder, '');
    const respond = world.store.holdAnswer('txn');
    const second = await waiter(world, client);
    const revision = world.store.deleteKey(holder);
    await world.clock.settle();
    respond();
    await world.clock.settle();
    expect(second.value?.acquiredAt).toBe(revision);
  });

  it('reads its position when a later waiter of its client has dropped the deletions that it needs', async () => {
    const world = new FakeWorld();
    const client = world.client();
    const [holder = ''] = fillQueue(world, 1);
    const first = await waiter(world, client);
    await remove(world, holder);
    await first.value?.release();
    world.store.putKey(holder, '');
    const respond = world.store.holdAnswer('txn');
    const earlier = await waiter(world, client);
    await remove(world, holder);
    const later = outcomeOf(client.locks.mutex('m', { ttl: '30s' }).acquire());
    await world.clock.settle();
    respond();
    await world.clock.settle();
    expect([earlier.value?.isHeld(), later.settled]).toEqual([true, false]);
  });

  it('reads its position after more deletions than the watch keeps', async () => {
    const world = new FakeWorld();
    const [holder = '', next = ''] = fillQueue(world, 2);
    const waiting = await waiter(world);
    const behind = Array.from({ length: 100 }, (_, at) => `locks/m/z-${at}`);
    for (const key of behind) world.store.putKey(key, '');
    // The deletion of its own key is among those that the watch drops.
    const revision = await remove(world, world.store.keys()[0] ?? '', ...behind, holder, next);
    expect(waiting.settled).toBe(false);
    await world.clock.advance(1_000);
    expect(waiting.value?.token).toBeGreaterThan(revision);
  });

  it('does not confuse binary names that decode to the same string', async () => {
    const world = new FakeWorld();
    const [holder, next] = [0xfe, 0xff].map((byte) => Buffer.from([...Buffer.from('locks/m/'), byte]));
    const { kv } = world.client();
    await kv.put(holder, '');
    await kv.put(next, '');
    const waiting = await waiter(world);
    await kv.delete(next);
    await world.clock.settle();
    expect(waiting.settled).toBe(false);
    await kv.delete(holder);
    await world.clock.settle();
    expect(waiting.value?.isHeld()).toBe(true);
  });

  it('trusts no deletion from another cluster', async () => {
    const world = new FakeWorld();
    const [holder = ''] = fillQueue(world, 1);
    const waiting = await waiter(world);
    const kv = mvccpb.KeyValue.create({ key: Buffer.from(holder), mod_revision: world.store.revision + 1n });
    world.store.watchers[0]?.inject({
      header: { ...world.store.header(), cluster_id: 99n },
      events: [{ type: mvccpb.Event_EventType.DELETE, kv, prev_kv: undefined }],
    });
    await world.clock.settle();
    expect(waiting.settled).toBe(false);
  });

  it('reads its position after a lost stream, and then watches its predecessor', async () => {
    const world = new FakeWorld();
    const [holder = ''] = fillQueue(world, 1);
    const waiting = await waiter(world);
    world.store.cutStreams();
    await world.clock.settle();
    expect(watched(world)).toEqual([holder]);
    await remove(world, holder);
    expect(waiting.value?.isHeld()).toBe(true);
  });
});

describe('mutex: the watch on the queue', () => {
  async function formerWaiter(world: FakeWorld, client = world.client()): Promise<void> {
    const keys = fillQueue(world, 1);
    const waiting = await waiter(world, client);
    await remove(world, ...keys);
    await waiting.value?.release();
    expect(watched(world)).toEqual(['locks/m/']);
  }

  it('closes after an idle second', async () => {
    const world = new FakeWorld();
    await formerWaiter(world);
    await world.clock.advance(1_000);
    expect(watched(world)).toEqual([]);
  });

  it('closes after a few hand-offs between other clients', async () => {
    const world = new FakeWorld();
    await formerWaiter(world);
    for (const key of fillQueue(world, 4)) await remove(world, key);
    expect(watched(world)).toEqual([]);
  });

  it('closes with the client', async () => {
    const world = new FakeWorld();
    const client = world.client();
    await formerWaiter(world, client);
    await client.close();
    expect(watched(world)).toEqual([]);
  });

  it('P13 gives way to a watch on the predecessor and the own key in a long queue', async () => {
    const world = new FakeWorld();
    const client = world.client();
    await formerWaiter(world, client);
    const keys = fillQueue(world, shortQueueMax + 1);
    const waiting = await waiter(world, client);
    await world.clock.advance(watchQueuedKeyAfterMs - 1);
    expect(watched(world)).toEqual([keys.at(-1)]);
    await world.clock.advance(1);
    expect(watched(world)).toEqual([keys.at(-1), world.store.keys()[0]]);
    const txn = vi.spyOn(world.store, 'txn');
    for (const key of keys) world.store.deleteKey(key);
    await world.clock.settle();
    expect(waiting.value?.isHeld()).toBe(true);
    const serializable = { request: { value: { serializable: true } } };
    expect(txn.mock.calls.map(([{ success }]) => success)).toMatchObject([[serializable, serializable]]);
  });

  it('is not used by elections, semaphores and multi-locks', async () => {
    const world = new FakeWorld();
    for (const { locks, elections } of [world.client(), world.client()]) {
      void outcomeOf(elections.election('e').campaign({ value: 'v' }));
      void outcomeOf(locks.semaphore('s', { limit: 1 }).acquire());
      void outcomeOf(locks.mutex(['a', 'b']).acquire());
      await world.clock.settle();
    }
    expect(world.store.watchers.length).toBeGreaterThanOrEqual(3);
    expect(world.store.watchers.filter(({ created }) => created?.range_end.length !== 0)).toEqual([]);
  });
});
