import { CronTime } from 'cron';
import { describe, expect, it } from 'vitest';
import { pause } from '../../base/cancellation.js';
import { type JobRun } from '../../services/jobs/job-runner.js';
import { FakeWorld } from '../../testing/fake-client.js';
import { outcomeOf } from '../../testing/outcome.js';
import { type LockHandle } from './mutex.js';

async function limited(workMs: number) {
  const world = new FakeWorld();
  const client = world.client();
  const handles: LockHandle[] = [];
  const work = (handle: LockHandle) => {
    handles.push(handle);
    return pause(world.clock, workMs);
  };
  const result = outcomeOf(client.locks.mutex('m').run(work, { maxHold: '10s' }));
  await world.clock.settle();
  return { world, clock: world.clock, client, handle: handles[0]!, result };
}

describe('maxHold', () => {
  it.each([
    [12_000, 2_000, false],
    [3_600_000, 5_000, true],
  ])('aborts work of %d ms, and passes the lock on %d ms later', async (workMs, graceMs, stillRunning) => {
    const { clock, client, handle, result } = await limited(workMs);
    const other = await client.locks.mutex('other').acquire();
    const next = outcomeOf(client.locks.mutex('m').acquire());
    await clock.advance(10_000);
    expect(handle.signal.reason).toMatchObject({ code: 'hold-limit' });
    await expect(handle.guardTxn((txn) => txn)).rejects.toMatchObject({ code: 'hold-limit' });
    await clock.advance(graceMs - 1);
    expect([next.settled, result.settled]).toEqual([false, false]);
    await clock.advance(1);
    expect(result.error).toMatchObject({ name: 'HoldLimitError', stillRunning });
    expect(next.value?.token).toBeGreaterThan(handle.token);
    await other.verify();
  });

  it('leaves shorter work alone', async () => {
    const { clock, handle, result } = await limited(9_999);
    await clock.advance(20_000);
    expect([result, handle.signal.aborted]).toEqual([{ settled: true, value: undefined }, false]);
  });

  it('keeps the key if the client closes during the grace', async () => {
    const { world, clock, client } = await limited(12_000);
    await clock.advance(10_000);
    void client.close();
    await clock.advance(1_999);
    expect(world.store.keys()).toHaveLength(1);
  });

  it('rejects 0', async () => {
    const lock = new FakeWorld().client().locks.mutex('m');
    await expect(lock.run(() => Promise.resolve(), { maxHold: 0 })).rejects.toThrow('omit it for no limit');
  });

  it("lets a job's next run start after a hung one, and repeats no time", async () => {
    const world = new FakeWorld();
    const runs: JobRun[] = [];
    const hang = (run: JobRun) => new Promise(() => void runs.push(run));
    const options = { parser: CronTime, schedule: { expression: '*/10 * * * * *' }, waitForCompletion: true };
    for (const { schedules } of [world.client(), world.client()])
      schedules.job('sync', hang, { ...options, maxHold: '8s' });
    await world.clock.advance(35_000);
    expect(runs.map(({ dueAt, signal }) => [dueAt.getSeconds(), signal.aborted])).toEqual([
      [10, true],
      [30, false],
    ]);
  });
});
