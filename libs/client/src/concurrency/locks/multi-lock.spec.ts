import { describe, expect, it, vi } from 'vitest';
import { FencedOffError, MaybeAppliedError } from '../../base/errors.js';
import { op } from '../../kv/operations.js';
import { FakeWorld } from '../../testing/fake-client.js';
import { outcomeOf } from '../../testing/outcome.js';
import { currentLock } from './mutex.js';

describe('a lock on several names', () => {
  it('has one token for its sorted, distinct names', async () => {
    const world = new FakeWorld();
    const { locks, kv } = world.client();
    await locks.mutex(['b,c', 'a', 'b,c']).run(async (held) => {
      expect([held.names, held.headers()['x-conclave-lock']]).toEqual([['a', 'b,c'], 'a,b%2Cc']);
      for (const name of held.names) expect(currentLock(name)).toBe(held);
      const { entries } = await kv.range('locks/', { prefix: true });
      expect(entries.map(({ createRevision }) => createRevision)).toEqual([held.token, held.token]);
    });
    expect(world.store.keys()).toEqual([]);
  });

  it.each(['one client', 'several clients'])('is served in order with single locks of %s', async (layout) => {
    const world = new FakeWorld();
    const client = world.client();
    const claims = [];
    for (const names of ['a', ['b', 'a'], 'b', ['a', 'b'], ['b', 'a']]) {
      claims.push(
        outcomeOf((layout === 'one client' ? client : world.client()).locks.mutex(names).acquire()),
      );
      await world.clock.settle();
    }
    let listed: unknown[] = [];
    client.locks
      .mutex(['a', 'b'])
      .queue$()
      .subscribe((queue) => (listed = queue.filter(({ isHolder }) => isHolder)));
    for (const claim of claims) {
      await world.clock.settle();
      expect(claims.filter(({ value }) => value?.isHeld() === true)).toHaveLength(1);
      expect(listed).toMatchObject([{ token: claim.value?.token }]);
      await claim.value?.release();
    }
    expect(world.store.keys()).toEqual([]);
  });

  it('leaves no key when one name is taken', async () => {
    const world = new FakeWorld();
    const { locks } = world.client();
    const held = await locks.mutex('b').acquire();
    expect(await locks.mutex(['a', 'b']).tryAcquire()).toBeNull();
    const waiter = outcomeOf(locks.mutex(['a', 'b']).acquire({ wait: '1s' }));
    await world.clock.advance(1_000);
    expect(waiter.error?.message).toBe("lock 'a' + 'b' did not become free in 1000 ms");
    expect(world.store.keys()).toEqual([held.key]);
  });

  it.each([
    [['a', 'b'], 'b'],
    ['b', ['a', 'b']],
    [
      ['b', 'c'],
      ['a', 'b'],
    ],
  ])('detects re-entry from %j into %j', async (outer, inner) => {
    const { locks } = new FakeWorld().client();
    await locks
      .mutex(outer)
      .run(() => expect(locks.mutex(inner).acquire()).rejects.toThrow("lock 'b' is already held"));
  });

  it.each([0, 1])('is lost with key %i, and deletes the other', async (at) => {
    const world = new FakeWorld();
    const mutex = world.client().locks.mutex(['a', 'b']);
    const held = await mutex.acquire();
    world.store.deleteKey(world.store.keys()[at]!);
    await world.clock.advance(100);
    expect([held.signal.aborted, world.store.keys()]).toEqual([true, []]);
    const writer = await mutex.acquire();
    world.store.deleteKey(world.store.keys()[at]!);
    await expect(writer.guardTxn((txn) => txn.do(op.put('k', 'v')))).rejects.toThrow(FencedOffError);
  });

  it('blocks a caller that nests its names until the wait ends', async () => {
    const world = new FakeWorld();
    const { locks } = world.client();
    await locks.mutex('a').acquire();
    const both = outcomeOf(world.client().locks.mutex(['a', 'b']).acquire({ wait: '5s' }));
    await world.clock.settle();
    const nested = outcomeOf(locks.mutex('b').acquire());
    await world.clock.advance(4_000);
    expect(nested.settled).toBe(false);
    await world.clock.advance(1_000);
    expect([both.error?.code, nested.value?.isHeld()]).toEqual(['lock-timeout', true]);
  });

  it('keeps its place after a lost response', async () => {
    const world = new FakeWorld();
    const { locks } = world.client();
    const held = await locks.mutex('b').acquire();
    world.store.dropAnswers('txn');
    const waiter = outcomeOf(locks.mutex(['a', 'b']).acquire());
    await world.clock.advance(1_000);
    expect([waiter.settled, world.store.keys().length]).toEqual([false, 3]);
    await held.release();
    await world.clock.settle();
    expect(waiter.value?.token).toBe(held.token + 1n);
  });

  it('does not wait behind keys that a late request of its own session created', async () => {
    const world = new FakeWorld();
    const mutex = world.client().locks.mutex(['a', 'b']);
    const txn = vi.spyOn(world.store, 'txn').mockRejectedValueOnce(new MaybeAppliedError('no response'));
    const first = outcomeOf(mutex.acquire());
    await world.clock.advance(1_000);
    const deliverSecond = world.store.delayRequest('txn');
    const second = outcomeOf(mutex.acquire());
    await world.clock.settle();
    await first.value?.release();
    await world.store.txn(txn.mock.calls[0]![0]);
    deliverSecond();
    await world.clock.advance(1_000);
    expect([second.value?.isHeld(), world.store.keys().length]).toEqual([true, 2]);
  });

  it('cannot be acquired by a late request after tryAcquire returned null', async () => {
    const world = new FakeWorld();
    const held = await world.client().locks.mutex('a').acquire();
    const txn = vi.spyOn(world.store, 'txn').mockRejectedValueOnce(new MaybeAppliedError('no response'));
    const attempt = outcomeOf(world.client().locks.mutex(['a', 'b']).tryAcquire());
    await world.clock.advance(1_000);
    expect(attempt.value).toBeNull();
    await held.release();
    await expect(world.store.txn(txn.mock.calls[0]![0])).rejects.toMatchObject({ code: 'lease-not-found' });
  });

  it.each([
    [[], 'the list of names is empty'],
    [['a', ''], 'the name is empty'],
    [['a', 7], 'a list that contains only strings'],
    [Array.from({ length: 33 }, (_, at) => `${at}`), '33 names exceed the maximum of 32'],
  ])('rejects invalid list %#', (names, message) => {
    expect(() => new FakeWorld().client().locks.mutex(names as string[])).toThrow(message);
  });
});
