import { type NamespaceName, type ReleasePolicy } from '@conclave/center-api';
import { internal, RequestCounter, requestSourceOf } from '@conclave/client/internal';
import { decodeInstance, encodeInstance, instanceKey } from '@conclave/config-model';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { RollbackService } from '../../release/direct/rollback.service.js';
import { TrialService } from '../../release/trial/trial.service.js';
import { type PooledOptions, startPooled } from '../../testing/pooled-instance.js';
import { billing, pay, root, SecretWorld, shared } from '../../testing/secret-world.js';
import { Instances } from './instances.js';

let world: SecretWorld;
beforeEach(async () => {
  world = await SecretWorld.openWithFakeTime();
  await world.center.catalogue.changeEnv(root, 'prod', { isProduction: false });
  await rotate('one');
});
afterEach(() => world.close());

async function rotate(password: string, name: NamespaceName = billing, policy?: ReleasePolicy) {
  await world.set(name, 'db.password', password);
  await release(name, policy);
}

async function release(name: NamespaceName, policy?: ReleasePolicy) {
  const releasing = world.center.releases.release(root, {
    env: 'prod',
    documents: [name],
    allowMissingKeys: 'test',
    preflight: { override: 'test' },
    ...(policy && { policy }),
  });
  await Promise.all([releasing, world.conclave.advance('4s')]);
  // A secret is confirmed only after the verdict, whose bake takes 3 s.
  await world.conclave.advance('4s');
}

async function start(instanceId: string, options: PooledOptions = {}) {
  const { value: appKey } = await world.appKeys.reveal(root, { env: 'prod', app: options.app ?? 'shop' });
  return startPooled(world.conclave, instanceId, { appKey, ...options });
}

const rotations = async (name: NamespaceName = billing, isNamed = true) =>
  (await world.center.app.get(Instances).progress(name, { isNamed: () => isNamed, canView: () => isNamed }))
    .rotations;

it('is open until the last instance has closed its old pool, also after a later release', async () => {
  const [, busy] = [
    await start('idle', { restartOnly: ['port'] }),
    await start('busy', { restartOnly: ['port'] }),
  ];
  expect(await rotations()).toBeUndefined();
  const transaction = busy.pool!.hold();
  await world.center.drafts.edit(root, billing, { set: { port: 1 } });
  await rotate('two');
  await world.set(billing, 'other', 'unrelated');
  await release(billing);
  await start('new');
  const subject = { path: 'db.password', release: '2', isSecret: true, unconfirmed: 0 };
  expect(await rotations()).toEqual([
    { ...subject, closed: 2, open: 1, instances: [{ instance: 'busy', state: 'open' }] },
  ]);
  transaction.release();
  await world.conclave.advance('2s');
  expect(await rotations()).toEqual([{ ...subject, closed: 3, open: 0, instances: [] }]);
});

it('names the instances that it cannot vouch for', async () => {
  await start('pooled');
  await start('restarts', { restartOnly: ['db'], hasPool: false });
  await start('reads', { hasPool: false });
  await rotate('two');
  const key = (instance: string) => instanceKey({ env: 'prod', app: 'shop', instance });
  const row = decodeInstance((await world.client.kv.get(key('pooled')))!.text);
  await world.client.kv.put(key('older'), encodeInstance({ ...row, sdk: '0.5.0' }));
  await world.conclave.settle();
  const [{ closed, open, unconfirmed, instances }] = (await rotations())! as [never];
  expect([closed, open, unconfirmed]).toEqual([1, 0, 3]);
  expect(instances).toEqual(
    expect.arrayContaining([
      { instance: 'older', state: 'older-sdk' },
      { instance: 'reads', state: 'no-resource' },
      { instance: 'restarts', state: 'restart-needed' },
    ]),
  );
});

it('is open while an instance has rejected the release', async () => {
  await start('accepts');
  const { config } = await start('rejects');
  config.addValidator((views) => (views.get('billing')?.values.get('db.password') === 'two' ? ['no'] : []));
  await rotate('two');
  expect(await rotations()).toMatchObject([
    { closed: 1, open: 1, instances: [{ instance: 'rejects', state: 'open' }] },
  ]);
});

it('names the copy of a replaced secret only to those who can view it', async () => {
  await world.set(shared, 'queue', 'amqp://shop:one@queue');
  await release(shared);
  const { config } = await start('pooled');
  const subscription = config.current$('shared').subscribe();
  await rotate('two');
  const instance = { instance: 'pooled', state: 'copied' };
  const copies = [{ namespace: 'shop/shared', path: 'queue' }];
  expect(await rotations()).toMatchObject([
    { open: 0, unconfirmed: 1, instances: [{ ...instance, copies }] },
  ]);
  expect((await rotations(billing, false))?.[0].instances).toEqual([instance]);
  subscription.unsubscribe();
});

