import { type DynamicModule, Inject } from '@nestjs/common';
import { setImmediate } from 'node:timers/promises';
import { releasedMode } from '../protocol.js';
import { type Integration, type PoolResource, type Settings } from './integration.js';

const settings: Settings = { value: { mode: releasedMode } };
const pool: PoolResource = { use: (operation) => operation({ isOpen: true }) };
const noDecorator = (): MethodDecorator => () => undefined;

function valueModule(provide: string, useValue: unknown): DynamicModule {
  return { module: class ValueModule {}, providers: [{ provide, useValue }], exports: [provide] };
}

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
  verifyLock: () => setImmediate(),
  verifyEndOfBusyWait: (call) => call,
};
