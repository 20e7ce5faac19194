import {
  hasRemainingBake,
  instancesOfStep,
  releaseCounts,
  type Rollout,
  runningVersion,
} from '@conclave/center-api';
import { op } from '@conclave/client';
import { decodeInstance, encodeInstance, grayKey, instanceKey } from '@conclave/config-model';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { DeletionService } from '../../editing/lifecycle/deletion.service.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { interceptWrites } from '../../testing/intercepted-writes.js';
import { ann, billing, limits, RolloutWorld } from '../../testing/rollout-world.js';
import { userWith } from '../../testing/test-center.js';
import { SignsOfLife } from '../evidence/signs-of-life.js';
import { RolloutEndings } from './rollout-endings.js';
import { decodeRollout, encodeRollout, endedKey } from './rollout-row.js';
import { RolloutRows } from './rollout-rows.js';

const staged = { steps: ['1', '50%', '100%'], bakeMs: 20_000 };
const gray = { steps: ['1'], bakeMs: 20_000, manual: true };

let world: RolloutWorld;
afterEach(async () => {
  await world.close();
  expect(world.defects).toEqual([]);
});

async function after(time: `${number}s` | `${number}ms`, rollout: Rollout): Promise<Rollout> {
  await world.conclave.advance(time);
  return world.any.rollouts.get(ann, rollout);
}
const draftOf = async (name = billing) => (await world.any.center.drafts.read(ann, name)).draft?.content;
const keysUnder = async (prefix: string) =>
  (await world.store.kv.range(prefix, { prefix: true })).entries.map(({ key }) => key);

