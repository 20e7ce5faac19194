import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { repositoryRoot } from '../../members/member-process.js';
import { type ConfigRef, type LockHandle } from '@conclave/client';
import { ConclaveModule, ConfigClass, ConfigKey, HeldLock, InjectConfig } from '@conclave/client/nest';
import { LeaderCron, WithLock } from '@conclave/client/nest';
import { TestConclaveModule } from '@conclave/client/testing/nest';
import { Injectable, Logger, Module } from '@nestjs/common';
import { ScheduleModule } from '@nestjs/schedule';
import { Test } from '@nestjs/testing';
import { IsInt, Max } from 'class-validator';

@ConfigClass({ namespace: 'billing' })
export class BillingConfig {
  @ConfigKey('retry.max', { default: 3 })
  @IsInt()
  @Max(10)
  retryMax!: number;
}

@Injectable()
export class Billing {
  /** `config.value` is the latest release that passed validation. */
  constructor(@InjectConfig(BillingConfig) readonly config: ConfigRef<BillingConfig>) {}

  /** One instance at a time pays an invoice. Send the token to the ledger, which rejects older ones. */
  @WithLock((id: string) => `invoice/${id}`, { wait: '5s' })
  async pay(id: string, @HeldLock() held?: LockHandle): Promise<bigint | undefined> {
    return held?.token;
  }

  /** Runs at 03:00 UTC, on the leader only. */
  @LeaderCron('0 3 * * *', { election: 'billing', timeZone: 'UTC' })
  async nightly(): Promise<void> {
    Logger.log(`billing runs with up to ${this.config.value.retryMax} retries`);
  }
}

@Module({
  imports: [
    ScheduleModule.forRoot(),
    ConclaveModule.forRoot({ endpoints: ['127.0.0.1:2379'], app: 'shop', env: 'dev', scope: 'app' }),
    ConclaveModule.forFeature([BillingConfig]),
  ],
  providers: [Billing],
})
export class AppModule {} // in main.ts: app.enableShutdownHooks()

it('pays with the newest configuration', async () => {
  const testing = await Test.createTestingModule({
    imports: [
      TestConclaveModule.with({ config: { billing: { 'retry.max': 5 } } }),
      ScheduleModule.forRoot(),
      ConclaveModule.forFeature([BillingConfig]),
    ],
    providers: [Billing],
  }).compile();
  const app = await testing.init();
  expect(app.get(Billing).config.value.retryMax).toBe(5);
  expect(typeof (await app.get(Billing).pay('7'))).toBe('bigint');
  await app.close();
});

it('is the sample in the NestJS quickstart', () => {
  const own = readFileSync(fileURLToPath(import.meta.url), 'utf8');
  const page = readFileSync(join(repositoryRoot, 'docs/getting-started/nest-quickstart.md'), 'utf8');
  const [, program] = /```ts\n(.*?)```/s.exec(page) ?? [];
  expect(program?.length).toBeGreaterThan(1_000);
  expect(own).toContain(program);
});
