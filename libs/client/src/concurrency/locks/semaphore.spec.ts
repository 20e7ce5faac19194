import { describe, expect, it } from 'vitest';
import { DeadlockError } from '../../base/errors.js';
import { FakeWorld } from '../../testing/fake-client.js';
import { type Outcome, outcomeOf } from '../../testing/outcome.js';
import { type DistributedMutex, type LockHandle } from './mutex.js';

class Callers extends FakeWorld {
  readonly claims: Outcome<LockHandle>[] = [];

  semaphore(limit: number): DistributedMutex {
    return this.client().locks.semaphore('s', { limit });
  }

  async queue(...locks: readonly DistributedMutex[]): Promise<void> {
    for (const lock of locks) {
      this.claims.push(outcomeOf(lock.acquire()));
      await this.clock.settle();
    }
  }

  holders(): readonly number[] {
    return this.claims.flatMap(({ value }, at) => (value?.isHeld() === true ? [at] : []));
  }

  /** Returns the holders afterwards. */
  async release(at: number): Promise<readonly number[]> {
    await this.claims[at]?.value?.release();
    await this.clock.settle();
    return this.holders();
  }
}

describe('a semaphore', () => {
  it.each([3, 12])('with limit %i admits the next waiter when any holder leaves', async (limit) => {
    const world = new Callers();
    const semaphore = world.semaphore(limit);
    await world.queue(...Array.from({ length: limit + 4 }, () => semaphore));
    const expected = new Set(Array(limit).keys());
    expect(world.holders()).toEqual([...expected]);
    for (const [step, leaving] of [0, limit, 2, 1].entries()) {
      expected.add(limit + step).delete(leaving);
      expect(await world.release(leaving)).toEqual([...expected]);
    }
    expect(world.warnings).toEqual([]);
  });

  it('wakes only `limit` waiters on a release', async () => {
    const world = new Callers();
    await world.queue(...Array.from({ length: 10 }, () => world.semaphore(2)));
    world.store.calls.length = 0;
    await world.release(1);
    expect(world.store.calls.filter((call) => call === 'txn')).toHaveLength(1 + 2);
  });

  it('bounds the keys of one client, and serves its callers in order', async () => {
    const world = new Callers();
    const semaphore = world.semaphore(2);
    await world.queue(...Array.from({ length: 40 }, () => semaphore));
    expect(world.store.keys()).toHaveLength(2 + 32);
    for (let at = 0; at < 38; at++) expect(await world.release(at)).toEqual([at + 1, at + 2]);
  });

  it('grants racing attempts only its free places, and writes nothing when it is full', async () => {
    const world = new Callers();
    const semaphore = world.semaphore(2);
    const results = await Promise.all([1, 2, 3, 4].map(() => semaphore.tryAcquire()));
    expect([results.filter((held) => held !== null).length, world.store.keys().length]).toEqual([2, 2]);
    const { revision } = world.store;
    await expect(semaphore.acquire({ wait: 0 })).rejects.toThrow("semaphore 's' is taken");
    expect(world.store.revision).toBe(revision);
  });

  it('takes one place after a lost response, and frees it when the lease expires', async () => {
    const world = new Callers();
    for (let count = 0; count < 3; count++) {
      world.store.dropAnswers('txn');
      await world.queue(world.semaphore(2));
      await world.clock.advance(1_000);
    }
    expect([world.holders(), world.store.keys().length]).toEqual([[0, 1], 3]);
    world.store.expireLease(world.claims[0]!.value!.leaseId);
    await world.clock.settle();
    expect(world.holders()).toEqual([1, 2]);
  });

  it('ends its holders and queues its waiters again when the store is replaced', async () => {
    const world = new Callers();
    await world.queue(...[2, 2, 2].map((limit) => world.semaphore(limit)));
    world.store.replaceStore();
    await world.clock.advance(1_000);
    expect(world.holders()).toEqual([2]);
  });

  it('never exceeds the larger of two limits, and warns once per client', async () => {
    const world = new Callers();
    const [small, large] = [world.semaphore(1), world.semaphore(3)];
    await world.queue(large, small, large, large, large);
    expect(world.holders()).toEqual([0, 2]);
    expect((await small.queue()).map(({ isHolder }) => isHolder)).toEqual([true, false, true, false, false]);
    expect(await world.release(0)).toEqual([1, 2, 3]);
    expect(world.warnings).toMatchObject([
      { code: 'semaphore-limit-mismatch', name: 's', limit: 1, otherLimit: 3 },
      { limit: 3, otherLimit: 1 },
    ]);
  });

  it('never runs next to the mutex of the same name', async () => {
    const world = new Callers();
    const { locks } = world.client();
    const semaphore = locks.semaphore('s', { limit: 5 });
    await world.queue(semaphore, locks.mutex('s'), semaphore, semaphore);
    expect([world.holders(), await semaphore.tryAcquire()]).toEqual([[0], null]);
    expect(await world.release(0)).toEqual([1]);
    expect(await world.release(1)).toEqual([2, 3]);
  });

  it.each(['global', 'app'] as const)(
    'counts the holders in the scope %s during a migration',
    async (scope) => {
      const world = new Callers();
      const { locks } = world.client('', world.clock, {
        app: 'shop',
        env: 'prod',
        cache: false,
        report: false,
      });
      const single = locks.semaphore('s', { limit: 2, scope });
      const both = locks.semaphore('s', { limit: 2, scope: 'app', migrateFrom: 'global' });
      await world.queue(both, single, both, single);
      expect(world.holders()).toEqual([0, 1]);
      expect(await world.release(1)).toEqual([0, 2]);
      expect(await world.release(0)).toEqual([2, 3]);
    },
  );

  it('rejects re-entry unless the caller allows it', async () => {
    const { locks } = new Callers().client();
    await locks.semaphore('s', { limit: 2 }).run(async () => {
      await expect(locks.semaphore('s', { limit: 2 }).acquire()).rejects.toThrow(DeadlockError);
      expect((await locks.semaphore('s', { limit: 2, reentry: 'wait' }).acquire()).names).toEqual(['s']);
    });
  });

  it.each([0, 1.5, 1_001, NaN, '3', undefined])('rejects the limit %s', (limit) => {
    expect(() => new Callers().semaphore(limit as number)).toThrow('must be an integer from 1 to 1000');
  });
});
