import { fakeConclave } from '@conclave/client/testing';
import { encodeInstance, instanceKey } from '@conclave/config-model';
import { expect, it, onTestFinished } from 'vitest';
import { missingForMs } from '../../fleet/instance/missing-report.js';
import { startPooled } from '../../testing/pooled-instance.js';
import { billing, RolloutWorld } from '../../testing/rollout-world.js';
import { openTestCenter, person } from '../../testing/test-center.js';
import { StateSamples } from './state-samples.js';

it('counts instances again only after a change or an expiry', async () => {
  const conclave = fakeConclave();
  const client = conclave.client();
  let skippedMs = 0;
  const wall = (): number => conclave.clock.wall() + skippedMs;
  const center = await openTestCenter(client, { wall, clock: conclave.clock });
  onTestFinished(() => center.close());
  const state = new StateSamples(center.app);
  const counts = async (): Promise<string[]> => {
    await conclave.settle();
    await conclave.advance('2s');
    return (await state.instances())!.flatMap(({ labels, value }) =>
      value > 0 ? `${value} ${labels['state']}` : [],
    );
  };
  await center.catalogue.createEnv(person('Ann'), { name: 'prod' });
  const key = instanceKey({ env: 'prod', app: 'shop', instance: 'a' });
  const row = {
    sdk: '0.6.0',
    labels: {},
    address: undefined,
    namespaces: new Map(),
  };
  await client.kv.put(key, encodeInstance(row));
  expect(await counts()).toEqual(['1 up-to-date']);

  const first = await state.instances();
  await client.kv.put('unrelated', '');
  await counts();
  expect(await state.instances()).toBe(first);

  await client.kv.put(key, encodeInstance({ ...row, health: { state: 'unhealthy' } }));
  expect(await counts()).toEqual(['1 unhealthy']);
  await client.kv.delete(key);
  expect(await counts()).toEqual(['1 missing']);
  skippedMs = missingForMs;
  expect(await counts()).toEqual([]);
});

it('counts the instances of an environment that no user has created', async () => {
  const conclave = fakeConclave();
  const client = conclave.client();
  const center = await openTestCenter(client, { wall: () => conclave.clock.wall(), clock: conclave.clock });
  onTestFinished(() => center.close());
  const row = { sdk: '0.6.0', labels: {}, address: undefined, namespaces: new Map() };
  const key = instanceKey({ env: 'staging', app: 'shop', instance: 'a' });
  await client.kv.put(key, encodeInstance({ ...row, health: { state: 'unhealthy' } }));
  await conclave.advance('2s');
  const samples = (await new StateSamples(center.app).instances())!;
  expect(samples.filter(({ value }) => value > 0)).toEqual([
    { name: 'conclave_center_instances', labels: { state: 'unhealthy', production: 'false' }, value: 1 },
  ]);
});

it('counts instances by the outcomes of their releases', async () => {
  const world = await RolloutWorld.open(0);
  onTestFinished(() => world.close());
  await startPooled(world.conclave, 'pooled');
  await startPooled(world.conclave, 'plain', { hasPool: false });
  await world.release({ 'db.password': 'wrong' }, [billing]);
  await world.conclave.advance('2s');
  const samples = (await new StateSamples(world.any.center.app).instances())!;
  const outcomes = samples.filter(
    ({ name, value }) => name === 'conclave_center_instance_outcomes' && value > 0,
  );
  expect(outcomes.map(({ labels, value }) => [labels, value])).toEqual([
    [{ state: 'failed', production: 'true' }, 1],
    [{ state: 'not-exercised', production: 'true' }, 1],
  ]);
});
