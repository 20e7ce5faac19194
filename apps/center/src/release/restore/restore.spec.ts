import { type CenterError } from '@conclave/center-api';
import { releaseKey } from '@conclave/config-model';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { DeletionService } from '../../editing/lifecycle/deletion.service.js';
import { encodeFlags, secretFlagsKey } from '../../fleet/declared/secret-flags.js';
import { ReleasePipeline } from '../../pipeline/publishing/release-pipeline.js';
import { IncidentWorld, lead, onBase, responder, shop } from '../../testing/incident-world.js';
import { idOf, root } from '../../testing/teams.js';
import { userWith } from '../../testing/test-center.js';
import { ApprovalService } from '../approval/approval.service.js';
import { RolloutService } from '../rollout/rollout.service.js';
import { TrialService } from '../trial/trial.service.js';
import { EmergencyService } from './emergency.service.js';
import { OverrideService } from './override.service.js';

const env = 'prod';
const main = idOf('shop/main');
const inMain = { app: 'shop', namespace: 'main' };
const editor = userWith('editor', 'config:editor:prod/shop/*');
let world: IncidentWorld;
let good: number;

const content = () => world.content(main);
const overrides = () => world.center.app.get(OverrideService).list(responder, shop);
const approvals = () => world.center.app.get(ApprovalService);

beforeEach(async () => {
  world = await IncidentWorld.open({ history: { releases: 5, auditDays: 90 } });
  await world.publish('platform/pub', 'pool: 20\n');
  good = await world.publish('shop/main', '# ours\nretries: 3\n', onBase);
});
afterEach(() => world.close());

