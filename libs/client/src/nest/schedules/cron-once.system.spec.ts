import { jobRows } from '@conclave/config-model';
import { Injectable, type OnModuleInit } from '@nestjs/common';
import { ScheduleModule, SchedulerRegistry } from '@nestjs/schedule';
import { type TestingModule } from '@nestjs/testing';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { ScheduledAt, StopSignal } from '../methods/marked-parameters.js';
import { NestWorld } from '../methods/testing/nest-world.js';
import { Connections } from '../module/connections.js';
import { applicationOf } from '../shutdown/application.js';
import { CronOnce, type CronOnceOptions } from './cron-once.js';

/** The due times at which each schedule ran. */
let runs: string[];
let world: NestWorld;
let runWaitsFor: Promise<void>;
let signal: AbortSignal | undefined;

@Injectable()
class Jobs {
  @CronOnce('*/5 * * * *', { name: 'sync', timeZone: 'UTC', waitForCompletion: true })
  async sync(@StopSignal() stop?: AbortSignal): Promise<void> {
    signal = stop;
    runs.push(`sync ${now()}`);
    await runWaitsFor;
  }

  @CronOnce('0 0 * * *', { name: 'off', disabled: true })
  async off(): Promise<void> {
    runs.push(`off ${now()}`);
    return Promise.resolve();
  }
}

const record = 'schedules/sync/record';
const now = (): string => new Date().toISOString().slice(11, 23);

/** Cron jobs see a time that only the test moves. */
beforeEach(() => {
  vi.useFakeTimers({ toFake: ['Date', 'setTimeout', 'clearTimeout'] });
  vi.setSystemTime('2026-03-01T02:58:00Z');
  world = new NestWorld();
  runs = [];
  runWaitsFor = Promise.resolve();
});
afterEach(async () => {
  await world.closeAll();
  vi.useRealTimers();
});

async function start(providers: (new () => object)[] = [Jobs]): Promise<TestingModule> {
  const { clock } = world;
  return world.start(
    { imports: [ScheduleModule.forRoot()], providers },
    {
      clock: {
        monotonic: () => clock.monotonic(),
        wall: () => Date.now(),
        setTimer: (delayMs, callback) => clock.setTimer(delayMs, callback),
      },
    },
  );
}

async function pass(ms: number): Promise<void> {
  await vi.advanceTimersByTimeAsync(ms);
  await world.clock.settle();
}

function jobOf(application: TestingModule, name = 'sync') {
  return application.get(SchedulerRegistry, { strict: false }).getCronJob(name);
}

/** Fires the timer of an instance when its clock shows this time. */
async function fireAt(application: TestingModule, time: string): Promise<void> {
  vi.setSystemTime(`2026-03-01T${time}Z`);
  void jobOf(application).fireOnTick();
  await world.clock.settle();
}

function outcomes(application: TestingModule): Record<string, number> {
  const counts = applicationOf(application.get(Connections)).jobs.outcomes().get('sync');
  return Object.fromEntries(counts ?? []);
}

