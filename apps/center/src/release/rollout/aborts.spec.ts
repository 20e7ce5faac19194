import { type Rollout } from '@conclave/center-api';
import { ConclaveError } from '@conclave/client';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { DeletionService } from '../../editing/lifecycle/deletion.service.js';
import { Jobs } from '../../platform/jobs/jobs.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { interceptWrites } from '../../testing/intercepted-writes.js';
import { ann, billing, limits, RolloutWorld } from '../../testing/rollout-world.js';
import { FrozenDrafts } from './frozen-drafts.js';

const gray = { steps: ['1'], bakeMs: 20_000, manual: true };
/** A stored row escapes the quotes, so it has about 2 KB per line. */
const large = (prefix: string, lines: number): string =>
  Array.from({ length: lines }, (_, at) => `${prefix}${at}: x${'"'.repeat(1_000)}\n`).join('');

let world: RolloutWorld;
afterEach(() => world.close());

const draftOf = async (name = billing) => (await world.any.center.drafts.read(ann, name)).draft;
const frozenOf = async (rollout: Rollout) =>
  (await world.any.rollouts.get(ann, rollout)).documents.map(({ frozen }) => frozen);

async function save(content: string, name = billing): Promise<void> {
  await world.any.center.drafts.save(ann, name, { content, seen: (await draftOf(name))?.revision ?? '0' });
}

async function abortWithInvalidDraft(instances = 1): Promise<Rollout> {
  world = await RolloutWorld.open(instances);
  const rollout = await world.rollOut(gray);
  await save('version: 1\nhosts: [newer\n');
  return world.any.rollouts.abort(ann, rollout);
}

