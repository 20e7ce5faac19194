import { fakeConclave } from '@conclave/client/testing';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { policyKey } from '../../catalogue/env-policy-row.js';
import { ann } from '../../testing/rollout-world.js';
import { openTestCenter, type TestCenter } from '../../testing/test-center.js';
import { EnvPolicyService } from './env-policy.service.js';

let store: ReturnType<ReturnType<typeof fakeConclave>['client']>;
let center: TestCenter;
let policies: EnvPolicyService;
beforeEach(async () => {
  store = fakeConclave().client();
  center = await openTestCenter(store, { wall: () => 0 });
  policies = center.app.get(EnvPolicyService);
});
afterEach(() => center.close());

const protectedPolicy = { rollbackOnFailure: true, pauseOnWorseRequests: true };

it.each([
  [{ name: 'prod' }, true],
  [{ name: 'production' }, true],
  [{ name: 'PROD', isImported: true }, true],
  [{ name: 'live', isProduction: true, isImported: true }, true],
  [{ name: 'prod', isProduction: false }, false],
  [{ name: 'preprod' }, false],
])('marks and protects the new environment %j: %s', async (create, isProduction) => {
  expect(await center.catalogue.createEnv(ann, create)).toMatchObject({ isProduction });
  expect(await policies.read(ann, create.name)).toEqual({
    rollbackOnFailure: isProduction,
    pauseOnWorseRequests: true,
  });
});

it.each(['{"version":1,"rollbackOnFailure":false,"pauseOnWorseRequests":false}', 'not JSON', 'null'])(
  'takes the stored row %s for no opt-out',
  async (text) => {
    await center.catalogue.createEnv(ann, { name: 'prod' });
    await store.kv.put(policyKey('prod'), text);
    expect(await policies.read(ann, 'prod')).toEqual(protectedPolicy);
  },
);

it('protects an environment that is marked later, even if its rollback was turned off before', async () => {
  await center.catalogue.createEnv(ann, { name: 'live' });
  for (const rollbackOnFailure of [true, false]) await policies.change(ann, 'live', { rollbackOnFailure });
  await center.catalogue.changeEnv(ann, 'live', { isProduction: true });
  expect(await policies.read(ann, 'live')).toEqual(protectedPolicy);
});

it.each(['rollbackOnFailure', 'pauseOnWorseRequests'] as const)(
  'opts out of %s alone, and in again',
  async (name) => {
    await center.catalogue.createEnv(ann, { name: 'prod' });
    await policies.change(ann, 'prod', { [name]: false });
    expect(await policies.read(ann, 'prod')).toEqual({ ...protectedPolicy, [name]: false });
    expect(await policies.change(ann, 'prod', { [name]: true })).toEqual(protectedPolicy);
  },
);
