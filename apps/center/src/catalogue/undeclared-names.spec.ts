import { type ConclaveClient } from '@conclave/client';
import { type FakeConclave, fakeConclave } from '@conclave/client/testing';
import { encodeInstance, instanceKey } from '@conclave/config-model';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { DeletionService } from '../editing/lifecycle/deletion.service.js';
import { SharingService } from '../pipeline/sharing/sharing.service.js';
import { EnvPolicyService } from '../release/verdict/env-policy.service.js';
import { idOf, root, Teams } from '../testing/teams.js';
import { openTestCenter, type TestCenter } from '../testing/test-center.js';

let conclave: FakeConclave;
let client: ConclaveClient;
let center: TestCenter;

beforeEach(async () => {
  conclave = fakeConclave();
  client = conclave.client();
  center = await openTestCenter(client, { wall: () => conclave.clock.wall(), clock: conclave.clock });
});

afterEach(async () => {
  await center.close();
  await client.close();
});

/** The report makes the environment and the app exist, although no user has created them. */
async function reportInstance(env: string, app: string): Promise<void> {
  const report = encodeInstance({ sdk: '0.6.0', labels: {}, address: undefined, namespaces: new Map() });
  await client.kv.put(instanceKey({ env, app, instance: 'a' }), report);
  await conclave.settle();
}

it('keeps the automatic rollback of an environment that a user creates later', async () => {
  const policies = center.app.get(EnvPolicyService);
  await reportInstance('prod', 'shop');
  await policies.change(root, 'prod', { rollbackOnFailure: true });
  await center.catalogue.createEnv(root, { name: 'prod', isProduction: true });
  expect(await policies.read(root, 'prod')).toEqual({ rollbackOnFailure: true, pauseOnWorseRequests: true });
});

describe('the decision on a private link of an undeclared app', () => {
  const base = idOf('pay/pub');
  let teams: Teams;
  let sharing: SharingService;

  const link = (): Promise<unknown> => teams.publish('shop/main', 'a: 1\n', { extends: ['pay/pub'] });

  async function createShop(): Promise<void> {
    await reportInstance('prod', 'shop');
    await center.catalogue.createNamespace(root, 'shop', { name: 'main' });
  }

  beforeEach(async () => {
    teams = new Teams(center);
    sharing = center.app.get(SharingService);
    await teams.create('pay/pub');
    await teams.publish('pay/pub', 'level: info\n');
    await createShop();
    await link();
    await teams.setPublic('pay/pub', false);
    await conclave.settle();
  });

  it.each(['approved', 'rejected'] as const)('stays %s when the app gets a description', async (decision) => {
    await sharing.decide(root, base, 'shop', decision);
    await center.catalogue.changeApp(root, 'shop', { description: 'The web shop' });
    expect(await sharing.links(root, 'prod')).toMatchObject([{ app: 'shop', decision }]);
  });

  it.each([true, false])('does not pass to a later app of that name (declared: %s)', async (isDeclared) => {
    const deletions = center.app.get(DeletionService);
    await sharing.decide(root, base, 'shop', 'approved');
    await client.kv.delete(instanceKey({ env: 'prod', app: 'shop', instance: 'a' }));
    await conclave.settle();
    await deletions.delete(root, { kind: 'app', app: 'shop' });
    await deletions.purge(root, { kind: 'app', app: 'shop' });
    if (isDeclared) await center.catalogue.createApp(root, { name: 'shop' });
    await createShop();
    await expect(link()).rejects.toThrow('is not a public namespace');
  });
});