describe('a restore to a time', () => {
  it("returns own values, overrides another team's base, and marks the overrides until they are removed", async () => {
    await world.publish('shop/main', 'retries: 5\n');
    await world.publish('platform/pub', 'pool: 1\ncache:\n  ttl: 5\n');
    const preview = await world.restore(good, { dryRun: true });
    expect(await content()).toBe('retries: 5\n');
    const outcome = await world.restore(good, { seen: preview.state });
    expect(outcome.effective).toEqual(preview.effective);
    expect(await content()).toBe('# ours\nretries: 3\npool: 20\ncache: null\n');
    expect(await world.content(idOf('platform/pub'))).toContain('pool: 1');
    expect((await world.restore(good)).documents).toEqual([]);
    expect(await overrides()).toMatchObject([
      { path: 'pool', value: 20, inherited: 1, isRedundant: false, restoredTo: good },
      { path: 'cache', value: null, isRedundant: false },
    ]);
    await world.undo('platform/pub');
    expect(await overrides()).toMatchObject([{ isRedundant: true }, { isRedundant: true }]);
    await world.center.drafts.edit(responder, main, { set: { 'cache.size': 1 } });
    expect(await overrides(), 'removing cache would delete the edit').toMatchObject([{ path: 'pool' }]);
    await world.center.drafts.edit(responder, main, { remove: ['cache'], set: { pool: 30 } });
    expect(await overrides(), 'a removal counts once it is released').toMatchObject([{ path: 'cache' }]);
    await world.teams.release(responder, 'shop/main');
    expect(await overrides()).toEqual([]);
  });

  it('keeps a changed secret unless it is selected', async () => {
    const at = await world.publish('shop/main', 'retries: 3\n', { secrets: { key: 'old', same: 'x' } });
    await world.publish('shop/main', 'retries: 5\n', { secrets: { key: 'new', same: 'x' } });
    expect((await world.restore(at)).notRestored).toEqual([{ ...inMain, path: 'key', reason: 'secret' }]);
    expect(await world.reveal(main, 'key')).toBe('new');
    await expect(world.restore(at, { secrets: [{ namespace: 'main', path: 'kye' }] })).rejects.toThrow(
      'is not a secret',
    );
    expect((await world.restore(at, { secrets: [{ namespace: 'main', path: 'key' }] })).notRestored).toEqual(
      [],
    );
    expect(await world.reveal(main, 'key')).toBe('old');
  });

  it('lists a deleted namespace, which it leaves as it is', async () => {
    await world.publish('shop/base', 'a: 1\n');
    await world.center.app
      .get(DeletionService)
      .delete(root, { kind: 'namespace', app: 'shop', namespace: 'base' });
    const { notRestored } = await world.restore(good, { dryRun: true });
    expect(notRestored).toEqual([{ app: 'shop', namespace: 'base', reason: 'deleted' }]);
  });

  it('copies no secret of a base, whether it is encrypted, declared or encrypted later', async () => {
    await world.client.kv.put(secretFlagsKey(env, 'platform'), encodeFlags([['pub', 'declared']]));
    const at = await world.publish('platform/pub', 'pool: 20\ndeclared: planted\nlater: planted\n', {
      secrets: { key: 'old' },
    });
    await world.publish('platform/pub', 'pool: 1\ndeclared: new\n', {
      secrets: { key: 'new', later: 'new' },
    });
    const outcome = await world.restore(at, {}, root);
    expect(outcome.notRestored).toEqual(
      ['declared', 'later', 'key'].map((path) => ({ ...inMain, path, reason: 'inherited-secret' })),
    );
    expect(await content()).toBe('# ours\nretries: 3\npool: 20\n');
    expect(JSON.stringify([outcome, await world.timeline()])).not.toContain('planted');
  });

  it('copies nothing that a base had only while it was private', async () => {
    await world.teams.setPublic('platform/pub', false);
    const hidden = await world.publish('platform/pub', 'planted: 1\n');
    const shown = await world.publish('platform/pub', 'pool: 2\n');
    await world.teams.setPublic('platform/pub', true);
    await world.publish('platform/pub', 'pool: 3\n');
    await world.center.catalogue.changeNamespace(root, idOf('platform/pub'), { description: 'pools' });
    const preview = await world.restore(hidden, { dryRun: true });
    expect(preview).toMatchObject({ documents: [], notRestored: [{ ...inMain, reason: 'hidden' }] });
    expect(JSON.stringify([preview, await world.timeline()])).not.toContain('planted');
    await world.restore(shown);
    expect(await content()).toContain('pool: 2');
  });

  it('copies no value of an own private base into a public document', async () => {
    await world.publish('shop/base', 'host: planted\n');
    const at = await world.publish('shop/main', '', { extends: ['shop/base', 'platform/pub'] });
    await world.teams.setPublic('shop/main', true);
    await world.publish('platform/pub', 'pool: 20\nhost: other\n');
    expect(await world.restore(at)).toMatchObject({ documents: [], notRestored: [{ reason: 'hidden' }] });
  });

  it('names the earliest time when releases are pruned, purged or not made yet', async () => {
    const tooShort = (since: number) => ({
      reason: 'history-too-short',
      message: expect.stringContaining(`choose ${new Date(since).toISOString()}`) as string,
    });
    await expect(world.restore(good - 1)).rejects.toMatchObject(tooShort(good));
    const times: number[] = [];
    for (let pool = 0; pool < 6; pool += 1)
      times.push(await world.publish('platform/pub', `pool: ${pool}\n`));
    await expect(world.restore(good)).rejects.toMatchObject(tooShort(times[0]!));
    expect((await world.timeline()).retainedSince).toBe(times[0]);
    await world.client.kv.delete(releaseKey(idOf('platform/pub'), 4n));
    await expect(world.restore(times[2]!)).rejects.toMatchObject(tooShort(times[3]!));
    await expect(world.restore(world.now + 3_600_000)).rejects.toThrow('in the future');
  });

  it('rejects an outdated preview, and plans again if a base is released just before the commit', async () => {
    const { state } = await world.restore(good, { dryRun: true });
    await world.publish('platform/pub', 'pool: 1\n');
    await expect(world.restore(good, { seen: state })).rejects.toMatchObject({ code: 'conflict' });
    const pipeline = world.center.app.get(ReleasePipeline);
    vi.spyOn(pipeline, 'release').mockImplementationOnce(async (...call) => {
      await world.publish('platform/pub', 'pool: 1\nlate: 1\n');
      return pipeline.release(...call);
    });
    await world.restore(good);
    expect(await content()).toContain('late: null');
  });

  it('lists new namespaces, rollouts and the namespaces that instances read from other apps', async () => {
    await world.publish('shop/base', 'a: 1\n');
    await world.publish('platform/pub', 'pool: 1\n');
    await world.instance('shop', 'platform/pub', {});
    const ids = [];
    for (const id of [main, idOf('shop/base')]) {
      await world.center.drafts.edit(root, id, { set: { a: 2 } });
      ids.push(
        (
          await world.center.app
            .get(RolloutService)
            .start(root, { env, documents: [id], plan: { steps: ['1'] } })
        ).id,
      );
    }
    expect(await world.restore(good, { dryRun: true })).toMatchObject({
      abortedRollouts: ids,
      notRestored: [
        { namespace: 'base', reason: 'new-namespace' },
        { namespace: 'pub', reason: 'other-app' },
      ],
    });
  });

  it('ends the later rollouts and trials of the app without a release, and lists the others', async () => {
    const rollouts = world.center.app.get(RolloutService);
    const trials = world.center.app.get(TrialService);
    const edited = async (name: string) => {
      world.now += 1_000;
      await world.center.drafts.edit(root, idOf(name), { set: { a: world.now } });
      return { env, documents: [idOf(name)], plan: { steps: ['1'] } };
    };
    const at = await world.publish('shop/base', 'a: 1\n');
    await world.instance('shop', 'shop/main', { instanceId: 'pod' });
    const foreign = await rollouts.start(root, await edited('platform/pub'));
    const own = await rollouts.start(root, await edited('shop/base'));
    const trial = await trials.start(root, { ...(await edited('shop/main')), app: 'shop', instance: 'pod' });
    const earlier = await world.restore(world.now);
    expect(earlier.notRestored.map(({ reason }) => reason)).toEqual(['rollout', 'rollout', 'trial']);
    await world.protect();
    await expect(world.restore(at, {}, editor)).rejects.toMatchObject({ code: 'forbidden' });
    await world.restore(at, { dryRun: true });
    expect(await trials.list(root, env)).toHaveLength(1);
    expect(await world.restore(at)).toMatchObject({
      documents: [],
      abortedRollouts: [own.id],
      cancelledTrials: [{ id: trial.id, namespaces: ['main'] }],
      notRestored: [{ namespace: 'pub', reason: 'rollout' }],
    });
    expect(await trials.list(root, env)).toEqual([]);
    expect((await rollouts.get(root, own)).state).toBe('aborted');
    expect((await rollouts.get(root, foreign)).state).not.toBe('aborted');
  });

  it('needs a role for the whole app', async () => {
    for (const user of [editor, userWith('narrow', 'config:admin:prod/shop/main')])
      await expect(world.restore(good, { dryRun: true }, user)).rejects.toMatchObject({ code: 'forbidden' });
  });

  it('needs approval in a protected environment, and is then one row of the timeline', async () => {
    const at = await world.publish('shop/main', 'key: old\n');
    await world.publish('shop/main', '', { secrets: { key: 'new' } });
    await world.publish('platform/pub', 'pool: 1\n');
    await world.protect();
    const options = { secrets: [{ namespace: 'main', path: 'key' }] };
    const { approval: id = '' } = (await world
      .restore(at, options, editor)
      .catch((error: unknown) => error)) as CenterError;
    expect((await world.timeline()).rows[0]).toMatchObject({
      request: { id, kind: 'restore', state: 'pending' },
    });
    const review = await approvals().decide(lead, { env, id }, 'approved');
    const outcome = await world.restore(at, options);
    expect(outcome.effective).toEqual(review.effective);
    expect(review.restoreNotes).toEqual({
      overrides: [{ namespace: 'main', path: 'pool' }],
      notRestored: [],
    });
    expect([await content(), await world.reveal(main, 'key')]).toEqual([
      expect.stringContaining('enc:v1'),
      'old',
    ]);
    expect((await world.timeline({ limit: 2 })).rows).toMatchObject([
      { restoredTo: at, approval: { id, by: 'lead', requestedBy: 'editor' } },
      { isInherited: true },
    ]);
  });
});

