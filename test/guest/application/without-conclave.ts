import { type DynamicModule, Inject } from '@nestjs/common';
import { Cron } from '@nestjs/schedule';
import { CronTime } from 'cron';
import { setImmediate } from 'node:timers/promises';
import { releasedMode } from '../protocol.js';
import { type Integration, type PoolResource, type Settings } from './integration.js';

const settings: Settings = { value: { mode: releasedMode } };
const pool: PoolResource = { use: (operation) => operation({ isOpen: true }) };
const noDecorator = (): MethodDecorator => () => undefined;

// Prevents a rare hang: cron 3 stops a job for good if its due time passes while the delay is computed.
CronTime.prototype.getTimeout = function (this: CronTime): number {
  return Math.max(0, this.sendAt().toMillis() - Date.now());
};

function valueModule(provide: string, useValue: unknown): DynamicModule {
  return { module: class ValueModule {}, providers: [{ provide, useValue }], exports: [provide] };
}

/** Without Conclave, the handler would not declare the parameter for its lock. */
const withOnlyJob: MethodDecorator = (_target, _key, descriptor) => {
  Object.defineProperty(descriptor.value, 'length', { value: 1 });
};

export const integration: Integration = {
  rootImports: () => [],
  neighborImports: () => [],
  settingsModule: (namespace) => valueModule(namespace, settings),
  poolModule: () => valueModule('pool', pool),
  InjectSettings: (namespace) => Inject(namespace),
  InjectPool: () => Inject('pool'),
  OnChange: noDecorator,
  Locked: noDecorator,
  LockedByBusyLock: noDecorator,
  LockedJob: () => withOnlyJob,
  HeldLock: () => () => undefined,
  CronOnce: (expression) => Cron(expression),
  LeaderCron: (expression) => Cron(expression),
  LeaderOnly: noDecorator,
  OnElected: noDecorator,
  OnDeposed: noDecorator,
  elected: () => Promise.resolve(),
  verifyHeldLock: () => undefined,
  verifyLock: () => setImmediate(),
  verifyEndOfBusyWait: (call) => call,
};
