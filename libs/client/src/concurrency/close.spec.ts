import { CronTime } from 'cron';
import { describe, expect, it } from 'vitest';
import { pause } from '../base/cancellation.js';
import { FakeWorld } from '../testing/fake-client.js';
import { outcomeOf } from '../testing/outcome.js';

async function holding(names: string[], workMs: number) {
  const world = new FakeWorld();
  const client = world.client();
  const signals: AbortSignal[] = [];
  const work = outcomeOf(
    client.locks.mutex(names).run(({ signal }) => {
      signals.push(signal);
      return pause(world.clock, workMs);
    }),
  );
  await world.clock.settle();
  const next = outcomeOf(world.client().locks.mutex('a').acquire());
  return { clock: world.clock, client, signal: signals[0]!, work, next };
}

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
    [4_900, []],
    [5_100, ['schedules/sync/running']],
  ])("after a job's run of %d ms, leaves the markers %j", async (runMs, markers) => {
    const world = new FakeWorld();
    const client = world.client();
    const options = { parser: CronTime, schedule: { expression: '*/10 * * * * *' }, waitForCompletion: true };
    client.schedules.job('sync', () => pause(world.clock, runMs), options);
    await world.clock.advance(10_000);
    void client.close();
    await world.clock.advance(6_000);
    expect(world.store.keys().filter((key) => key.endsWith('/running'))).toEqual(markers);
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
