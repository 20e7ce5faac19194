import { type NamespaceName } from '@conclave/center-api';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { startPooled } from '../../testing/pooled-instance.js';
import { billing, pay, root, SecretWorld, shared } from '../../testing/secret-world.js';
import { InstanceService } from './instance.service.js';
import { Instances } from './instances.js';

let world: SecretWorld;
beforeEach(async () => void (world = await SecretWorld.openWithFakeTime()));
afterEach(() => world.close());

async function release(name: NamespaceName, password?: string) {
  if (password !== undefined)
    await world.center.drafts.edit(root, name, {
      set: { 'db.password': password },
      cleartextPaths: ['db.password'],
    });
  const releasing = world.center.releases.release(root, { env: 'prod', documents: [name] });
  await Promise.all([releasing, world.conclave.advance('4s')]);
  await world.conclave.advance('2s');
}

const start = (id: string, options = {}) => startPooled(world.conclave, id, { preflight: false, ...options });
const progress = (name: NamespaceName = billing) =>
  world.center.app.get(InstanceService).progress(root, name);

it('lists the readers that ended without applying the release, and whether it had reached them', async () => {
  await release(billing, 'one');
  const [before, after] = [await start('before'), await start('after')];
  before.clock.suspend();
  await release(billing, 'slow');
  after.clock.suspend();
  await world.conclave.advance('20s');
  const { missing, ...counts } = await progress();
  expect(counts).toMatchObject({ applied: 0, pending: 0, rejected: 0 });
  expect(missing).toMatchObject([
    { instance: 'after', hasReportedRelease: true },
    { instance: 'before', hasReportedRelease: false },
  ]);
  await world.conclave.advance('10s');
  expect((await progress()).missing![0].ageMs).toBe(missing![0].ageMs + 10_000);
});

it('lists a reported crash at once, and with its true age although the journal limits its writes', async () => {
  await release(billing, 'one');
  const count = 20;
  const instances = [];
  for (let at = 0; at < count; at++) instances.push(await start(`pod-${at}`));
  for (const instance of instances) await Promise.all([instance.crash(), world.conclave.advance('3s')]);
  const ages = async () => (await progress()).missing!.map(({ ageMs }) => Math.round(ageMs / 1_000));
  expect((await progress()).missing![0]).toMatchObject({ instance: 'pod-19', crashed: true });
  expect(await ages()).toEqual(Array.from({ length: count }, (_, at) => 3 * (at + 1)));
  await world.conclave.advance('60s');
  expect(await ages()).toEqual(Array.from({ length: count }, (_, at) => 60 + 3 * (at + 1)));
});

it('does not list one that had applied it, and hides the names of other teams', async () => {
  await world.center.drafts.save(root, pay, { content: 'name: pay', extends: ['shop/shared'], seen: '0' });
  await release(shared, 'one');
  await release(pay);
  (await start('pay-1', { app: 'pay', namespace: 'main' })).clock.suspend();
  await world.conclave.advance('20s');
  expect(await progress(shared)).not.toHaveProperty('missing');
  await release(shared, 'two');
  expect((await progress(shared)).missing).toMatchObject([{ app: 'pay', instance: 'pay-1' }]);
  const scope = { isNamed: () => false, canView: () => false };
  expect(await world.center.app.get(Instances).missingReaders(shared, scope)).toEqual([
    { ageMs: expect.any(Number), hasReportedRelease: false },
  ]);
});
