import { jobRows } from '@conclave/config-model';
import { Injectable, Module, type ModuleMetadata } from '@nestjs/common';
import { ScheduleModule, SchedulerRegistry } from '@nestjs/schedule';
import { type TestingModule } from '@nestjs/testing';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { UnauthorizedError } from '../../base/errors.js';
import { nodeRuntime } from '../../base/runtime.js';
import { JobLedger } from '../../services/jobs/job-ledger.js';
import { type RunOutcome } from '../../services/jobs/job-runner.js';
import { WithLock } from '../locks/with-lock.js';
import { LeaderSignal } from '../methods/marked-parameters.js';
import { NestWorld } from '../methods/testing/nest-world.js';
import { Connections } from '../module/connections.js';
import { applicationOf } from '../shutdown/application.js';
import { LeaderCron } from './leader-cron.js';

@Injectable()
class Jobs {
  runs = 0;
  signal: AbortSignal | undefined;
  waitsFor: Promise<void> = Promise.resolve();

  @LeaderCron('0 3 * * *', { election: 'nightly', name: 'nightly', timeZone: 'Asia/Tokyo' })
  async nightly(@LeaderSignal() signal?: AbortSignal): Promise<void> {
    this.runs += 1;
    this.signal = signal;
    await this.waitsFor;
  }

  @LeaderCron('*/5 * * * *', { election: 'nightly', disabled: true })
  async unnamed(): Promise<void> {
    this.runs += 1_000;
    return Promise.resolve();
  }
}

let world: NestWorld;
beforeEach(() => {
  vi.useFakeTimers({ toFake: ['Date', 'setTimeout', 'clearTimeout'] });
  vi.setSystemTime('2026-03-01T17:59:00Z'); // 2:59 in Tokyo
  world = new NestWorld();
});
afterEach(async () => {
  await world.closeAll();
  vi.useRealTimers();
});

const start = (): Promise<TestingModule> =>
  world.start({ imports: [ScheduleModule.forRoot()], providers: [Jobs] });

async function entriesOf(name: string) {
  return jobRows.record.decode((await world.client().kv.get(`schedules/${name}/record`))!.text).entries;
}

async function pass(ms: number): Promise<void> {
  await vi.advanceTimersByTimeAsync(ms);
  await world.clock.settle();
}

function outcomes(application: TestingModule): Partial<Record<RunOutcome, number>> {
  return Object.fromEntries(applicationOf(application.get(Connections)).jobs.outcomes().get('nightly') ?? []);
}

const day = 24 * 3_600_000;

