import { Module, type Type } from '@nestjs/common';
import { LazyModuleLoader } from '@nestjs/core';
import { Cron, Interval, ScheduleModule, SchedulerRegistry, Timeout } from '@nestjs/schedule';
import { type TestingModule } from '@nestjs/testing';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { decorated } from '../methods/testing/decorated.js';
import { NestWorld } from '../methods/testing/nest-world.js';
import { CronOnce } from './cron-once.js';
import { type CronOptions } from './cron-options.js';
import { LeaderCron } from './leader-cron.js';

let world: NestWorld;
beforeEach(() => void (world = new NestWorld()));
afterEach(async () => {
  await world.closeAll();
  vi.unstubAllEnvs();
});

const workerWith = (...decorators: readonly unknown[]) => decorated(() => undefined, ...decorators);
const start = (provider: Type): Promise<TestingModule> =>
  world.start({ imports: [ScheduleModule.forRoot()], providers: [provider] });

/** Replaces the method by a function without its metadata. */
function Traced(_target: object, _key: string, descriptor: PropertyDescriptor): void {
  const method = descriptor.value as () => unknown;
  descriptor.value = function (this: unknown): unknown {
    return method.call(this);
  };
}

const daily = '0 3 * * *';
const utc = { timeZone: 'UTC' };

it('fails the start if two methods have one @CronOnce name, also where the scheduler does not notice', async () => {
  const Worker = workerWith(CronOnce(daily, { name: 'bills', ...utc }));
  class Other extends Worker {}
  const imports = [ScheduleModule.forRoot({ cronJobs: false })];
  await expect(world.start({ imports, providers: [Worker, Other] })).rejects.toThrow(
    "Worker.work and Other.work both have the job name 'bills'",
  );
});

describe.for([
  ['@CronOnce', (options: CronOptions = utc) => CronOnce(daily, { name: 'bills', ...options })],
  ['@LeaderCron', (options: CronOptions = utc) => LeaderCron(daily, { election: 'billing', ...options })],
] as const)('%s', ([, ours]) => {
  it.for([
    ['above another job', () => [ours(), CronOnce(daily, { name: 'other', ...utc })]],
    ['above another job and a wrapper', () => [ours(), Traced, CronOnce(daily, { name: 'other', ...utc })]],
    ['above @Cron', () => [ours(), Cron(daily)]],
    ['above @Timeout', () => [ours(), Timeout(1_000)]],
    ['below @Cron', () => [Cron(daily), ours()]],
    ['below @Interval and a wrapper', () => [Interval(1_000), Traced, ours()]],
    ['below a wrapper and @Cron', () => [Traced, Cron(daily), ours()]],
  ] as const)('fails the start %s', async ([, decorators]) => {
    await expect(start(workerWith(...decorators()))).rejects.toThrow(
      'Worker.work has two schedule decorators',
    );
  });

  it('needs timeZone or utcOffset on a machine that does not use UTC', async () => {
    vi.stubEnv('TZ', 'Asia/Shanghai');
    await expect(start(workerWith(ours({})))).rejects.toThrow("set timeZone: 'Asia/Shanghai'");
    for (const options of [utc, { utcOffset: 0 }]) {
      const app = await start(workerWith(ours(options)));
      expect(app.get(SchedulerRegistry).getCronJobs().size).toBe(1);
    }
  });

  it('fails each load of its lazy module, and of no other', async () => {
    @Module({ providers: [workerWith(ours())] })
    class Jobs {}
    @Module({ imports: [Jobs] })
    class Importer {}
    @Module({})
    class Other {}
    const loader = (await start(class {})).get(LazyModuleLoader);
    for (const module of [Importer, Importer, Jobs])
      await expect(loader.load(() => module)).rejects.toThrow('the job Worker.work would never run');
    await expect(loader.load(() => Other)).resolves.toBeDefined();
  });

  it("starts with a test's spy on the method", async () => {
    const Worker = workerWith(ours());
    const app = await world.compile({ imports: [ScheduleModule.forRoot()], providers: [Worker] });
    vi.spyOn(app.get(Worker), 'work');
    await app.init();
    expect(app.get(SchedulerRegistry).getCronJobs().size).toBe(1);
  });
});