describe('the effective secrets of a restore', () => {
  const onOwnBase = { extends: ['shop/base'] };
  const password = (value: string) => ({ secrets: { 'db.password': value } });
  const listed = [{ ...inMain, path: 'db.password', reason: 'secret' }];
  const selected = { secrets: [{ namespace: 'main', path: 'db.password' }] };

  async function held(): Promise<object> {
    const environment = { CONCLAVE_SECRET_KEY: await world.keyOf('shop') };
    const { client, views } = await world.instance('shop', 'main', { environment, report: false });
    await client.close();
    return Object.fromEntries(views.at(-1)!.values);
  }

  it('keeps the link to a base into which a secret has moved', async () => {
    const at = await world.publish('shop/main', 'retries: 1\n', { ...onBase, ...password('one') });
    await world.publish('shop/base', 'extra: 1\n', password('one'));
    await world.publish('shop/main', 'retries: 0\n', onOwnBase);
    await world.restore(at);
    expect(await held()).toEqual({ retries: 1, pool: 20, 'db.password': 'one' });
    expect(await content(), 'neither the secret nor the earlier base is copied').not.toMatch(/enc:|pool/);
    expect((await world.restore(at)).documents).toEqual([]);
  });

  it('does not revive a secret through an earlier link, in an emergency either, unless it is selected', async () => {
    await world.publish('platform/pub', 'pool: 20\n', password('new'));
    await world.publish('shop/base', 'pool: 5\n', password('leaked'));
    const at = await world.publish('shop/main', 'retries: 1\n', onOwnBase);
    await world.publish('shop/main', 'retries: 0\n', onBase);
    await world.protect(true);
    expect((await world.restore(at, { emergency: 'down' })).notRestored).toEqual(listed);
    expect(await held()).toEqual({ retries: 1, pool: 5, 'db.password': 'new' });
    await world.protect(false, false);
    expect((await world.restore(at, selected)).notRestored).toEqual([]);
    expect(await held()).toEqual({ retries: 1, pool: 5, 'db.password': 'leaked' });
  });

  it.each([
    ['dropping the link', '', []],
    ['null', 'db:\n  password: null\n', ['shop/base']],
  ])('does not bring back a secret that was removed by %s', async (_, text, bases) => {
    await world.publish('shop/base', 'db:\n  host: a\n', password('leaked'));
    const at = await world.publish('shop/main', 'retries: 1\n', onOwnBase);
    await world.publish('shop/main', text, { extends: bases });
    expect((await world.restore(at)).notRestored).toEqual(listed);
    expect(await held()).toEqual({ retries: 1, 'db.host': 'a' });
  });

  it('leaves a base unchanged if its earlier value would replace the secret of a newer namespace', async () => {
    await world.center.catalogue.createNamespace(root, 'shop', { name: 'new' });
    const at = await world.publish('shop/base', 'db: none\n');
    await world.publish('platform/pub', 'pool: 20\n', password('one'));
    await world.publish('shop/base', 'other: 1\n');
    await world.publish('shop/new', '', { extends: ['platform/pub', 'shop/base'] });
    expect((await world.restore(at)).notRestored).toContainEqual({
      app: 'shop',
      namespace: 'base',
      reason: 'secret',
    });
    expect(await world.content(idOf('shop/base'))).toBe('other: 1\n');
  });
});