describe('a staged rollout', () => {
  it('counts all instances of a step from its first moment', async () => {
    world = await RolloutWorld.open(3);
    let rollout = await world.rollOut({ steps: ['1', '100%'], bakeMs: 2_000 });
    const sizes = new Set<string>();
    while (rollout.state === 'running') {
      sizes.add(`${rollout.plan.steps[rollout.step]}: ${instancesOfStep(rollout)}`);
      rollout = await after('50ms', rollout);
    }
    expect([...sizes]).toEqual(['1: 1', '100%: 3']);
  });

  it('counts its canaries apart from the release, and shows them without a release number', async () => {
    world = await RolloutWorld.open(3);
    await after('3s', await world.rollOut(staged));
    const { instances } = world.any.center;
    expect(releaseCounts(await instances.progress(ann, billing))).toMatchObject({ applied: 2, selected: 1 });
    const running = (await instances.list(ann, 'prod')).map(({ namespaces }) =>
      runningVersion(namespaces[0]!),
    );
    expect(running).toEqual(['draft', '1', '1']);
  });

  it('keeps the real bake of an early promotion, and who ended it', async () => {
    world = await RolloutWorld.open(2);
    const rollout = await world.rollOut({ steps: ['1'], bakeMs: 300_000 });
    await world.conclave.advance('9s');
    const promoted = await world.whileTimePasses(world.any.rollouts.promote(ann, rollout));
    expect(promoted).toMatchObject({ state: 'promoted', promotedBy: 'Ann' });
    expect(promoted.bakedMs).toBeGreaterThan(4_000);
    expect(promoted.bakedMs).toBeLessThanOrEqual(promoted.endedAt! - promoted.startedAt);
  });

  it('shows the whole bake of an automatic promotion, also in a row of 0.6.0', async () => {
    world = await RolloutWorld.open(2);
    const promoted = await after('30s', await world.rollOut({ steps: ['1'], bakeMs: 20_000 }));
    expect([promoted.state, promoted.promotedBy, hasRemainingBake(promoted)]).toEqual([
      'promoted',
      undefined,
      false,
    ]);
    const row = decodeRollout((await world.store.kv.get(endedKey(promoted)))!.text)!;
    await world.store.kv.put(
      endedKey(row),
      encodeRollout({ ...row, progress: { ...row.progress, bakedMs: 18_000 } }),
    );
    expect(hasRemainingBake(await after('1s', promoted))).toBe(false);
  });

  it('follows its preview, and writes history only when it is promoted', async () => {
    world = await RolloutWorld.open(5);
    const preview = await world.any.rollouts.preview(ann, {
      env: 'prod',
      documents: [billing],
      plan: staged,
    });
    expect(preview.steps.map(({ added }) => added.map(({ instance }) => instance))).toEqual([
      ['pod-1'],
      ['pod-2', 'pod-3'],
      ['pod-4', 'pod-5'],
    ]);
    const rollout = await world.rollOut(staged);
    const byPrefix = (length: number) =>
      world.any.rollouts.get(ann, { env: 'prod', id: rollout.id.slice(0, length) });
    expect((await byPrefix(4)).id).toBe(rollout.id);
    await expect(byPrefix(3)).rejects.toMatchObject({ code: 'not-found' });
    expect(await after('19s', rollout)).toMatchObject({ state: 'running', step: 0, healthy: 1 });
    expect([world.running(2), await draftOf()]).toEqual([['pod-1'], undefined]);
    await world.conclave.advance('5s');
    expect(world.running(2)).toEqual(['pod-1', 'pod-2', 'pod-3']);
    expect(await keysUnder('/conclave/releases/prod/shop/billing/')).toHaveLength(1);
    expect(await after('45s', rollout)).toMatchObject({ state: 'promoted', selected: 5 });
    expect((await world.any.center.drafts.read(ann, billing)).current).toMatchObject({
      release: '2',
      content: 'version: 2\n',
    });
    const left = (await keysUnder('/conclave/')).filter((key) =>
      /gray|rollouts|rollout-drafts|drivers/.test(key),
    );
    expect(left).toEqual([]);
  });

  it.each([
    ['rejected', { max: 'seven' }, '200ms', /max must be a number/],
    ['unhealthy', {}, '4200ms', /returned false/],
  ] as const)('aborts when its canary is %s, and restores the draft', async (code, set, time, detail) => {
    world = await RolloutWorld.open(3);
    world.isHealthy = ({ versions }) => versions[0] !== 2;
    const rollout = await world.rollOut(staged, set);
    const { state, reason } = await after(time, rollout);
    expect({ state, ...reason }).toEqual({
      state: 'aborted',
      code,
      app: 'shop',
      instance: 'pod-1',
      detail: expect.stringMatching(detail) as string,
    });
    expect([world.running(1).length, await draftOf()]).toEqual([3, expect.stringContaining('version: 2')]);
  });

  it.each(['restarted', 'absent'])('aborts when its canary has crashed and is %s', async (code) => {
    world = await RolloutWorld.open(3);
    const rollout = await world.rollOut(staged);
    await world.conclave.advance('1s');
    world.instances.get('pod-1')!.clock.suspend();
    if (code === 'restarted') await world.startInstance('pod-1');
    expect(await after('50s', rollout)).toMatchObject({ state: 'aborted', step: 0, reason: { code } });
  });

  it('continues with the successor when it has selected the report of a crashed process', async () => {
    world = await RolloutWorld.open(3);
    world.instances.get('pod-1')!.clock.suspend();
    await world.conclave.advance('1s');
    // This process reports nothing until it is resumed.
    const starting = world.startInstance('pod-1');
    const { clock } = world.instances.get('pod-1')!;
    clock.suspend();
    await starting;
    // As for an SDK without probes.
    vi.spyOn(world.any.center.app.get(SignsOfLife), 'outwaitCrashed').mockResolvedValueOnce();
    const rollout = await world.rollOut(staged);
    expect(rollout.canaries).toMatchObject([{ instance: 'pod-1' }]);
    clock.resume();
    expect(await after('120s', rollout)).toMatchObject({ state: 'promoted' });
  });

  it.each([
    ['first', 'pod-1'],
    ['next', 'pod-2'],
  ])('selects no process for the %s step that has crashed and returned under another ID', async (_, id) => {
    world = await RolloutWorld.open(3);
    world.instances.get(id)!.clock.suspend();
    await world.startInstance('pod-4');
    const rollout = await world.rollOut({ steps: ['1', '100%'], bakeMs: 1_000 });
    expect(await after('60s', rollout)).toMatchObject({ state: 'promoted' });
  });

  it('replaces a canary that stops with a new instance, and aborts at the third without a survivor', async () => {
    world = await RolloutWorld.open(5);
    const rollout = await world.rollOut(staged);
    for (const [at, name] of ['pod-1', 'new-0', 'new-1'].entries()) {
      expect(await after('15s', rollout)).toMatchObject({
        step: 0,
        canaries: [{ instance: name, state: 'healthy' }],
      });
      await world.terminate(name);
      await world.startInstance(`new-${at}`);
    }
    expect(await after('1s', rollout)).toMatchObject({ state: 'aborted', reason: { code: 'no-survivor' } });
  });

  it('never selects an unsupported instance, and does not wait for it', async () => {
    world = await RolloutWorld.open(1);
    const id = { env: 'prod', app: 'shop', instance: 'pod-1' };
    const row = decodeInstance((await world.store.kv.get(instanceKey(id)))!.text);
    await world.store.kv.put(
      instanceKey({ ...id, instance: 'an-old-one' }),
      encodeInstance({ ...row, sdk: '0.5.0' }),
    );
    const rollout = await world.rollOut({ steps: ['2'], bakeMs: 2_000 });
    expect(rollout.canaries).toMatchObject([{ instance: 'pod-1' }]);
    expect(await after('10s', rollout)).toMatchObject({ state: 'promoted' });
  });

  it('waits while the whole fleet fails, and continues when it recovers', async () => {
    world = await RolloutWorld.open(4);
    const rollout = await world.rollOut(staged);
    await world.conclave.advance('3s');
    world.isHealthy = () => false;
    expect(await after('20s', rollout)).toMatchObject({ state: 'running', hold: 'fleet-failing' });
    world.isHealthy = () => true;
    expect(await after('90s', rollout)).toMatchObject({ state: 'promoted' });
  });

  it('aborts at once although an instance outside the cohort was already failing', async () => {
    world = await RolloutWorld.open(3);
    const seen = new Set<unknown>();
    world.isHealthy = (instance) => seen.add(instance).values().next().value !== instance;
    await world.conclave.advance('120s');
    const rollout = await world.rollOut({ steps: ['100%'], bakeMs: 60_000 });
    expect(await after('5s', rollout)).toMatchObject({ state: 'running', selected: 2 });
    world.isHealthy = () => false;
    expect(await after('15s', rollout)).toMatchObject({ state: 'aborted', reason: { code: 'unhealthy' } });
  });

  it('is blocked by preflight at its start', async () => {
    world = await RolloutWorld.open(1);
    await world.edit({ max: 'seven' }, [billing]);
    const start = world.any.rollouts.start(ann, { env: 'prod', documents: [billing], plan: staged });
    await expect(world.whileTimePasses(start)).rejects.toMatchObject({ reason: 'preflight-rejected' });
    expect(await draftOf()).toContain('seven');
  });

  it('aborts an empty step at its deadline', async () => {
    world = await RolloutWorld.open(1);
    const rollout = await world.rollOut({ ...staged, labels: { zone: ['c'] }, deadlineMs: 10_000 });
    expect(await after('9s', rollout)).toMatchObject({ state: 'running', selected: 0 });
    expect(await after('2s', rollout)).toMatchObject({ state: 'aborted', reason: { code: 'empty' } });
  });

  it('does not advance while paused, but still aborts for a failing canary', async () => {
    world = await RolloutWorld.open(3);
    const rollout = await world.rollOut(staged);
    await world.any.rollouts.pause(ann, rollout);
    expect(await after('60s', rollout)).toMatchObject({
      state: 'paused',
      step: 0,
      reason: { code: 'user', by: 'Ann' },
    });
    world.isHealthy = ({ name }) => name !== 'pod-1';
    expect(await after('8s', rollout)).toMatchObject({ state: 'aborted', reason: { code: 'unhealthy' } });
  });
});

