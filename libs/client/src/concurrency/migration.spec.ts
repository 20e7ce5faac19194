import { describe, expect, it } from 'vitest';
import { DeadlockError, FencedOffError, LeadershipLostError } from '../base/errors.js';
import { op } from '../kv/operations.js';
import { FakeWorld } from '../testing/fake-client.js';
import { outcomeOf } from '../testing/outcome.js';

const app = '/conclave/scopes/prod/shop/';

/** The instances of an app before, during and after a migration. */
class Deployments extends FakeWorld {
  private readonly config = { app: 'shop', env: 'prod', cache: false, report: false } as const;

  only(scope: 'global' | 'app') {
    return this.client('', this.clock, this.config, { scope });
  }

  migrating() {
    return this.client('', this.clock, this.config, { scope: 'app', migrateFrom: 'global' });
  }
}

describe.each(['global', 'app'] as const)('migrateFrom next to instances in the scope %s', (scope) => {
  const isThere = (key: string): boolean => key.startsWith(app) === (scope === 'app');

  it('serves a mutex in order, with one token for both keys', async () => {
    const world = new Deployments();
    const first = await world.only(scope).locks.mutex('m').acquire();
    const mutex = world.migrating().locks.mutex('m');
    expect(await mutex.tryAcquire()).toBeNull();
    expect(world.store.keys()).toEqual([first.key]);
    const ahead: number[] = [];
    const second = outcomeOf(mutex.acquire({ onQueued: (count) => ahead.push(count) }));
    await world.clock.settle();
    const third = outcomeOf(world.only(scope).locks.mutex('m').acquire());
    await world.clock.settle();
    expect([second.settled, ahead]).toEqual([false, [1]]);
    expect((await mutex.queue()).map(({ isHolder }) => isHolder)).toEqual([true, false, false]);
    await first.release();
    await world.clock.settle();
    expect([second.value?.token, third.settled]).toEqual([first.token + 1n, false]);
    expect(second.value?.key.startsWith(`${app}locks/m/`)).toBe(true);
    await second.value?.release();
    await world.clock.settle();
    expect(third.value?.token).toBe(first.token + 2n);
    expect(world.store.keys()).toEqual([third.value?.key]);
  });

  it('loses a lock when either key is deleted, and deletes the other before the next local caller', async () => {
    const world = new Deployments();
    const mutex = world.migrating().locks.mutex('m');
    const held = await mutex.acquire();
    const next = outcomeOf(mutex.acquire());
    world.store.deleteKey(world.store.keys().find(isThere) ?? '');
    await world.clock.advance(100);
    expect([held.isHeld(), next.value?.isHeld()]).toEqual([false, true]);
    await next.value?.release();
    expect(world.store.keys()).toEqual([]);
  });

  it('rejects a guarded write and fails a check as soon as either key is deleted', async () => {
    const world = new Deployments();
    const mutex = world.migrating().locks.mutex('m');
    const writer = await mutex.acquire();
    world.store.deleteKey(world.store.keys().find(isThere) ?? '');
    await expect(writer.guardTxn((txn) => txn.do(op.put('k', 'v')))).rejects.toThrow(FencedOffError);
    const checker = await mutex.acquire();
    world.store.deleteKey(world.store.keys().find(isThere) ?? '');
    await expect(checker.verify()).rejects.toThrow('is lost: key-deleted');
  });

  it('queues a waiter again when either key is deleted', async () => {
    const world = new Deployments();
    const first = await world
      .only(scope === 'app' ? 'global' : 'app')
      .locks.mutex('m')
      .acquire();
    const waiter = outcomeOf(world.migrating().locks.mutex('m').acquire());
    await world.clock.settle();
    world.store.deleteKey(world.store.keys().find(isThere) ?? '');
    await world.clock.advance(1_000);
    expect(world.store.keys()).toHaveLength(3);
    await first.release();
    await world.clock.settle();
    expect(waiter.value?.token).toBeGreaterThan(first.token + 1n);
  });

  it('excludes a lock of the same client in one scope, and detects the deadlock', async () => {
    const world = new Deployments();
    const { locks } = world.migrating();
    const [both, single] = [locks.mutex('m'), locks.mutex('m', { scope, migrateFrom: scope })];
    await both.run(async () => {
      expect(await single.tryAcquire()).toBeNull();
      await expect(single.acquire()).rejects.toThrow(DeadlockError);
    });
    await single.run(() => expect(both.acquire()).rejects.toThrow(DeadlockError));
  });

  it('shares a read-write lock among readers only', async () => {
    const world = new Deployments();
    const [single, both] = [world.only(scope).locks.rwlock('r'), world.migrating().locks.rwlock('r')];
    const readers = [await single.read.acquire(), await both.read.acquire()];
    const writer = outcomeOf(both.write.acquire());
    let holders: boolean[] = [];
    both.queue$().subscribe((queue) => (holders = queue.map(({ isHolder }) => isHolder)));
    await world.clock.settle();
    expect(holders).toEqual([true, true, false]);
    await readers[1]?.release();
    await world.clock.settle();
    expect(writer.settled).toBe(false);
    await readers[0]?.release();
    await world.clock.settle();
    expect([holders, writer.settled, await single.read.tryAcquire()]).toEqual([[true], true, null]);
    await writer.value?.release();
    await single.write.acquire();
    expect(await both.read.tryAcquire()).toBeNull();
  });

  it('elects one leader, whom both sides observe, and lets it resign in favour of a candidate', async () => {
    const world = new Deployments();
    const single = world.only(scope).elections.election('e');
    const both = world.migrating().elections.election('e');
    const between = world.migrating().elections.election('e');
    const seen = [single, both].map((election) => {
      const texts: (string | undefined)[] = [];
      election.observe().subscribe((leader) => texts.push(leader?.text));
      return texts;
    });
    await world.clock.settle();
    const first = await single.campaign({ value: 'single' });
    void outcomeOf(between.campaign({ value: 'between' }));
    await world.clock.settle();
    const heir = outcomeOf(both.campaign({ value: 'both' }));
    await world.clock.settle();
    expect((await both.candidates()).map(({ text }) => text)).toEqual(['single', 'between', 'both']);
    await first.resign({ to: 'both' });
    await world.clock.advance(1_000);
    await heir.value?.proclaim('both again');
    const last = outcomeOf(single.campaign({ value: 'last' }));
    await world.clock.settle();
    await heir.value?.resign({ to: 'last' });
    await world.clock.advance(1_000);
    expect(last.settled).toBe(true);
    for (const texts of seen)
      expect(texts.filter((text) => text !== 'between')).toEqual([
        undefined,
        'single',
        'both',
        'both again',
        'last',
      ]);
  });

  it('runs a leader task only after the other instance resigns', async () => {
    const world = new Deployments();
    const first = await world.only(scope).elections.election('e').campaign();
    const task = outcomeOf(
      world
        .migrating()
        .elections.election('e')
        .runAsLeader(() => Promise.resolve()),
    );
    await world.clock.advance(1_000);
    expect(task.settled).toBe(false);
    await first.resign();
    await world.clock.settle();
    expect([task, world.store.keys()]).toEqual([{ settled: true, value: undefined }, []]);
  });

  it('gives each due time of a schedule to one instance', async () => {
    const world = new Deployments();
    const [single, both] = [world.only(scope).schedules, world.migrating().schedules];
    expect([await single.claim('s', new Date(0)), await both.claim('s', new Date(0))]).toEqual([true, false]);
    expect([await both.claim('s', new Date(1)), await single.claim('s', new Date(1))]).toEqual([true, false]);
  });
});

