import { createRequire } from 'node:module';
import { type DynamicModule, type Provider } from '@nestjs/common';
import { ScheduleModule, SchedulerRegistry } from '@nestjs/schedule';
import { type TestingModule } from '@nestjs/testing';
import type * as Cron from 'cron';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { NestWorld } from '../methods/testing/nest-world.js';
import { LeaderCron } from './leader-cron.js';

// The scheduler has its own version of this package.
const schedulerFile = createRequire(import.meta.url).resolve('@nestjs/schedule');
const { CronJob } = createRequire(schedulerFile)('cron') as typeof Cron;
type CronJob = Cron.CronJob;

class Report {
  runs = 0;

  @LeaderCron('* * * * *', { election: 'reports', timeZone: 'UTC' })
  async send(): Promise<void> {
    this.runs += 1;
  }
}

let world: NestWorld;
let warnings: string[];

beforeEach(() => {
  vi.useFakeTimers({
    toFake: ['Date', 'setTimeout', 'clearTimeout'],
    now: Date.parse('2026-03-01T00:00:30Z'),
  });
  world = new NestWorld();
  warnings = [];
  vi.spyOn(process, 'emitWarning').mockImplementation((warning) => void warnings.push(String(warning)));
});
afterEach(async () => {
  await world.closeAll();
  vi.restoreAllMocks();
  vi.useRealTimers();
});

function start(scheduler: DynamicModule = ScheduleModule.forRoot()): Promise<TestingModule> {
  return world.start({ imports: [scheduler], providers: [Report] });
}

async function runsInOneMinute(application: TestingModule): Promise<number> {
  await vi.advanceTimersByTimeAsync(60_000);
  await world.clock.settle();
  return application.get(Report).runs;
}

/** Changes each timer that the scheduler creates. */
function changeTimers(change: (timer: CronJob) => void): void {
  const from = CronJob.from.bind(CronJob);
  vi.spyOn(CronJob, 'from').mockImplementation((parameters) => {
    const timer = from(parameters);
    change(timer as CronJob);
    return timer;
  });
}

describe('a changed scheduler', () => {
  it('causes no warning while it is unchanged', async () => {
    expect([await runsInOneMinute(await start()), warnings]).toEqual([1, []]);
  });

  it.for(['cronTime', 'fireOnTick', 'lastDate', 'setTime', 'start', 'isActive'])(
    'fails the start without the member %s of a timer, and names the versions',
    async (member) => {
      changeTimers((timer) => {
        const members = Object.getOwnPropertyDescriptors(CronJob.prototype) as PropertyDescriptorMap;
        Reflect.deleteProperty(members, member);
        Reflect.deleteProperty(timer, member);
        Object.setPrototypeOf(timer, Object.create(Object.prototype, members) as object);
      });
      await expect(start()).rejects.toThrow(
        new RegExp(`@conclave/client \\d.* cannot use ${member}.* in cron \\d.*, so jobs would not run`),
      );
    },
  );

  it('runs the job, and warns, if it adds timers in another way', async () => {
    const registry = new SchedulerRegistry();
    const { addCronJob } = SchedulerRegistry.prototype;
    // The SDK's replacement has no effect, as if the scheduler did not call it.
    Object.defineProperty(registry, 'addCronJob', { get: () => addCronJob, set: () => undefined });
    const scheduler = ScheduleModule.forRoot();
    const providers = scheduler.providers!.map((provider): Provider =>
      provider === SchedulerRegistry ? { provide: SchedulerRegistry, useValue: registry } : provider,
    );
    expect(await runsInOneMinute(await start({ ...scheduler, providers }))).toBe(1);
    expect(warnings).toEqual([expect.stringContaining('the calls of addCronJob in @nestjs/schedule')]);
  });

  it('runs the job, and warns, if its timer has no context', async () => {
    changeTimers((timer) => Reflect.deleteProperty(timer, 'context'));
    expect(await runsInOneMinute(await start())).toBe(1);
    expect(warnings).toEqual([expect.stringContaining('the timer of Report.send')]);
  });

  it('warns if its options cannot be found', async () => {
    const scheduler = ScheduleModule.forRoot();
    vi.spyOn(ScheduleModule, 'forRoot').mockReturnValue({ module: ScheduleModule });
    expect(await runsInOneMinute(await start(scheduler))).toBe(1);
    expect(warnings).toEqual([expect.stringContaining('the options of ScheduleModule')]);
  });
});

describe('a timer with the members of cron 3', () => {
  /** Gives the timer the property `running` instead of `isActive`. */
  function useRunning(timer: CronJob): void {
    Object.defineProperties(timer, {
      isActive: { value: undefined },
      running: { get: () => Reflect.get(CronJob.prototype, 'isActive', timer) },
    });
  }

  it.for([
    { options: {}, runs: 1 },
    // The schedulers with cron 3 ignore this option.
    { options: { initialDelay: 3_600_000 }, runs: 1 },
    { options: { disabled: true }, runs: 0 },
  ])('is started after a failed first start, unless it is disabled: $options', async ({ options, runs }) => {
    class Export {
      runs = 0;

      @LeaderCron('* * * * *', { election: 'exports', timeZone: 'UTC', ...options })
      async send(): Promise<void> {
        this.runs += 1;
      }
    }
    changeTimers((timer) => {
      useRunning(timer);
      void timer.stop();
    });
    const providers = [{ provide: Report, useClass: Export }];
    const application = await world.start({ imports: [ScheduleModule.forRoot()], providers });
    expect(await runsInOneMinute(application)).toBe(runs);
  });

  it("stays stopped if the application's addCronJob stops it", async () => {
    changeTimers(useRunning);
    const { addCronJob } = SchedulerRegistry.prototype;
    vi.spyOn(SchedulerRegistry.prototype, 'addCronJob').mockImplementation(function (
      this: SchedulerRegistry,
      name,
      timer,
    ) {
      void timer.stop();
      addCronJob.call(this, name, timer);
    });
    expect(await runsInOneMinute(await start())).toBe(0);
  });
});
