import { CronTime } from 'cron';
import { firstValueFrom } from 'rxjs';
import { describe, expect, it } from 'vitest';
import { pause } from '../../base/cancellation.js';
import { HoldLimitError } from '../../base/errors.js';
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

  it('is a part of the deadline, and promises no time beyond it', async () => {
    const { clock, handle } = await limited(60_000);
    await clock.advance(9_000);
    expect(handle.remainingMs()).toBe(1_000);
    expect(await firstValueFrom(handle.validity$)).toEqual({ kind: 'held', deadline: 10_000 });
    handle.assertHeld('1s');
    expect(() => handle.assertHeld('10s')).toThrow(/only 1000 ms.*the option maxHold limits it/);
    expect(handle.isHeld()).toBe(true);
  });

  it.each<[string, (handle: LockHandle) => unknown]>([
    ['isHeld', (handle) => handle.isHeld()],
    ['remainingMs', (handle) => handle.remainingMs()],
    ['assertHeld', (handle) => expect(() => handle.assertHeld()).toThrow(HoldLimitError)],
    ['guardTxn', (handle) => outcomeOf(handle.guardTxn((txn) => txn))],
  ])(
    'P2 aborts when %s reads the clock before the timer fires, and still deletes the key',
    async (_, check) => {
      const { world, clock, handle, result } = await limited(12_000);
      clock.stall(10_000);
      check(handle);
      expect(handle.signal.reason).toBeInstanceOf(HoldLimitError);
      await clock.advance(1_999);
      expect(world.store.keys()).toEqual([handle.key]);
      await clock.advance(1);
      expect([world.store.keys(), result.error?.name]).toEqual([[], 'HoldLimitError']);
    },
  );

  it.each([undefined, new Error('mine')])(
    'fails a function that blocks past it, with the cause %s',
    async (cause) => {
      const world = new FakeWorld();
      const block = (): Promise<void> => {
        world.clock.stall(2_000);
        return cause === undefined ? Promise.resolve() : Promise.reject(cause);
      };
      const error = await world
        .client()
        .locks.mutex('m')
        .run(block, { maxHold: '1s' })
        .catch((thrown: Error) => thrown);
      expect([error?.name, error?.cause, world.store.keys()]).toEqual(['HoldLimitError', cause, []]);
    },
  );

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
