import { expect, it } from 'vitest';
import { type SharedInstance } from '../base/shared-report.js';
import { instanceVariable, sharedInstanceIn } from './instance-channel.js';

const shared: SharedInstance = {
  app: 'shop',
  env: 'dev',
  instanceId: 'pod-1',
  labels: {},
  build: 'run-1',
  namespaces: ['shop/env'],
  restartRules: { paths: [] },
  socket: 'socket',
  counterSocket: 'counts',
  decisionMs: 30_000,
};

it('reads the instance that conclave run passes on', () => {
  expect(sharedInstanceIn({ [instanceVariable]: JSON.stringify(shared) })).toEqual(shared);
  expect(sharedInstanceIn({})).toBeUndefined();
});

it('names the remedy under an unsupported version of conclave run', () => {
  const environment = { [instanceVariable]: JSON.stringify({ ...shared, restartRules: undefined }) };
  expect(() => sharedInstanceIn(environment)).toThrow(/conclave run .* is too old .*; upgrade the CLI$/);
});