describe('@CronOnce', () => {
  it('runs each due time in one of many instances', async () => {
    const all = [await start(), await start(), await start()];
    await pass(13 * 60_000);
    expect(runs).toEqual(['sync 03:00:00.000', 'sync 03:05:00.000', 'sync 03:10:00.000']);
    const counts = all.map(outcomes);
    expect(counts.reduce((sum, count) => sum + (count['ran'] ?? 0), 0)).toBe(3);
    expect(counts.reduce((sum, count) => sum + (count['taken'] ?? 0), 0)).toBe(6);
  });

  it('follows setTime() to another time zone', async () => {
    const job = jobOf(await start());
    const CronTime = job.cronTime.constructor as new (
      expression: string,
      zone: string,
    ) => typeof job.cronTime;
    job.setTime(new CronTime('0 12 * * *', 'Asia/Tokyo'));
    await pass(13 * 60_000);
    expect(runs).toEqual(['sync 03:00:00.000']);
  });

  it('identifies a run by its due time, although timers and clocks of the instances differ', async () => {
    const [a, b, c] = [await start(), await start(), await start()];
    await fireAt(b, '03:00:00.037');
    expect(world.store.keys()).toEqual(['schedules/sync/2026-03-01T03:00:00.000Z', record]);
    await fireAt(a, '03:00:00.000');
    await fireAt(c, '03:00:29.900');
    expect(runs).toEqual(['sync 03:00:00.037']);
    expect([outcomes(a), outcomes(b), outcomes(c)]).toEqual([{ taken: 1 }, { ran: 1 }, { taken: 1 }]);
  });

  it('does not run, nor claim, when it is so late that an earlier claim may be forgotten', async () => {
    const [a, b] = [await start(), await start()];
    await fireAt(a, '03:00:00.001');
    await world.clock.advance(61_000); // the store has forgotten the claim
    await fireAt(b, '03:01:01.000');
    expect(runs).toEqual(['sync 03:00:00.001']);
    expect(outcomes(b)).toEqual({ missed: 1 });
    expect(world.store.keys()).toEqual([record]);
    expect(world.logs.has("schedule 'sync'", 'more than 30000 ms late')).toBe(true);
  });

  it('does not run when its claim was granted too late', async () => {
    const a = await start();
    const grant = world.store.holdAnswer('txn');
    await fireAt(a, '03:00:00.001');
    vi.setSystemTime('2026-03-01T03:00:30Z');
    grant();
    await world.clock.settle();
    expect(runs).toEqual([]);
    expect(outcomes(a)).toEqual({ missed: 1 });
    expect(world.logs.has('2026-03-01T03:00:00.000Z', 'too late to be run')).toBe(true);
  });

  it('P17 fails closed and says so when the store does not answer, and runs the next time', async () => {
    const a = await start();
    world.store.partition();
    await fireAt(a, '03:00:00.001');
    await world.clock.advance(10_000);
    expect(runs).toEqual([]);
    expect(outcomes(a)).toEqual({ unavailable: 1 });
    expect(
      world.logs.has("error schedule 'sync', due 2026-03-01T03:00:00.000Z", 'could not be claimed'),
    ).toBe(true);
    world.store.heal();
    await fireAt(a, '03:05:00.001');
    await world.clock.advance(1_000);
    expect(runs).toEqual(['sync 03:05:00.001']);
  });

  it('runs for a job that is late at the start, and calls before it is registered', async () => {
    @Injectable()
    class Early extends Jobs implements OnModuleInit {
      onModuleInit(): void {
        void this.sync();
      }
    }
    vi.setSystemTime('2026-03-01T03:00:00.066Z');
    await start([Early]);
    expect(runs).toEqual(['sync 03:00:00.066']);
  });

  it('passes the options of @Cron on', async () => {
    const a = await start();
    expect(jobOf(a, 'off').isActive).toBe(false);
    let end = (): void => undefined;
    runWaitsFor = new Promise((resolve) => (end = resolve));
    await pass(13 * 60_000);
    expect(runs).toEqual(['sync 03:00:00.000']);
    end();
    await pass(5 * 60_000);
    expect(runs).toEqual(['sync 03:00:00.000', 'sync 03:15:00.000']);
  });

  it('tells a run to stop at shutdown, waits for it, and begins none', async () => {
    const a = await start();
    let end = (): void => undefined;
    runWaitsFor = new Promise((resolve) => (end = resolve));
    await fireAt(a, '03:00:00.001');
    expect(signal?.aborted).toBe(false);
    const jobs = a.get(Jobs);
    const closing = world.close(a).then(() => runs.push('closed'));
    await world.clock.settle();
    expect(signal?.aborted).toBe(true);
    vi.setSystemTime('2026-03-01T03:05:00.001Z');
    await jobs.sync();
    expect(outcomes(a)).toEqual({ stopping: 1 });
    runs.push('ends');
    end();
    await closing;
    expect(runs).toEqual(['sync 03:00:00.001', 'ends', 'closed']);
  });

  it('fails the start when no scheduler would run it, and when its options are invalid', async () => {
    const module = await world.compile({ providers: [Jobs] });
    await expect(module.init()).rejects.toThrow(/nothing would run Jobs.sync: import ScheduleModule.forRoot/);
    expect(() => CronOnce('* * * * *', { name: '' })).toThrow(/name is empty/);
    expect(() => CronOnce('* * * * *', { name: 'x', ttl: '1s' })).toThrow(/ttl/);
  });
});