describe('@LeaderCron', () => {
  it.each([
    { isLost: false, runs: 1 },
    { isLost: true, runs: 0 },
  ])('above @WithLock runs after a wait only if the instance still leads: %o', async ({ isLost, runs }) => {
    @Injectable()
    class Locked {
      runs = 0;

      @LeaderCron('0 3 * * *', { election: 'nightly', timeZone: 'Asia/Tokyo' })
      @WithLock('index')
      async nightly(): Promise<number | undefined> {
        return Promise.resolve((this.runs += 1));
      }
    }
    const application = await world.start({ imports: [ScheduleModule.forRoot()], providers: [Locked] });
    const { locks, elections } = world.client();
    const held = await locks.mutex('index').acquire();
    await pass(60_000);
    if (isLost) world.store.deleteKey((await elections.election('nightly').leader())!.key);
    await world.clock.advance(100);
    await held.release();
    await world.clock.advance(100);
    expect(application.get(Locked).runs).toBe(runs);
  });

  it('runs in the leader only, and in the next one after it', async () => {
    const [a, b] = [await start(), await start()];
    await pass(60_000);
    expect([a.get(Jobs).runs, b.get(Jobs).runs]).toEqual([1, 0]);
    expect([outcomes(a), outcomes(b)]).toEqual([{ ran: 1 }, { following: 1 }]);
    await world.close(a);
    await pass(day);
    expect([a.get(Jobs).runs, b.get(Jobs).runs]).toEqual([1, 1]);
    expect(outcomes(b)).toEqual({ following: 1, ran: 1 });
  });

  it('tells a run that outlives the leadership, counts it as failed, and the scheduler logs it', async () => {
    const [a, b] = [await start(), await start()];
    const jobs = a.get(Jobs);
    let end = (): void => undefined;
    jobs.waitsFor = new Promise((resolve) => (end = resolve));
    await pass(60_000);
    expect(jobs.signal?.aborted).toBe(false);
    const [leader] = world.store.keys();
    world.store.deleteKey(leader ?? '');
    await world.clock.settle();
    expect(jobs.signal?.aborted).toBe(true);
    end();
    await world.clock.settle();
    expect(outcomes(a)).toEqual({ failed: 1 });
    expect(world.logs.has("leadership of 'nightly' is lost")).toBe(true);
    await pass(day);
    expect([jobs.runs, b.get(Jobs).runs]).toEqual([1, 1]);
  });

  it('begins nothing once the application ends, although it still leads and its timer still fires', async () => {
    const a = await start();
    const jobs = a.get(Jobs);
    const job = a.get(SchedulerRegistry, { strict: false }).getCronJob('nightly');
    await applicationOf(a.get(Connections)).stopScheduling();
    expect(applicationOf(a.get(Connections)).roles.all()[0]?.leadership).toBeDefined();
    await job.fireOnTick();
    expect(jobs.runs).toBe(0);
    expect(outcomes(a)).toEqual({ stopping: 1 });
  });

  it('records the results of the leader, which also runs a request', async () => {
    const [leader, follower] = [await start(), await start()];
    await pass(120_000);
    leader.get(Jobs).waitsFor = Promise.reject(new RangeError('secret'));
    world.store.putKey(
      'schedules/nightly/request',
      jobRows.request.encode({ id: 'r', at: Date.now(), by: 'ann' }),
    );
    await leader.get(Jobs).waitsFor.catch(() => world.clock.settle());
    expect([leader.get(Jobs).runs, follower.get(Jobs).runs]).toEqual([2, 0]);
    expect(await entriesOf('nightly')).toMatchObject([
      { state: 'succeeded' },
      { id: 'r', state: 'failed', error: 'RangeError' },
    ]);
  });

  it.each([
    { isExpired: false, runs: 1 },
    { isExpired: true, runs: 0 },
  ])('runs a request from before its election only while that is stored: %o', async ({ isExpired, runs }) => {
    const former = await start();
    const rival = world.client().elections.election('nightly').campaign();
    await world.clock.settle();
    world.store.deleteKey((await world.client().elections.election('nightly').leader())!.key);
    const leadership = await rival;
    await world.clock.advance(1_000);
    const key = 'schedules/nightly/request';
    world.store.putKey(key, jobRows.request.encode({ id: 'r', at: Date.now(), by: 'ann' }));
    await world.clock.advance(15_000);
    expect(former.get(Jobs).runs).toBe(0);
    if (isExpired) world.store.deleteKey(key);
    const claim = vi.spyOn(JobLedger.prototype, 'claim');
    onTestFinished(() => claim.mockRestore());
    await leadership.resign();
    await world.clock.advance(100);
    expect(claim).toHaveBeenCalledTimes(runs);
    expect(former.get(Jobs).runs).toBe(runs);
    expect(await entriesOf('nightly')).toHaveLength(runs);
  });

  it('has a record as soon as it has a leader, so that a run can be requested', async () => {
    await start();
    await world.clock.advance(100);
    expect(await entriesOf('nightly')).toEqual([]);
  });

  it('runs a request whose claim was denied, once the permission is granted', async () => {
    const leader = await start();
    await world.clock.advance(1_000);
    const denied = new UnauthorizedError('permission denied', { reason: 'PermissionDenied' });
    const txn = vi.spyOn(world.store, 'txn').mockRejectedValue(denied);
    world.store.putKey(
      'schedules/nightly/request',
      jobRows.request.encode({ id: 'r', at: Date.now(), by: 'ann' }),
    );
    await world.clock.advance(2_000);
    expect(leader.get(Jobs).runs).toBe(0);
    txn.mockRestore();
    await world.clock.advance(15_000);
    expect(leader.get(Jobs).runs).toBe(1);
  });

  it('runs although its record is denied, and warns once', async () => {
    const txn = world.store.txn.bind(world.store);
    const denied = new UnauthorizedError('permission denied', { reason: 'PermissionDenied' });
    vi.spyOn(world.store, 'txn').mockImplementation((request, options) =>
      JSON.stringify(request, (_, value) => (typeof value === 'bigint' ? 0 : value)).includes(
        [...Buffer.from('schedules/')].join(),
      )
        ? Promise.reject(denied)
        : txn(request, options),
    );
    const leader = await start();
    await pass(2 * 86_400_000);
    expect(leader.get(Jobs).runs).toBe(2);
    expect(world.logs.lines.filter((line) => line.includes("'nightly' cannot be recorded"))).toHaveLength(1);
  });

  it('passes the options of @Cron on', async () => {
    const a = await start();
    const registry = a.get(SchedulerRegistry, { strict: false });
    expect([...registry.getCronJobs().values()].map((job) => job.isActive).sort()).toEqual([false, true]);
    expect(registry.getCronJob('nightly').nextDate().toUTC().toISO()).toBe('2026-03-01T18:00:00.000Z');
  });
});

