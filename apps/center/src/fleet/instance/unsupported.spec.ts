import { decodeInstance, encodeInstance, instanceKey } from '@conclave/config-model';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { DeletionService } from '../../editing/lifecycle/deletion.service.js';
import { StatusService } from '../../release/status/status.service.js';
import { TrialService } from '../../release/trial/trial.service.js';
import { ann, billing } from '../../testing/rollout-world.js';
import { type Pod, terminate, VerdictWorld } from '../../testing/verdict-world.js';

const env = 'prod';
const keyOf = (instance: string): string => instanceKey({ env, app: 'shop', instance });

let world: VerdictWorld;
let supported: Pod;
const center = () => world.base.any.center;

/** Apart from its SDK version, the report is that of a healthy instance with every capability. */
beforeEach(async () => {
  world = await VerdictWorld.open();
  supported = await world.start('new');
  const { store, conclave } = world.base;
  await conclave.advance('2s');
  const row = decodeInstance((await store.kv.get(keyOf('new')))!.text);
  await store.kv.put(keyOf('old'), encodeInstance({ ...row, sdk: '0.5.0' }));
  await conclave.settle();
});
afterEach(async () => {
  await world.base.close();
  expect(world.base.defects).toEqual([]);
});

it('is listed as unsupported, and counted apart from the others', async () => {
  const { instances, app } = center();
  expect(await instances.page(ann, { env, show: 'unsupported' })).toMatchObject({
    counts: { all: 2, unsupported: 1, pending: 0 },
    items: [{ instance: 'old', sdk: '0.5.0', state: 'unsupported', namespaces: [{ state: 'unknown' }] }],
  });
  expect(await instances.progress(ann, billing)).toMatchObject({ applied: 1, pending: 0, unknown: 1 });
  expect((await app.get(StatusService).read(ann, env)).envs[0]?.issues).toMatchObject([
    { kind: 'instances', state: 'unsupported', severity: 'warning', instances: ['old'] },
  ]);
});

it('does not count against a release when it crashes', async () => {
  const { store, conclave } = world.base;
  const row = decodeInstance((await store.kv.get(keyOf('old')))!.text);
  await store.kv.put(keyOf('old'), encodeInstance({ ...row, crashed: true }));
  await store.kv.delete(keyOf('old'));
  await conclave.advance('2s');
  expect((await center().instances.progress(ann, billing)).missing).toBeUndefined();
});

it('delays no verdict', async () => {
  await world.release('good', { policy: { rollBack: true, bakeMs: 1_000 } });
  expect(await world.verdictAfter(5)).toMatchObject({
    state: 'working',
    documents: [{ evidence: [{ count: 1 }] }],
  });
});

it('is no evidence of success', async () => {
  await terminate(supported);
  await world.release('good', { policy: { rollBack: true, bakeMs: 1_000 } });
  expect(await world.verdictAfter(5)).toMatchObject({
    state: 'untested',
    documents: [{ evidence: [], unsupported: 1 }],
  });
});

it('does not prevent an automatic rollback', async () => {
  await world.release('bad');
  await world.verdictAfter(2);
  expect(await world.history()).toEqual(['3 restores 1', '2 failed', '1 untested']);
});

it('is not asked in preflight, and blocks neither a release nor its rollback under enforcement', async () => {
  await terminate(supported);
  const { catalogue, releases, rollbacks } = center();
  await catalogue.changeEnv(ann, env, { enforcePreflight: true });
  await world.base.edit({ mode: 'good' }, [billing]);
  const { preflight } = await releases.release(ann, { env, documents: [billing] });
  expect(preflight).toMatchObject({ state: 'not-checked', groups: [{ reason: 'unsupported' }] });
  await rollbacks.rollback(ann, billing);
  expect((await world.history())[0]).toBe('3 restores 1 pending');
});

it('gets no trial', async () => {
  await world.base.edit({ mode: 'good' }, [billing]);
  const trial = { env, app: 'shop', instance: 'old', documents: [billing] };
  await expect(center().app.get(TrialService).start(ann, trial)).rejects.toThrow(
    'old is unsupported: upgrade its @conclave/client, or choose another instance; nothing was changed',
  );
});

it('keeps its namespace from being deleted', async () => {
  await terminate(supported);
  const deleting = center()
    .app.get(DeletionService)
    .delete(ann, { kind: 'namespace', app: 'shop', namespace: 'billing' });
  await expect(deleting).rejects.toMatchObject({
    code: 'conflict',
    message: expect.stringContaining('instance old') as string,
  });
});