describe('migrateFrom', () => {
  it.each(['acquire', 'tryAcquire'] as const)('%s finds both keys after a lost response', async (method) => {
    const world = new Deployments();
    const before = world.store.revision;
    world.store.dropAnswers('txn');
    const held = outcomeOf(world.migrating().locks.mutex('m')[method]());
    await world.clock.advance(10_000);
    expect([held.value?.token, world.store.revision]).toEqual([before + 1n, before + 1n]);
  });

  it('starts over when one key is deleted while the response is lost', async () => {
    const world = new Deployments();
    world.store.dropAnswers('txn');
    const held = outcomeOf(world.migrating().locks.mutex('m').acquire());
    await world.clock.settle();
    const deletedAt = world.store.deleteKey(world.store.keys()[0] ?? '');
    await world.clock.advance(10_000);
    expect(held.value?.token).toBeGreaterThan(deletedAt);
    expect(world.store.keys()).toHaveLength(2);
  });

  it('resumes a leadership with both keys, but not one from before the migration', async () => {
    const world = new Deployments();
    const recordOf = async (client: ReturnType<Deployments['only']>, name: string) => {
      const session = await client.locks.session();
      return (await client.elections.election(name, { session }).campaign()).record();
    };
    const [old, both] = [await recordOf(world.only('global'), 'a'), await recordOf(world.migrating(), 'b')];
    const { elections } = world.migrating();
    await expect(elections.election('a').resume(old)).rejects.toThrow(LeadershipLostError);
    expect((await elections.election('b').resume(both)).token).toBe(both.token);
  });

  it('requires topics and services to name their scope', async () => {
    const world = new Deployments();
    const { topics, services } = world.migrating();
    await expect(topics.publish('t', '')).rejects.toThrow("topic 't' needs its own scope option");
    expect(() => services.instances$('s')).toThrow("pass scope: 'global'");
    await services.register('s', { id: '1', address: 'x', scope: 'global' });
    expect(world.store.keys()).toEqual(['services/s/1']);
  });
});