describe('@CronOnce with waitForCompletion', () => {
  const marker = 'schedules/sync/running';

  /** Starts two instances. The first has a run in progress until `end` is called. */
  async function longRun() {
    const [a, b] = [await start(), await start()];
    let end: (result?: Promise<void>) => void = () => undefined;
    runWaitsFor = new Promise((resolve) => (end = resolve));
    await fireAt(a, '03:00:00.000');
    runWaitsFor = Promise.resolve();
    return { a, b, end };
  }

  it.for(['ran', 'failed'])(
    'skips due times on other instances until the outcome is "%s"',
    async (outcome) => {
      const { a, b, end } = await longRun();
      await world.clock.advance(300_000);
      expect(world.store.keys()).toContain(marker);
      await fireAt(b, '03:05:00.000');
      end(outcome === 'failed' ? Promise.reject(new Error('job failed')) : undefined);
      await world.clock.settle();
      expect(signal?.aborted).toBe(false);
      await fireAt(b, '03:10:00.000');
      expect(runs).toEqual(['sync 03:00:00.000', 'sync 03:10:00.000']);
      expect([outcomes(a), outcomes(b)]).toEqual([{ [outcome]: 1 }, { busy: 1, ran: 1 }]);
    },
  );

  it('logs the due times that its own run delays, and skips them even without the marker', async () => {
    const { a, end } = await longRun();
    await world.client('').kv.delete(marker);
    await fireAt(a, '03:05:00.000');
    expect(outcomes(a)).toEqual({ busy: 1 });
    expect(world.logs.has('its earlier run in this instance has not ended')).toBe(true);
    end();
    await world.clock.settle();
    await fireAt(a, '03:10:00.000');
    expect(outcomes(a)).toEqual({ busy: 1, ran: 2 });
  });

  it('keeps the marker of a run that outlasts the shutdown, until the run ends', async () => {
    const { a, b, end } = await longRun();
    await world.close(a);
    await fireAt(b, '03:05:00.000');
    expect(outcomes(b)).toEqual({ busy: 1 });
    expect(world.logs.has('the marker expires within 60 s')).toBe(true);
    await world.clock.advance(61_000);
    await fireAt(b, '03:10:00.000');
    expect(outcomes(b)).toEqual({ busy: 2 });
    end();
    await world.clock.settle();
    await fireAt(b, '03:15:00.000');
    expect(outcomes(b)).toEqual({ busy: 2, ran: 1 });
  });

  it('runs a due time that it claimed as the shutdown began, and removes the marker', async () => {
    const a = await start();
    const respond = world.store.holdAnswer('txn');
    await fireAt(a, '03:00:00.000');
    const closing = a.close();
    await world.clock.settle();
    respond();
    await world.close({ close: () => closing });
    expect(runs).toHaveLength(1);
    expect(world.store.keys()).not.toContain(marker);
  });

  it('aborts the stop signal before the marker expires in an outage', async () => {
    const { end } = await longRun();
    world.store.partition();
    await world.clock.advance(55_000);
    expect(signal?.aborted).toBe(true);
    expect(world.store.keys()).toContain(marker);
    expect(world.logs.has("schedule 'sync' is still running")).toBe(true);
    world.store.heal();
    end();
  });

  it.for(['global', 'app'] as const)(
    'shares the marker with the scope %s during a migration',
    async (scope) => {
      const { schedules } = world.client('', world.clock, {
        app: 'shop',
        env: 'prod',
        cache: false,
        report: false,
      });
      const migrating = { scope: 'app', migrateFrom: 'global' } as const;
      const first = await schedules.markRunning('sync', { scope });
      expect(await schedules.markRunning('sync', migrating)).toBeNull();
      await first?.revoke();
      expect(await schedules.markRunning('sync', migrating)).not.toBeNull();
      expect(await schedules.markRunning('sync', { scope })).toBeNull();
    },
  );
});