describe('an emergency restore', () => {
  const emergency = { emergency: 'checkout is down' };
  const denied = (text: string) => ({
    reason: 'emergency-denied',
    message: expect.stringContaining(text) as string,
  });

  it('is blocked by a rejection only where preflight is enforced, unlike another restore', async () => {
    await world.publish('shop/main', 'retries: 5\n');
    const { client } = await world.instance('shop', 'main', {});
    client.config.addValidator((documents) =>
      documents.get('main')?.tree['retries'] === 5 ? [] : ['too few retries'],
    );
    const rejected = { reason: 'preflight-rejected' };
    const enforce = (enforcePreflight: boolean) =>
      world.center.catalogue.changeEnv(root, env, { enforcePreflight });
    await expect(world.restore(good)).rejects.toMatchObject(rejected);
    await world.protect(true);
    await enforce(true);
    await expect(world.restore(good, emergency)).rejects.toMatchObject(rejected);
    await enforce(false);
    expect(await world.restore(good, emergency)).toMatchObject({
      revision: expect.any(String) as string,
      preflight: { state: 'rejected', isBlocked: false },
    });
  });

  it('needs the permission of root, and stays listed until a second releaser reviews it', async () => {
    await world.publish('platform/pub', 'pool: 1\n');
    await world.protect();
    await expect(world.restore(good, emergency)).rejects.toMatchObject(denied('root has not allowed'));
    await world.protect(true);
    await world.protect();
    const { emergency: id = '' } = await world.restore(good, emergency);
    expect(await content()).toContain('pool: 20');
    const listed = { unapproved: [], emergencies: [{ id, restored: { comment: 'checkout is down' } }] };
    expect(await approvals().list(lead, env)).toMatchObject(listed);
    await world.protect(undefined, false);
    expect(await approvals().list(lead, env)).toMatchObject(listed);
    const review = (by: typeof lead) => world.center.app.get(EmergencyService).review(by, { env, id });
    for (const user of [responder, editor])
      await expect(review(user)).rejects.toMatchObject({ code: 'forbidden' });
    await expect(review(userWith('other', 'config:admin:prod/platform/*'))).rejects.toMatchObject({
      code: 'not-found',
    });
    await review(lead);
    expect((await approvals().list(lead, env)).emergencies).toBeUndefined();
    const actions = (await world.center.activity.list(lead, env)).map(({ action }) => action);
    expect(actions.filter((action) => action.startsWith('emergency')).sort()).toEqual([
      'emergency-restored',
      'emergency-reviewed',
    ]);
  });

  it('shows the reviewer what it did not restore, as far as they can view it', async () => {
    await world.publish('shop/main', 'retries: 5\n', { secrets: { key: 'new' } });
    await world.publish('shop/base', 'added: 1\n');
    await world.protect(true);
    await world.restore(good, emergency);
    const listed = async (by: typeof lead) => (await approvals().list(by, env)).emergencies?.[0]?.notRestored;
    const secret = { app: 'shop', namespace: 'main', path: 'key', reason: 'secret' };
    expect(await listed(lead)).toEqual([{ app: 'shop', namespace: 'base', reason: 'new-namespace' }, secret]);
    expect(await listed(userWith('narrow', 'config:releaser:prod/shop/main'))).toEqual([secret]);
  });

  it('is denied to editors, and with an older secret or an override', async () => {
    await world.publish('shop/main', 'retries: 5\n', { secrets: { key: 'new' } });
    await world.protect(true);
    await expect(world.restore(good, emergency, editor)).rejects.toMatchObject(denied('role releaser'));
    const secrets = [{ namespace: 'main', path: 'key' }];
    await expect(world.restore(good, { ...emergency, secrets })).rejects.toMatchObject(
      denied('older secret'),
    );
    for (const preflight of [{ override: 'urgent' }, { acknowledge: ['pay'] }])
      await expect(world.restore(good, { ...emergency, preflight })).rejects.toMatchObject(
        denied('preflight'),
      );
  });

  it.each([
    ['shop/main', 'rollback'],
    ['shop/main', 'restore'],
    ['platform/pub', 'rollback'],
    ['platform/pub', 'restore'],
  ])('never returns to a release of %s that a %s has undone', async (name, way) => {
    const bad = await world.publish(name, 'pool: 1\n');
    await (way === 'rollback' ? world.undo(name) : world.restore(good));
    await world.protect(true);
    expect((await world.restore(bad, { dryRun: true })).emergencyPath).toMatchObject({ isAvailable: false });
    await expect(world.restore(bad, emergency)).rejects.toMatchObject(denied('has been undone'));
  });
});