describe('@LeaderCron that is registered twice', () => {
  let runs: string[];
  let waitsFor: Promise<void>;

  @Injectable()
  class Report {
    @LeaderCron('* * * * *', { election: 'reports', timeZone: 'UTC', waitForCompletion: true })
    async send(): Promise<void> {
      runs.push(this.constructor.name);
      await waitsFor;
    }
  }
  class OtherReport extends Report {}

  function moduleOf(metadata: ModuleMetadata): new () => object {
    class Part {}
    Module(metadata)(Part);
    return Part;
  }
  const scheduler = () => moduleOf({ imports: [ScheduleModule.forRoot()] });
  const owner = () => moduleOf({ providers: [Report] });

  async function startAtJobTime(metadata: ModuleMetadata): Promise<TestingModule> {
    runs = [];
    waitsFor = Promise.resolve();
    const clock = {
      ...nodeRuntime.clock,
      wall: () => Date.now(),
      setTimer: world.clock.setTimer.bind(world.clock),
    };
    return world.start(metadata, { clock });
  }

  it.each([
    ['two schedulers', () => ({ imports: [scheduler(), scheduler(), owner()] })],
    ['two modules that provide the class', () => ({ imports: [scheduler(), owner(), owner()] })],
    ['both', () => ({ imports: [scheduler(), scheduler(), owner(), owner()] })],
    [
      'an alias',
      () => ({ imports: [scheduler()], providers: [Report, { provide: 'r', useExisting: Report }] }),
    ],
  ])(
    'runs once per due time with %s and records it once, and runs on each direct call',
    async (_, metadata) => {
      const application = await startAtJobTime(metadata());
      await pass(120_000);
      expect([runs.length, (await entriesOf('Report.send')).length]).toEqual([2, 2]);
      await application.get(Report).send();
      await application.get(Report).send();
      expect(runs).toHaveLength(4);
    },
  );

  it('still runs a subclass and a provider with another token', async () => {
    const providers = [Report, OtherReport, { provide: 'tenant', useClass: Report }];
    await startAtJobTime({ imports: [scheduler(), scheduler()], providers });
    await pass(60_000);
    expect(runs.sort()).toEqual(['OtherReport', 'Report', 'Report']);
  });

  it('runs a job with the same default name in its own election, and warns', async () => {
    class Namesake {
      async send(): Promise<void> {
        runs.push('namesake');
        await waitsFor;
      }
    }
    Object.defineProperty(Namesake, 'name', { value: 'Report' });
    const { prototype } = Namesake;
    const descriptor = Object.getOwnPropertyDescriptor(prototype, 'send')!;
    LeaderCron('* * * * *', { election: 'other', timeZone: 'UTC' })(prototype, 'send', descriptor);
    Object.defineProperty(prototype, 'send', descriptor);
    const leadership = await world.client().elections.election('other').campaign();
    await startAtJobTime({ imports: [scheduler()], providers: [Report, Namesake] });
    await pass(60_000);
    expect(runs).toEqual(['Report']);
    await leadership.resign();
    await world.clock.settle();
    await pass(60_000);
    expect(runs.sort()).toEqual(['Report', 'Report', 'namesake']);
    expect(await entriesOf('Report.send')).toHaveLength(2);
    expect(world.logs.has("job name 'Report.send'", 'runs without a record')).toBe(true);
  });

  it('does not overlap a run with waitForCompletion', async () => {
    await startAtJobTime({ imports: [scheduler(), scheduler(), owner()] });
    let end = (): void => undefined;
    waitsFor = new Promise((resolve) => (end = resolve));
    await pass(180_000);
    expect(runs).toHaveLength(1);
    end();
  });
});

