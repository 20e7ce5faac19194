import { currentKey, decodeCurrent, encodeInstance, instanceKey } from '@conclave/config-model';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { ann, billing } from '../../testing/rollout-world.js';
import { VerdictWorld } from '../../testing/verdict-world.js';

let world: VerdictWorld;
beforeEach(async () => {
  world = await VerdictWorld.open();
  await world.base.any.center.catalogue.changeEnv(ann, 'prod', { enforcePreflight: true });
});
afterEach(() => world.base.close());

async function silentApps(count: number) {
  const { kv } = world.base.store;
  const { release, sha256 } = decodeCurrent((await kv.get(currentKey(billing)))!.text);
  const namespaces = new Map([['shop/billing', { state: 'applied', release, sha256 } as const]]);
  const row = {
    sdk: '0.6.0',
    labels: {},
    address: undefined,
    namespaces,
    startedAt: 1,
    capabilities: ['preflight'],
  };
  const apps = Array.from({ length: count }, (_, at) => `app${at}`);
  for (const app of apps) await kv.put(instanceKey({ env: 'prod', app, instance: 'a' }), encodeInstance(row));
  return apps;
}

async function lastGroup() {
  const { base } = world;
  await world.start('a', { app: 'warehouse' });
  await base.edit({ mode: 'invalid' }, [billing]);
  const checked = base.any.center.releases.release(ann, { env: 'prod', documents: [billing], dryRun: true });
  return (await base.whileTimePasses(checked)).preflight?.groups.at(-1);
}

it('checks an app in the second wave', async () => {
  await silentApps(101);
  expect(await lastGroup()).toMatchObject({ app: 'warehouse', state: 'rejected' });
});

it('blocks for an app beyond the limit, and checks it first once the others are acknowledged', async () => {
  const acknowledge = await silentApps(66);
  await world.base.edit({ padding: 'x'.repeat(510 * 1024) }, [billing]);
  expect(await lastGroup()).toMatchObject({ app: 'warehouse', reason: 'limit', isRequired: true });
  await expect(world.release('invalid', { preflight: { acknowledge } })).rejects.toThrow('mode is invalid');
});
