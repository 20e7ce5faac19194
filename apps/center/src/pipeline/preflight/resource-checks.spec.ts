import { type CenterError, type CreateRelease } from '@conclave/center-api';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { Principal } from '../../platform/access/principal.js';
import { ApprovalService } from '../../release/approval/approval.service.js';
import { ProtectionService } from '../../release/approval/protection.service.js';
import { type PooledInstance, type PooledOptions, startPooled } from '../../testing/pooled-instance.js';
import { billing, RolloutWorld } from '../../testing/rollout-world.js';
import { userWith } from '../../testing/test-center.js';

const env = 'prod';
const root = new Principal('root', Principal.anybody.grants, true);
const [ann, bob] = ['ann', 'bob'].map((name) => userWith(name, 'config:releaser:prod/shop/*')) as [
  Principal,
  Principal,
];
const blocking = { preflight: { block: true } };
const connecting = { dryRun: true, preflight: { block: true, connect: true } };

let world: RolloutWorld;
let pods: PooledInstance[];
beforeEach(async () => {
  [world, pods] = [await RolloutWorld.open(0), []];
  await start();
  await start();
});
afterEach(async () => {
  await world.close();
  expect(world.defects).toEqual([]);
});

const start = async (options?: PooledOptions) =>
  void pods.push(await startPooled(world.conclave, `pod-${pods.length}`, options));
const tried = () => pods.flatMap((pod) => pod.tried);
const edit = (password: string) => world.edit({ 'db.password': password }, [billing]);
const release = (more: Partial<CreateRelease> = {}, by = ann) =>
  world.whileTimePasses(world.any.center.releases.release(by, { env, documents: [billing], ...more }));
const audited = async () =>
  (await world.store.kv.range('/conclave/audit/', { prefix: true })).entries
    .map(({ text }) => JSON.parse(text) as { action: string })
    .filter(({ action }) => action === 'preflight-connected');

it('tries resources without any option in production, and only there', async () => {
  const mark = (isProduction: boolean) => world.any.center.catalogue.changeEnv(root, env, { isProduction });
  await mark(true);
  await edit('wrong');
  await expect(release()).rejects.toMatchObject({ reason: 'preflight-rejected' });
  await mark(false);
  expect((await release()).preflight?.groups).toMatchObject([{ resources: [{ reason: 'not-requested' }] }]);
});

it('rejects a wrong password after one audited login per build, without the message of the error', async () => {
  await start({ build: '2' });
  await edit('wrong');
  await expect(release(blocking)).rejects.toMatchObject({
    reason: 'preflight-rejected',
    message: expect.stringContaining('(shop/billing: database threw Error (28P01)); nothing was released'),
  });
  expect(tried()).toEqual(['wrong', 'wrong']);
  expect(await audited()).toMatchObject([
    { by: { name: 'ann' }, namespace: 'billing', detail: 'database' },
    { subject: expect.stringMatching(/^pod-/) },
  ]);
  await edit('right');
  expect((await release(blocking)).preflight).toMatchObject({
    state: 'passed',
    groups: [{ resources: [{ name: 'database', state: 'passed' }] }, {}],
  });
});

it('reports a timeout as not checked, which does not block', async () => {
  await edit('slow');
  expect(await release(blocking)).toMatchObject({
    revision: expect.any(String),
    preflight: {
      state: 'not-checked',
      groups: [{ resources: [{ state: 'not-checked', reason: 'timeout' }] }],
    },
  });
});

it('connects in a dry run only on request, and never for an undo or for unchanged values', async () => {
  await edit('wrong');
  const { preflight } = await release({ ...blocking, dryRun: true });
  expect(preflight?.groups).toMatchObject([{ state: 'passed', resources: [{ reason: 'not-requested' }] }]);
  expect(tried()).toEqual([]);
  expect((await release(connecting)).preflight).toMatchObject({ state: 'rejected', isBlocked: true });
  await world.any.center.catalogue.changeEnv(root, env, { isProduction: false });
  await release();
  await world.whileTimePasses(world.any.center.rollbacks.rollback(ann, { ...billing, ...blocking }));
  await world.edit({ version: 2 }, [billing]);
  await release(blocking);
  expect(tried()).toEqual(['wrong']);
});

it('connects in a protected environment only after the approval', async () => {
  await world.any.center.app.get(ProtectionService).set(root, env, true);
  await edit('wrong');
  for (const user of [ann, userWith('eve', 'config:editor:prod/shop/*')])
    expect((await release(connecting, user)).preflight?.groups).toMatchObject([
      { state: 'not-checked', resources: [{ reason: 'not-permitted' }] },
    ]);
  const { approval } = (await release(blocking).catch((error: unknown) => error)) as CenterError;
  expect([tried(), await audited()]).toEqual([[], []]);
  await world.any.center.app.get(ApprovalService).decide(bob, { env, id: approval! }, 'approved');
  await expect(release(blocking)).rejects.toMatchObject({ reason: 'preflight-rejected' });
  expect(tried()).toEqual(['wrong']);
});

it('does not let another app connect with the values of a shared namespace', async () => {
  await world.any.center.catalogue.createApp(root, { name: 'pay' });
  const other = await startPooled(world.conclave, 'pay-1', { app: 'pay', namespace: 'shop/billing' });
  await edit('right');
  const { preflight } = await release(blocking, root);
  expect(preflight?.groups[1]).toMatchObject({ app: 'pay', resources: [{ reason: 'other-app' }] });
  expect([tried(), other.tried]).toEqual([['right'], []]);
});

it('leaves a resource without preflight to the first canary of a rollout', async () => {
  for (const { clock } of pods.splice(0)) clock.suspend();
  await world.conclave.advance('20s');
  for (let count = 0; count < 3; count += 1) await start({ preflight: false });
  await edit('wrong');
  const plan = { steps: ['1', '100%'], bakeMs: 10_000 };
  const { id } = await world.whileTimePasses(
    world.any.rollouts.start(ann, { env, documents: [billing], plan, ...blocking }),
  );
  await world.conclave.advance('8s');
  expect(await world.any.rollouts.get(ann, { env, id })).toMatchObject({
    state: 'aborted',
    step: 0,
    reason: { code: 'handler-failed', detail: 'database threw Error (28P01)' },
  });
  expect([tried(), pods.map(({ pool }) => pool?.current)]).toEqual([[], ['', '', '']]);
});