it('never counts as closed while a frozen instance goes missing', async () => {
  await start('awake');
  (await start('frozen')).clock.suspend();
  await rotate('two');
  const states = new Set<string | undefined>();
  for (let step = 0; step < 100; step += 1) {
    states.add((await rotations())?.[0]?.instances.find(({ instance }) => instance === 'frozen')?.state);
    await world.conclave.advance('200ms');
  }
  expect([...states]).toEqual(['open', 'missing']);
});

it('counts the pools of other teams for the owner of a base, without their names', async () => {
  await rotate('one', shared);
  await world.center.drafts.save(root, pay, { content: 'name: pay', extends: ['shop/shared'], seen: '0' });
  await release(pay);
  (await start('pay-1', { app: 'pay', namespace: 'main' })).pool!.hold();
  await rotate('two', shared);
  expect(await rotations(shared, false)).toMatchObject([{ release: '2', open: 1, instances: [] }]);
  expect(await rotations(shared)).toMatchObject([{ instances: [{ app: 'pay', instance: 'pay-1' }] }]);
  expect(await rotations(pay)).toBeUndefined();
});

it('does not take the values of a cancelled trial for a rotation', async () => {
  await start('tester');
  await world.set(billing, 'db.password', 'two');
  const trials = world.center.app.get(TrialService);
  const { id } = await trials.start(root, {
    env: 'prod',
    documents: [billing],
    app: 'shop',
    instance: 'tester',
  });
  await world.conclave.advance('2s');
  expect(await rotations()).toBeUndefined();
  await trials.takeBack(root, 'prod', id);
  await world.conclave.advance('2s');
  expect(await rotations()).toBeUndefined();
});

const bake = { rollBack: true, bakeMs: 20_000 };
const states = async (name?: NamespaceName) =>
  (await rotations(name))?.[0].instances.map(({ state }) => state);

it('needs a success with the new secret in each app', async () => {
  await start('lazy', { isLazy: true });
  await rotate('two');
  expect(await rotations()).toMatchObject([
    { closed: 0, unconfirmed: 1, instances: [{ state: 'untested' }] },
  ]);
  await start('verifies');
  await rotate('three');
  expect(await states()).toEqual([]);
});

it('does not take a closed path without a test for a success', async () => {
  await start('pooled');
  await rotate('two');
  const key = instanceKey({ env: 'prod', app: 'shop', instance: 'pooled' });
  const { text } = (await world.client.kv.get(key))!;
  await world.client.kv.put(key, text.replace(',"isTested":true', ''), { keepLease: true });
  await world.conclave.settle();
  expect(await states()).toEqual(['untested']);
});

it('waits for the bake of a base, and for that of a later release of its reader', async () => {
  await rotate('one', shared);
  await world.center.drafts.save(root, pay, { content: 'name: pay', extends: ['shop/shared'], seen: '0' });
  await release(pay);
  const { config } = await start('pay-1', { app: 'pay', namespace: 'main' });
  config.current('main');
  for (const name of [shared, pay]) {
    await world.set(name, name === shared ? 'db.password' : 'other', 'two');
    await release(name, bake);
    expect(await rotations(shared)).toMatchObject([{ unconfirmed: 1, instances: [{ state: 'baking' }] }]);
    await world.conclave.advance('30s');
    expect(await states(shared)).toEqual([]);
  }
});

it('confirms nothing after a rollback, even before its watches have delivered that', async () => {
  await start('pooled');
  await rotate('two', billing, bake);
  const instances = world.center.app.get(Instances);
  const [inForce, reports] = [await instances.inForce('prod'), await instances.reports('prod')];
  await Promise.all([
    world.center.app.get(RollbackService).rollback(root, billing),
    world.conclave.advance('10s'),
  ]);
  expect(await states()).toEqual(['rolled-back']);
  vi.spyOn(instances, 'inForce').mockResolvedValue(inForce);
  vi.spyOn(instances, 'reports').mockResolvedValue(reports);
  expect(await rotations()).toMatchObject([{ release: '2', closed: 0, unconfirmed: 1 }]);
});

it('does not confirm a release with which work has failed', async () => {
  const requests = requestSourceOf(new RequestCounter(), world.conclave.clock, 'pooled');
  const options = { preflight: false, [internal]: { requests } };
  const { pool } = await start('pooled', options);
  const work = (): void => {
    requests.record('job', 'mail', pool!.current === 'two');
    timer = world.conclave.clock.setTimer(100, work);
  };
  let timer = world.conclave.clock.setTimer(100, work);
  await world.conclave.advance('30s');
  await rotate('two', billing, { rollBack: false });
  await world.conclave.advance('30s');
  timer.cancel();
  expect(await states()).toEqual(['work-failed']);
});