describe('@CronOnce after its time', () => {
  function providerOf(options: Partial<CronOnceOptions> = {}): new () => object {
    class Late {
      @CronOnce('0 * * * *', { name: 'sync', timeZone: 'UTC', ...options })
      async sync(@ScheduledAt() at?: Date): Promise<void> {
        await Promise.resolve(runs.push(`${at?.toISOString().slice(11, 16)} at ${now()}`));
      }
    }
    return Late;
  }

  /** Moves the timers of the scheduler and of the SDK together. */
  async function seconds(count: number): Promise<void> {
    for (let left = count; left > 0; left -= 1) {
      await vi.advanceTimersByTimeAsync(1_000);
      await world.clock.advance(1_000);
    }
  }

  it.for([
    [{}, ['03:00 at 03:00:05.000']],
    [{ initialDelay: 3_000 }, []],
    [{ disabled: true }, []],
  ] as const)('runs at a start with %j: %j', async ([options, expected]) => {
    await world.close(await start([providerOf()]));
    vi.setSystemTime('2026-03-01T03:00:05Z');
    await start([providerOf(options)]);
    await seconds(40);
    expect(runs).toEqual(expected);
  });

  it('retries after an outage, and counts that once', async () => {
    const application = await start([providerOf()]);
    await seconds(119);
    world.store.partition();
    await seconds(20);
    world.store.heal();
    await seconds(40);
    expect([runs.length, outcomes(application)]).toEqual([1, { unavailable: 1, ran: 1 }]);
  });

  it('runs nothing that was due during a short stop of the timer', async () => {
    const timer = jobOf(await start([providerOf({ catchUp: '6h' })]));
    await seconds(118);
    await timer.stop();
    await seconds(4);
    timer.start();
    await seconds(60);
    expect(runs).toEqual([]);
  });

  it.for([
    ['02:59:00', []],
    ['03:01:00', ['03:00']],
  ] as const)('with a disabled timer that was created at %s, catches up %j', async ([time, expected]) => {
    await world.close(await start([providerOf({ catchUp: '6h' })]));
    vi.setSystemTime(`2026-03-01T${time}Z`);
    const timer = jobOf(await start([providerOf({ catchUp: '6h', disabled: true })]));
    await seconds(120);
    timer.start();
    await seconds(20);
    expect(runs.map((run) => run.slice(0, 5))).toEqual(expected);
  });

  it('runs although the application has restarted the timer since', async () => {
    const application = await start([providerOf()]);
    await seconds(119);
    world.store.partition();
    await seconds(10);
    jobOf(application).setTime(jobOf(application).cronTime);
    world.store.heal();
    await seconds(10);
    expect(runs).toHaveLength(1);
  });
});

describe('@CronOnce with catchUp', () => {
  @Injectable()
  class Hourly {
    @CronOnce('0 * * * *', { name: 'sync', timeZone: 'UTC', catchUp: '6h' })
    async sync(@ScheduledAt() at?: Date): Promise<void> {
      await Promise.resolve(runs.push(`${at?.toISOString().slice(11, 16)} at ${now()}`));
    }
  }

  const stored = async () => jobRows.record.decode((await world.client().kv.get(record))!.text);

  it('logs the misses of an outage, and runs the newest one once with its time', async () => {
    await world.close(await start([Hourly]));
    vi.setSystemTime('2026-03-01T05:10:00Z');
    await start([Hourly]);
    await start([Hourly]);
    expect(runs).toEqual(['05:00 at 05:10:00.000']);
    expect(world.logs.has("warn schedule 'sync' missed 3 runs from 2026-03-01T03:00")).toBe(true);
    expect((await stored()).entries).toMatchObject([
      { state: 'missed', count: 2 },
      { state: 'succeeded', trigger: 'catch-up' },
    ]);
  });

  it('catches up nothing that was due while the application had stopped the timer', async () => {
    const timer = jobOf(await start([Hourly]));
    await timer.stop();
    await pass(600_000);
    await world.clock.advance(600_000);
    timer.start();
    await world.clock.advance(60_000);
    expect(runs).toEqual([]);
    expect((await stored()).entries).toMatchObject([{ state: 'missed' }]);
  });

  it('runs for a request, and leaves no record of a disabled job', async () => {
    await start();
    world.store.putKey(
      'schedules/sync/request',
      jobRows.request.encode({ id: 'r', at: Date.now(), by: 'ann' }),
    );
    await world.clock.settle();
    expect(runs).toEqual(['sync 02:58:00.000']);
    expect(world.store.keys()).toEqual([record]);
  });
});

describe('@CronOnce in a zone with summer time', () => {
  class Nightly {
    @CronOnce('30 1 * * *', { name: 'twice', timeZone: 'America/New_York' })
    async twice(): Promise<void> {
      await Promise.resolve(runs.push(new Date().toISOString().slice(5, 19)));
    }
    @CronOnce('30 2 * * *', { name: 'never', timeZone: 'America/New_York' })
    async never(): Promise<void> {
      await Promise.resolve(runs.push(new Date().toISOString().slice(5, 19)));
    }
  }

  it.each([
    // 1:30 occurs twice, and the job runs at the first one.
    ['2026-11-01T00:00:00Z', ['11-01T05:30:00', '11-01T07:30:00', '11-02T06:30:00', '11-02T07:30:00']],
    // 2:30 does not occur. The job runs when the clocks change, at 7:00 UTC.
    ['2026-03-08T00:00:00Z', ['03-08T06:30:00', '03-08T07:00:00', '03-09T05:30:00', '03-09T06:30:00']],
  ])('from %s on', async (from, expected) => {
    vi.setSystemTime(from);
    await start([Nightly]);
    await start([Nightly]);
    await pass(36 * 3_600_000);
    expect(runs).toEqual(expected);
  });
});
