import { ClosedError, currentLock } from '@conclave/client';
import {
  ConclaveModule,
  type ConclaveModuleOptions,
  ConfigClass,
  ConfigKey,
  CronOnce,
  HeldLock,
  InjectConfig,
  InjectResource,
  LeaderCron,
  LeaderOnly,
  OnConfigChange,
  OnDeposed,
  OnElected,
  type StandardSchema,
  WithLock,
} from '@conclave/client/nest';
import { type DynamicModule } from '@nestjs/common';
import { CronTime } from 'cron';
import assert from 'node:assert/strict';
import { busyLock } from '../protocol.js';
import { type Integration, type Pool } from './integration.js';
import { record } from './journal.js';
import { reached } from './milestones.js';
import { ending, setup, shape } from './setup.js';

/**
 * Makes the first two delays of each job negative, as when its due time passes during the computation. cron 3 then
 * stops the job: once before the SDK knows its timer, and once after.
 */
function startJobsLate(): void {
  const counts = new WeakMap<CronTime, number>();
  CronTime.prototype.getTimeout = function (this: CronTime): number {
    const count = (counts.get(this) ?? 0) + 1;
    counts.set(this, count);
    return count <= 2 ? -1 : Math.max(0, this.sendAt().toMillis() - Date.now());
  };
}

if (shape.nest === 10) startJobsLate();

const schema: StandardSchema = {
  '~standard': { version: 1, vendor: 'test', validate: (value) => ({ value }) },
};

@ConfigClass({ namespace: 'orders', schema })
class OrdersConfig {
  @ConfigKey('MODE') mode: string = 'default';
}

@ConfigClass({ namespace: 'reports', schema })
class ReportsConfig {
  @ConfigKey('MODE') mode: string = 'default';
}

const election = `${setup.id}-billing`;

const configClasses = { orders: OrdersConfig, reports: ReportsConfig };

/** The limits exceed the test's, so that a needless wait for one is a hang. Only a busy lock uses up the drain. */
const options: ConclaveModuleOptions = {
  scope: 'app',
  start: { timeout: '2m' },
  shutdown: { drain: ending.hasBusyLock ? '1s' : '2m' },
  elections: { ttl: '3m' },
};

function optionsOf(app: string): ConclaveModuleOptions {
  return { ...options, endpoints: [setup.endpoint], app, env: 'dev' };
}

function rootModule(): DynamicModule {
  const rootOptions = shape.preload ? options : optionsOf('shop');
  if (shape.registration === 'forRoot') return ConclaveModule.forRoot(rootOptions);
  return ConclaveModule.forRootAsync({
    useFactory: async () => {
      // The first locked call then comes before its client exists.
      if (shape.factoryCalls) await reached('migration called');
      return rootOptions;
    },
  });
}

function poolModule(): DynamicModule {
  return ConclaveModule.forResource(OrdersConfig, {
    name: 'pool',
    create: (): Pool => ({ isOpen: true }),
    dispose: (pool) => {
      pool.isOpen = false;
      record('disposed', 'pool');
    },
  });
}

async function verifyLock(app = 'shop'): Promise<void> {
  const lock = currentLock();
  assert.ok(lock, 'the method runs without a lock');
  assert.ok(lock.key.includes(`/${app}/`), `the lock ${lock.key} does not belong to ${app}`);
  const { succeeded } = await lock.guardTxn((txn) => txn);
  assert.ok(succeeded, 'the lock was released under running work');
}

export const integration: Integration = {
  rootImports: () => [rootModule()],
  neighborImports: () => [ConclaveModule.forRoot(optionsOf('neighbor'))],
  settingsModule: (namespace) => ConclaveModule.forFeature([configClasses[namespace]]),
  poolModule,
  InjectSettings: (namespace) => InjectConfig(configClasses[namespace]),
  InjectPool: () => InjectResource('pool'),
  OnChange: (namespace) => OnConfigChange(configClasses[namespace]) as MethodDecorator,
  Locked: () => WithLock((name: string) => `${setup.id}/${name}`, { ttl: '3m' }) as MethodDecorator,
  LockedByBusyLock: () => WithLock(busyLock, { raw: true, ttl: '3m' }) as MethodDecorator,
  LockedJob: () => WithLock(`${setup.id}/mail`, { ttl: '3m' }) as MethodDecorator,
  HeldLock,
  CronOnce: (expression) => CronOnce(expression, { name: `${setup.id}-cleanup` }) as MethodDecorator,
  LeaderCron: (expression) =>
    LeaderCron(expression, { name: `${setup.id}-invoices`, election }) as MethodDecorator,
  LeaderOnly: () => LeaderOnly(election, { onFollower: 'skip' }) as MethodDecorator,
  OnElected: () => OnElected(election) as MethodDecorator,
  OnDeposed: () => OnDeposed(election) as MethodDecorator,
  elected: () => reached('elected'),
  verifyHeldLock: (lock) => assert.equal((lock as { readonly key: string }).key, currentLock()?.key),
  verifyLock,
  verifyEndOfBusyWait: (call) => assert.rejects(call, ClosedError),
};
