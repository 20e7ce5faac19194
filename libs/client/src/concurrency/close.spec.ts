import { AsyncLocalStorage } from 'node:async_hooks';
import { CronTime } from 'cron';
import { describe, expect, it } from 'vitest';
import { pause } from '../base/cancellation.js';
import { FakeWorld } from '../testing/fake-client.js';
import { outcomeOf } from '../testing/outcome.js';
import { type RunOptions } from './locks/mutex.js';

async function holding(names: string[], workMs: number, options: RunOptions = {}) {
  const world = new FakeWorld();
  const client = world.client();
  const signals: AbortSignal[] = [];
  const work = outcomeOf(
    client.locks.mutex(names).run(({ signal }) => {
      signals.push(signal);
      return pause(world.clock, workMs);
    }, options),
  );
  await world.clock.settle();
  const next = outcomeOf(world.client().locks.mutex('a').acquire());
  return { world, clock: world.clock, client, signal: signals[0]!, work, next };
}

const jobOptions = { parser: CronTime, schedule: { expression: '*/10 * * * * *' }, waitForCompletion: true };

describe('client.close()', () => {
  it.each(['a', 'a b'])(
    'aborts at once, and keeps the lock on %s until its function has ended',
    async (names) => {
      const { clock, client, signal, work, next } = await holding(names.split(' '), 2_000);
      const closed = outcomeOf(client.close());
      expect(signal.aborted).toBe(true);
      await clock.advance(1_999);
      expect([next.settled, closed.settled]).toEqual([false, false]);
      await clock.advance(1);
      expect([next.value?.isHeld(), closed.settled]).toEqual([true, true]);
      expect(work.error).toMatchObject({ lossReason: 'closed' });
    },
  );

  it.each([
    [1_000, 500],
    [30_000, 29_000],
  ])('releases the lock of a hung function within a drain of %d ms', async (drain, keptMs) => {
    const { clock, client, next } = await holding(['a'], 3_600_000);
    const closed = outcomeOf(client.close({ drain }));
    await clock.advance(keptMs - 1);
    expect(next.settled).toBe(false);
    await clock.advance(1);
    expect([next.value?.isHeld(), closed.settled]).toEqual([true, true]);
  });

  it('resolves after 4 s, and keeps only the lock of a longer function, with its lease and the connection', async () => {
    const { world, clock, client, next } = await holding(['a'], 100_000);
    const lease = await client.leases.grant();
    await client.locks.mutex('bare').acquire();
    const connection = outcomeOf(client.connection$.forEach(() => undefined));
    const closed = outcomeOf(client.close());
    await clock.advance(4_000);
    expect(closed.settled).toBe(true);
    expect(world.warnings).toMatchObject([
      {
        code: 'release-delayed',
        message: expect.stringMatching(/^lock 'a' .*maxHold, drain, or shutdown.drain/) as string,
      },
    ]);
    expect(world.store.liveLeases).not.toContain(lease.id);
    expect(world.store.keys().filter((key) => key.includes('bare'))).toEqual([]);
    await clock.advance(95_999);
    expect([next.settled, connection.settled]).toEqual([false, false]);
    await clock.advance(1);
    expect([next.value?.isHeld(), connection.settled]).toEqual([true, true]);
    expect(world.store.liveLeases).toEqual([next.value?.leaseId]);
  });

  it("keeps a function's own session", async () => {
    const world = new FakeWorld();
    const client = world.client();
    const session = await client.locks.session();
    outcomeOf(client.locks.mutex('a', { session }).run(() => pause(world.clock, 60_000)));
    await world.clock.settle();
    void client.close();
    await world.clock.advance(59_999);
    expect(world.store.keys()).toHaveLength(1);
    await world.clock.advance(1);
    expect([world.store.keys(), world.store.liveLeases]).toEqual([[], []]);
  });

  it('disconnects when the lease of a hung function is lost', async () => {
    const { world, clock, client } = await holding(['a'], 3_600_000);
    const connection = outcomeOf(client.connection$.forEach(() => undefined));
    void client.close();
    await clock.advance(10_000);
    world.store.partition();
    await clock.advance(15_000);
    expect(connection.settled).toBe(true);
  });

  it.each([
    [1_000, 3_000],
    [20_000, 22_000],
  ])('still applies a maxHold of %d ms', async (maxHold, keptMs) => {
    const { clock, client, next } = await holding(['a'], 3_600_000, { maxHold, abortGrace: 2_000 });
    void client.close();
    await clock.advance(keptMs - 1);
    expect(next.settled).toBe(false);
    await clock.advance(1);
    expect(next.value?.isHeld()).toBe(true);
  });

  it('releases a kept lock within the drain of a later call', async () => {
    const { clock, client, next } = await holding(['a'], 3_600_000);
    void client.close();
    await clock.advance(60_000);
    await client.close({ drain: 0 });
    await clock.settle();
    expect(next.value?.isHeld()).toBe(true);
  });

  it("keeps the lock when an error handler with the function's context calls it", async () => {
    const world = new FakeWorld();
    const client = world.client();
    let inHandler: <T>(fn: () => T) => T = (fn) => fn();
    const work = (): Promise<void> => {
      inHandler = AsyncLocalStorage.snapshot();
      return pause(world.clock, 60_000);
    };
    outcomeOf(client.locks.mutex('a').run(work));
    await world.clock.settle();
    await inHandler(() => client.close());
    await world.clock.advance(59_999);
    expect(world.store.keys()).toHaveLength(1);
    await world.clock.advance(1);
    expect(world.store.keys()).toEqual([]);
  });

  it("revokes other leases before it resolves in the caller's work, and spares those of running work", async () => {
    const world = new FakeWorld();
    const client = world.client();
    const presence = await client.leases.grant();
    await client.kv.put('presence', '1', { lease: presence.id });
    await client.locks.mutex('bare').acquire();
    const marker = await client.schedules.markRunning('sync');
    const session = await client.locks.session();
    let left: unknown;
    const work = async (): Promise<void> => {
      await client.close();
      left = world.store.liveLeases;
      await pause(world.clock, 1_000);
    };
    outcomeOf(client.locks.mutex('a', { session }).run(work));
    await world.clock.settle();
    expect(left).toEqual([marker?.id, session.leaseId]);
    await world.clock.advance(1_000);
    expect(world.store.liveLeases).toEqual([marker?.id]);
  });

  it("reports a crash before it resolves in the caller's work", async () => {
    const world = new FakeWorld();
    const client = world.client(
      '',
      world.clock,
      { app: 'shop', env: 'prod', cache: false },
      { scope: 'app' },
    );
    client.config.document$('application').subscribe();
    await world.clock.advance(2_000);
    let applyReport = (): void => undefined;
    let closed: { readonly settled: boolean } | undefined;
    const work = (): Promise<void> => {
      applyReport = world.store.delayRequest('txn');
      closed = outcomeOf(client.close({ crashed: true }));
      return pause(world.clock, 3_000);
    };
    outcomeOf(client.locks.mutex('a').run(work));
    await world.clock.advance(100);
    expect(closed?.settled).toBe(false);
    applyReport();
    await world.clock.settle();
    expect(closed?.settled).toBe(true);
  });

  it('lets functions await it after another call has begun, without waiting for themselves or each other', async () => {
    const world = new FakeWorld();
    const client = world.client();
    const work = (): Promise<void> => pause(world.clock, 100).then(() => client.close());
    for (const name of ['a', 'b']) outcomeOf(client.locks.mutex(name).run(work));
    await world.clock.settle();
    const closed = outcomeOf(client.close());
    await world.clock.advance(100);
    expect([closed.settled, world.store.keys(), world.warnings]).toEqual([true, [], []]);
  });

  it('lets draining work publish, until the connection is closed', async () => {
    const { clock, client } = await holding(['a'], 10_000);
    void client.close();
    await clock.advance(9_999);
    expect(await client.topics.publish('batches', 'last')).toBeGreaterThan(0n);
    await clock.advance(1);
    await expect(client.topics.publish('batches', 'late')).rejects.toMatchObject({ code: 'closed' });
  });

  it('starts no function without its lock, at whatever moment of the grant it begins', async () => {
    for (let ticks = 0; ticks < 80; ticks += 1) {
      const world = new FakeWorld();
      const client = world.client();
      let keysAtEnd: number | undefined;
      const work = async (): Promise<void> => {
        await pause(world.clock, 100);
        keysAtEnd = world.store.keys().length;
      };
      outcomeOf(client.locks.mutex('m').run(work));
      for (let tick = 0; tick < ticks; tick += 1) await Promise.resolve();
      void client.close();
      await world.clock.advance(100);
      expect([keysAtEnd ?? 1, world.store.keys()]).toEqual([1, []]);
    }
  });

  it.each([
    [undefined, 4_900, 4_900],
    [undefined, 200_000, 200_000],
    // The marker is no longer renewed, and expires.
    [5_000, 200_000, 60_000],
  ])(
    "with a drain of %s, keeps the marker of a job's run of %d ms for %d ms",
    async (drain, runMs, keptMs) => {
      const world = new FakeWorld();
      const client = world.client();
      const markers = (): string[] => world.store.keys().filter((key) => key.endsWith('/running'));
      client.schedules.job('sync', () => pause(world.clock, runMs), jobOptions);
      await world.clock.advance(10_000);
      void client.close({ drain });
      await world.clock.advance(keptMs - 1);
      expect(markers()).toEqual(['schedules/sync/running']);
      await world.clock.advance(1);
      expect(markers()).toEqual([]);
    },
  );

  it.each(['stop', 'close'])("lets a job's run await %s() without waiting for itself", async (method) => {
    const world = new FakeWorld();
    const client = world.client();
    let keysAfterwards: string[] = [];
    const work = async (): Promise<void> => {
      await (method === 'stop' ? job.stop() : client.close());
      keysAfterwards = world.store.keys();
    };
    const job = client.schedules.job('sync', work, jobOptions);
    await world.clock.advance(10_000);
    expect(keysAfterwards).toContain('schedules/sync/running');
    expect(world.store.keys()).not.toContain('schedules/sync/running');
  });

  it("waits for other functions, but not for the caller's or for a bare handle", async () => {
    const { clock, client } = await holding(['a'], 100);
    await client.locks.mutex('bare').acquire();
    const caller = outcomeOf(client.locks.mutex('own').run(() => client.close()));
    await clock.advance(99);
    expect(caller.settled).toBe(false);
    await clock.advance(1);
    expect(caller.settled).toBe(true);
  });
});