describe('a gray release', () => {
  it('targets labels, and waits for a promotion that can be repeated', async () => {
    world = await RolloutWorld.open(4);
    const rollout = await world.rollOut({ ...gray, steps: ['100%'], labels: { zone: ['b'] } });
    expect(await after('60s', rollout)).toMatchObject({ state: 'waiting' });
    expect(world.running(2)).toEqual(['pod-2', 'pod-4']);
    for (const _ of [1, 2])
      expect(await world.any.rollouts.promote(ann, rollout)).toMatchObject({ state: 'promoted' });
    await expect(world.any.rollouts.abort(ann, rollout)).rejects.toThrow(/already promoted/);
    await world.conclave.advance('1s');
    expect(world.running(2)).toHaveLength(4);
  });

  it('ends as a whole with a hotfix of one namespace, and keeps both changes in the draft', async () => {
    world = await RolloutWorld.open(2);
    const rollout = await world.rollOut(gray);
    await world.conclave.advance('1s');
    const seen: unknown[] = [];
    world.onReceive = ({ versions }) => seen.push(...versions);
    await world.release({ fix: 1 }, [billing]);
    expect(await after('1s', rollout)).toMatchObject({ state: 'aborted', reason: { code: 'superseded' } });
    expect(new Set(seen)).toEqual(new Set([1]));
    expect(await draftOf()).toBe('version: 2\nfix: 1\n');
  });

  it('does not put a value back into the draft that a hotfix has replaced', async () => {
    world = await RolloutWorld.open(1);
    const rollout = await world.rollOut(gray, { a: 8 });
    await world.release({ a: 1 }, [billing]);
    const aborted = await after('1s', rollout);
    expect(aborted.state).toBe('aborted');
    expect(aborted.documents.map(({ notInDraft }) => notInDraft)).toEqual([['a'], undefined]);
    const { draft } = await world.any.center.drafts.read(ann, billing);
    expect(draft).toMatchObject({ content: 'version: 2\na: 1\n', changes: [{ path: 'version' }] });
    expect(draft?.conflicts).toBeUndefined();
  });

  it('shows the values of an aborted rollout after they are edited or discarded, unless they are large', async () => {
    world = await RolloutWorld.open(1);
    const rollout = await world.rollOut(gray, { large: 'x'.repeat(5_000), a: 8 });
    await world.any.rollouts.abort(ann, rollout);
    const changes = async () => (await after('1s', rollout)).documents[0]?.changes;
    const [version, a] = [
      { path: 'version', before: 1, after: 2 },
      { path: 'a', after: 8 },
    ];
    expect(await changes()).toMatchObject([version, { path: 'large' }, a]);
    const { drafts } = world.any.center;
    const { revision } = await drafts.edit(ann, billing, { set: { a: 9 } });
    expect(await changes()).toMatchObject([version, { path: 'large' }, a]);
    await drafts.discard(ann, billing, revision);
    expect(await changes()).toMatchObject([version, a]);
  });

  it('merges a newer draft into the restored one', async () => {
    world = await RolloutWorld.open(1);
    const rollout = await world.rollOut(gray, { a: 1 });
    await world.edit({ a: 2, b: 2 }, [billing]);
    await world.any.rollouts.abort(ann, rollout);
    expect(await draftOf()).toBe('version: 2\na: 2\nb: 2\n');
  });

  it('is not promoted after a direct write has deleted one of its rows', async () => {
    world = await RolloutWorld.open(1);
    const rollout = await world.rollOut(gray);
    await world.store.kv.delete(grayKey(limits, 'trial:'), { prefix: true });
    await expect(world.any.rollouts.promote(ann, rollout)).rejects.toThrow(/already aborted/);
    expect((await keysUnder('/conclave/config/')).filter((key) => key.includes('gray'))).toEqual([]);
  });

  it('blocks a second rollout and the deletion of its namespace', async () => {
    world = await RolloutWorld.open(0);
    const { id } = await world.rollOut(gray);
    await expect(world.rollOut(gray)).rejects.toThrow(`already in rollout ${id}`);
    const deletion = world.any.center.app
      .get(DeletionService)
      .delete(ann, { kind: 'namespace', app: 'shop', namespace: 'limits' });
    await expect(deletion).rejects.toThrow(`in use by rollout ${id}`);
  });

  it('rejects an oversized plan, and keeps the drafts', async () => {
    world = await RolloutWorld.open(1);
    await expect(world.rollOut(gray, { text: 'x'.repeat(400_000) })).rejects.toThrow(
      /bytes in one transaction/,
    );
    expect(await draftOf()).toContain('version: 2');
  });

  it("does not name another team's instance, and is hidden from that team", async () => {
    world = await RolloutWorld.open(0);
    await world.startInstance('private-pod', { app: 'cart' });
    await world.conclave.advance('2s');
    const { rollouts } = world.any;
    const [owner, other] = [
      userWith('o', 'config:viewer:prod/shop/*'),
      userWith('c', 'config:releaser:prod/cart/*'),
    ];
    const preview = await rollouts.preview(owner, { env: 'prod', documents: [billing], plan: gray });
    const rollout = await world.rollOut(gray, { max: 'seven' });
    const running = await rollouts.get(owner, rollout);
    await expect(rollouts.abort(owner, rollout)).rejects.toMatchObject({ code: 'forbidden' });
    expect(await after('1s', rollout)).toMatchObject({ reason: { instance: 'private-pod' } });
    const ended = await rollouts.list(owner, 'prod');
    expect([preview.eligible, running.selected, ended[0]?.reason]).toEqual([1, 1, { code: 'rejected' }]);
    expect(JSON.stringify([preview, running, ended])).not.toMatch(/private-pod|cart/);
    expect(await rollouts.list(other, 'prod')).toEqual([]);
    await expect(rollouts.abort(other, rollout)).rejects.toMatchObject({ code: 'not-found' });
  });

  it("stays listed after more than a page of another team's results", async () => {
    world = await RolloutWorld.open(1);
    const { rollouts } = world.any;
    const rollout = await rollouts.abort(ann, await world.rollOut(gray));
    const row = decodeRollout((await world.store.kv.get(endedKey(rollout)))!.text)!;
    const documents = row.documents.map((document) => ({ ...document, app: 'cart' }));
    for (let batch = 0; batch < 11; batch += 1) {
      const later = Array.from({ length: 100 }, (_, at) => ({ ...row, documents, id: `z${batch}z${at}` }));
      await world.store.kv
        .txn()
        .do(...later.map((each) => op.put(endedKey(each), encodeRollout(each))))
        .commit();
    }
    const listedFor = (app: string) => rollouts.list(userWith(app, `config:viewer:prod/${app}/*`), 'prod');
    expect((await listedFor('shop')).map(({ id }) => id)).toEqual([rollout.id]);
    expect(await listedFor('cart')).toHaveLength(50);
  });
});

it('a promotion that is based on an outdated rollout ends after one attempt', async () => {
  world = await RolloutWorld.open(1);
  const rollout = await world.rollOut(gray);
  const { app } = world.any.center;
  const outdated = await app.get(RolloutRows).get(rollout);
  await world.any.rollouts.pause(ann, rollout);
  // Without instances, preflight writes nothing.
  await world.terminate('pod-1');
  await world.conclave.settle();
  await world.conclave.advance('1s');
  let writes = 0;
  interceptWrites(app.get(StoreClient), (send) => ((writes += 1), send()));
  expect([await app.get(RolloutEndings).promote(outdated!, ann, ann.actor), writes]).toEqual([false, 1]);
});
