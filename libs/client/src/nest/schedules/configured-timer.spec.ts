import { ScheduleModule, SchedulerRegistry } from '@nestjs/schedule';
import { Test } from '@nestjs/testing';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { configClass } from '../../config/model/config-class.js';
import { type CronSchedule } from '../../services/jobs/schedule-source.js';
import { TestConclave } from '../../testing/nest/test-conclave.js';
import { TestConclaveModule } from '../../testing/nest/test-conclave.module.js';
import { decorated } from '../methods/testing/decorated.js';
import { ConclaveModule } from '../module/conclave.module.js';
import { CronOnce } from './cron-once.js';

afterEach(() => void vi.unstubAllEnvs());

const Purge = configClass({
  name: 'Purge',
  namespace: 'purge',
  validate: (value) => ({ value: value as unknown as CronSchedule }),
});

const hourly = (minute: number) => ({ expression: `${minute} * * * *` });

/** @param isStoppedAtOnce stops the timer before the stored schedule has arrived. */
async function start(values: { expression: string }, { disabled = false, isStoppedAtOnce = false } = {}) {
  const job = CronOnce(Purge, { name: 'purge', schedule: (config) => config, disabled });
  const imports = [
    TestConclaveModule.with({ config: { purge: values } }),
    ConclaveModule.forFeature([Purge]),
    ScheduleModule.forRoot(),
  ];
  const app = await Test.createTestingModule({
    imports,
    providers: [decorated(() => undefined, job)],
  }).compile();
  await app.init();
  onTestFinished(() => app.close());
  const timer = app.get(SchedulerRegistry).getCronJob('purge');
  if (isStoppedAtOnce) void timer.stop();
  const conclave = app.get(TestConclave);
  /** The timer's expression, or `stopped`. */
  const state = async () => {
    await conclave.fake.advance(0);
    return timer.isActive ? timer.cronTime.source : 'stopped';
  };
  return { timer, conclave, state };
}

it.for([{ isStoppedAtOnce: true }, { disabled: true }])(
  'stays stopped from the start with %o',
  async (options) => {
    const { timer, state } = await start(hourly(5), options);
    expect(await state()).toBe('stopped');
    timer.start();
    expect(await state()).toBe('5 * * * *');
  },
);

it('stays stopped at a release, and starts with the schedule of that release', async () => {
  const { timer, conclave, state } = await start(hourly(5));
  await conclave.publish('purge', hourly(10));
  expect(await state()).toBe('10 * * * *');
  void timer.stop();
  await conclave.publish('purge', hourly(15));
  expect(await state()).toBe('stopped');
  timer.start();
  expect(await state()).toBe('15 * * * *');
});

it('runs only if the schedule enables it too', async () => {
  const { timer, conclave, state } = await start(hourly(5));
  await conclave.publish('purge', { enabled: false });
  await state();
  timer.start();
  expect(await state()).toBe('stopped');
  await conclave.publish('purge', { enabled: true });
  expect(await state()).toBe('5 * * * *');
});

it('needs a time zone for a daily schedule, at the start and in a release', async () => {
  vi.stubEnv('TZ', 'Asia/Shanghai');
  const daily = { expression: '0 3 * * *' };
  await expect(start(daily)).rejects.toThrow("set timeZone: 'Asia/Shanghai'");
  const { conclave, state } = await start(hourly(5));
  await conclave.publish('purge', daily);
  expect(await state()).toBe('5 * * * *');
  await conclave.publish('purge', { timeZone: 'UTC' });
  expect(await state()).toBe('0 3 * * *');
});