describe('an abort', () => {
  it('succeeds although the newer drafts exceed one transaction together', async () => {
    world = await RolloutWorld.open(2);
    const rollout = await world.rollOut(gray);
    for (const name of [billing, limits]) await save(`version: 1\n${large('text', 450)}`, name);
    world.isHealthy = ({ versions }) => versions[0] !== 2;
    await world.conclave.advance('15s');
    expect(await world.any.rollouts.get(ann, rollout)).toMatchObject({ state: 'aborted' });
    expect(world.running(1)).toHaveLength(2);
    for (const name of [billing, limits])
      expect((await draftOf(name))?.content).toMatch(/^version: 2\ntext0:/);
    expect([await frozenOf(rollout), world.defects]).toEqual([[undefined, undefined], []]);
  });

  it('keeps and shows content that an invalid draft blocks, and restores it once the draft is valid', async () => {
    const rollout = await abortWithInvalidDraft();
    const frozen = { format: 'yaml', content: 'version: 2\n', problem: expect.stringContaining('correct') };
    expect(rollout.documents.map((each) => each.frozen)).toEqual([frozen, undefined]);
    expect((await draftOf())?.content).toContain('[newer\n');
    await save('version: 1\nhosts: [newer]\n');
    await world.conclave.advance('1s');
    expect((await draftOf())?.content).toBe('version: 2\nhosts: [newer]\n');
    expect(await frozenOf(rollout)).toEqual([undefined, undefined]);
  });

  it('shows a hotfix that cannot be merged as a conflict, also next to a newer draft', async () => {
    world = await RolloutWorld.open(0);
    const { drafts, releases, rollbacks } = world.any.center;
    const text = (version: number, alias: string): string =>
      `version: ${version}\na: &a {host: good, port: 1}\nb: &b {host: bad, port: 1}\ndb: *${alias}\n`;
    for (const alias of ['a', 'b']) {
      await save(text(1, alias));
      await releases.release(ann, { env: 'prod', documents: [billing] });
    }
    await world.rollOut(gray);
    await world.edit({ newer: 1 }, [billing]);
    await rollbacks.rollback(ann, billing);
    await world.conclave.advance('1s');
    expect((await draftOf())?.conflicts).toMatchObject([{ path: 'db.host', after: 'good' }]);
    const resolved = await drafts.edit(ann, billing, { takeRelease: ['db.host'] });
    expect(resolved.content).toBe(`${text(2, 'a')}newer: 1\n`);
    expect(resolved.aborted?.paths).toEqual(['version']);
  });

  it('keeps content that would make the draft too large', async () => {
    world = await RolloutWorld.open(1);
    await save(`version: 1\n${large('old', 100)}`);
    const rollout = await world.rollOut(gray);
    await save(`version: 1\n${large('new', 450)}`);
    const { documents } = await world.any.rollouts.abort(ann, rollout);
    expect(documents[0].frozen?.problem).toContain('newer draft it is too large');
    await world.whileTimePasses(
      world.any.center.releases.release(ann, { env: 'prod', documents: [billing] }),
    );
    await world.conclave.advance('1s');
    expect((await frozenOf(rollout))[0]?.problem).toContain('current release it is too large');
    await world.whileTimePasses(world.any.center.rollbacks.rollback(ann, billing));
    await world.conclave.advance('1s');
    expect((await draftOf())?.content).toContain('old0:');
  });

  it.each(['abort', 'promote'] as const)(
    'keeps blocked content behind a later rollout, whose newer edit stays after its %s',
    async (end) => {
      world = await RolloutWorld.open(1);
      await save('version: 2\nfirst: true\n');
      const first = await world.whileTimePasses(
        world.any.rollouts.start(ann, { env: 'prod', documents: [billing], plan: gray }),
      );
      await save('version: 1\nhosts: [newer\n');
      await world.any.rollouts.abort(ann, first);
      // The edit unblocks the content, so the job must not run before the second rollout starts.
      const frozen = world.any.center.app.get(FrozenDrafts);
      const paused = vi.spyOn(frozen, 'restore').mockResolvedValue();
      await save('version: 3\n');
      const second = await world.whileTimePasses(
        world.any.rollouts.start(ann, { env: 'prod', documents: [billing], plan: gray }),
      );
      paused.mockRestore();
      await save('version: 1\nother: true\n', limits);
      await world.conclave.advance('1s');
      expect((await frozenOf(first))[0]?.problem).toContain(`rollout ${second.id} holds newer changes`);
      await world.whileTimePasses(world.any.rollouts[end](ann, second));
      await world.conclave.advance('1s');
      expect((await draftOf())?.content).toBe('version: 3\nfirst: true\n');
    },
  );

  it('keeps blocked content beyond the retention of results', async () => {
    const rollout = await abortWithInvalidDraft(0);
    const { clock } = world.any;
    const wall = clock.wall.bind(clock);
    clock.wall = () => wall() + 8 * 86_400_000;
    await world.edit({ version: 3 }, [limits]);
    const later = await world.any.rollouts.start(ann, { env: 'prod', documents: [limits], plan: gray });
    await world.any.rollouts.abort(ann, later);
    const listed = await world.any.rollouts.list(ann, 'prod');
    expect(listed.find(({ id }) => id === rollout.id)?.documents[0].frozen?.content).toBe('version: 2\n');
  });

  it('writes no draft into a deleted namespace, and drops the content when it is purged', async () => {
    await abortWithInvalidDraft(0);
    const { clock, center } = world.any;
    await center.app
      .get(DeletionService)
      .delete(ann, { kind: 'namespace', app: 'shop', namespace: 'billing' });
    await world.conclave.advance('1s');
    const keys = async () =>
      (await world.store.kv.range('/conclave/', { prefix: true })).entries
        .map(({ key }) => key)
        .filter((key) => /rollout-drafts|drafts\/prod\/shop\/billing/.test(key));
    expect(await keys()).toHaveLength(2);
    const wall = clock.wall.bind(clock);
    clock.wall = () => wall() + 60 * 86_400_000;
    await world.conclave.advance('6m');
    expect(await keys()).toEqual([]);
  });

  it('that the store rejects is logged and shown, and succeeds later', async () => {
    world = await RolloutWorld.open(2);
    const rollout = await world.rollOut(gray);
    await world.conclave.advance('2s');
    const { app } = world.any.center;
    let isFull = true;
    const full = new ConclaveError('resource-exhausted', 'no space', false, { reason: 'NoSpace' });
    interceptWrites(app.get(StoreClient), (send) => (isFull ? Promise.reject(full) : send()));
    world.isHealthy = ({ versions }) => versions[0] !== 2;
    await world.conclave.advance('20s');
    const logged = world.defects.filter((line) => !String(line).includes('job fleet-journal'));
    expect(logged).toEqual([expect.stringMatching(/job rollouts failed.*no space/)]);
    const job = app
      .get(Jobs)
      .statuses()
      .find(({ name }) => name === 'rollouts');
    expect(job).toMatchObject({ state: 'failing', lastFailure: { kind: 'permanent' } });
    isFull = false;
    await world.conclave.advance('60s');
    expect(await world.any.rollouts.get(ann, rollout)).toMatchObject({ state: 'aborted' });
  });
});

describe('a rollout whose progress the store rejects', () => {
  it('keeps its job failing without a gap, and is promoted later', async () => {
    world = await RolloutWorld.open(2);
    const rollout = await world.rollOut({ steps: ['1', '100%'], bakeMs: 5_000 });
    await world.conclave.advance('2s');
    const { app } = world.any.center;
    let isFull = true;
    const full = new ConclaveError('resource-exhausted', 'no space', false, { reason: 'NoSpace' });
    interceptWrites(app.get(StoreClient), (send) => (isFull ? Promise.reject(full) : send()));
    await world.conclave.advance('10s');
    const states = new Set<string>();
    for (let second = 0; second < 90; second++) {
      await world.conclave.advance('1s');
      for (const { name, state } of app.get(Jobs).statuses()) if (name === 'rollouts') states.add(state);
    }
    expect([...states]).toEqual(['failing']);
    isFull = false;
    await world.conclave.advance('60s');
    expect(await world.any.rollouts.get(ann, rollout)).toMatchObject({ state: 'promoted' });
  });
});
