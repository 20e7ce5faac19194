import 'reflect-metadata';
import { ScheduleModule } from '@nestjs/schedule';
import { Test } from '@nestjs/testing';
import { afterEach, expect, it, vi } from 'vitest';
import { configClass } from '../../config/model/config-class.js';
import { ConclaveModule, getConfigToken, LeaderCron, WithLock } from '../../nest/index.js';
import { TestConclave } from './test-conclave.js';
import { TestConclaveModule } from './test-conclave.module.js';

afterEach(() => vi.useRealTimers());

const Billing = configClass({ name: 'Billing', namespace: 'billing', validate: (value) => ({ value }) });

class Invoices {
  @LeaderCron('0 0 1 1 *', { election: 'billing' })
  @WithLock('invoices')
  send(): Promise<string | undefined> {
    return Promise.resolve('sent');
  }
}

it.each([true, false])('publishes and fires jobs under fake timers, with cronJobs: %s', async (cronJobs) => {
  vi.useFakeTimers({
    toFake: ['setTimeout', 'setInterval', 'setImmediate', 'queueMicrotask', 'Date', 'performance'],
  });
  const imports = [
    TestConclaveModule.with({ config: { billing: { retries: 5 } } }),
    ConclaveModule.forFeature([Billing]),
    ScheduleModule.forRoot({ cronJobs }),
  ];
  const application = await (
    await Test.createTestingModule({ imports, providers: [Invoices] }).compile()
  ).init();
  await application.get(TestConclave).publish('billing', { retries: 7 });
  expect(application.get(getConfigToken(Billing))).toMatchObject({ value: { retries: 7 } });
  expect(await application.get(TestConclave).fireCron('Invoices.send')).toBe('sent');
  await expect(application.close()).resolves.toBeUndefined();
});