describe('@LeaderCron at a scheduled time', () => {
  let runs: string[];
  let waitsFor: Promise<void>;

  async function startWith(expression: string, timeZone = 'UTC'): Promise<TestingModule> {
    class Report {
      @LeaderCron(expression, { election: 'reports', name: 'report', timeZone, waitForCompletion: true })
      async send(): Promise<void> {
        runs.push(new Date().toISOString().slice(11, 16));
        await waitsFor;
      }
    }
    const clock = {
      monotonic: () => world.clock.monotonic(),
      wall: () => Date.now(),
      setTimer: world.clock.setTimer.bind(world.clock),
    };
    return world.start({ imports: [ScheduleModule.forRoot()], providers: [Report] }, { clock });
  }

  beforeEach(() => {
    runs = [];
    waitsFor = Promise.resolve();
  });

  it('is skipped during a requested run, with waitForCompletion', async () => {
    const application = await startWith('* * * * *');
    let end = (): void => undefined;
    waitsFor = new Promise((resolve) => (end = resolve));
    await pass(1_000);
    for (const id of ['first', 'second', 'third']) {
      world.store.putKey(
        'schedules/report/request',
        jobRows.request.encode({ id, at: Date.now(), by: 'ann' }),
      );
      await pass(1_000);
    }
    await pass(120_000);
    // The record takes the run's duration from the monotonic clock.
    await world.clock.advance(123_000);
    end();
    await pass(0);
    await pass(60_000);
    expect(runs).toEqual(['17:59', '18:02']);
    expect(applicationOf(application.get(Connections)).jobs.outcomes().get('report')?.get('busy')).toBe(2);
    expect((await entriesOf('report')).filter(({ trigger }) => trigger === undefined)).toMatchObject([
      { state: 'skipped', count: 2 },
      { state: 'succeeded' },
    ]);
  });

  it('gets no late run from a leader that starts after it', async () => {
    await world.close(await startWith('0 18 * * *'));
    await pass(65_000);
    await startWith('0 18 * * *');
    await world.clock.advance(60_000);
    expect(runs).toEqual([]);
  });

  // The parser resolves a repeated hour by the season in which it was first used, so each zone can show another fault.
  it.for([
    ['Europe/Berlin', '2026-10-25T00:20Z', '30 2 * * *', ['00:30']],
    ['Australia/Sydney', '2026-04-04T15:20Z', '30 2 * * *', ['15:30']],
    ['Australia/Sydney', '2026-04-04T15:20Z', '30 * * * *', ['15:30', '16:30']],
    ['Europe/Berlin', '2026-10-25T00:20Z', '30 * * * *', ['00:30', '01:30']],
  ] as const)('runs once in %s from %s with %s, after a restart in the repeated hour', async (row) => {
    const [timeZone, from, expression, expected] = row;
    vi.setSystemTime(from);
    const first = await startWith(expression, timeZone);
    await pass(15 * 60_000);
    await world.close(first);
    await pass(35 * 60_000);
    const second = await startWith(expression, timeZone);
    await pass(25 * 60_000);
    expect(runs).toEqual(expected);
    await second.get(SchedulerRegistry, { strict: false }).getCronJob('report').fireOnTick();
    await pass(0);
    expect(runs).toHaveLength(expected.length + 1);
  });
});
