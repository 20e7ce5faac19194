import {
  type ApprovalRequest,
  attemptsOf,
  type CenterError,
  type PreflightOptions,
  type ReleasePolicy,
} from '@conclave/center-api';
import { configClass } from '@conclave/client';
import { currentKey, draftKey } from '@conclave/config-model';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Principal } from '../../platform/access/principal.js';
import { encodeFlags, secretFlagsKey } from '../../fleet/declared/secret-flags.js';
import { decodeRequest, encodeRequest, requestKey } from '../../pipeline/protection/request-row.js';
import { ReleasePipeline } from '../../pipeline/publishing/release-pipeline.js';
import { planRelease } from '../direct/planned-release.js';
import { ann as anonymous, billing, limits, RolloutWorld } from '../../testing/rollout-world.js';
import { openTestCenter, type TestCenter, userWith } from '../../testing/test-center.js';
import { RolloutService } from '../rollout/rollout.service.js';
import { StatusService } from '../status/status.service.js';
import { ApprovalService } from './approval.service.js';
import { ProtectionService } from './protection.service.js';

const env = 'prod';
const root = new Principal('root', Principal.anybody.grants, true);
const [ann, bob, cyd] = ['ann', 'bob', 'cyd'].map((name) =>
  userWith(name, 'config:releaser:prod/shop/*'),
) as [Principal, Principal, Principal];

let world: RolloutWorld;
let center: TestCenter;
let approvals: ApprovalService;

const protect = (isProtected: boolean, by = root) =>
  center.app.get(ProtectionService).set(by, env, isProtected);
const edit = (version: number, by = ann, name = billing) =>
  center.drafts.edit(by, name, { set: { version } });
const release = (by = ann, documents = [billing]) =>
  world.whileTimePasses(center.releases.release(by, { env, documents }));
const rollback = (to?: string) => world.whileTimePasses(center.rollbacks.rollback(ann, { ...billing, to }));
const content = async () => (await center.drafts.read(ann, billing)).current?.content;
const stateOf = async (request: Name) => (await approvals.get(bob, request)).state;
const unapproved = async () => {
  await world.conclave.settle();
  return (await approvals.list(bob, env)).unapproved.map(({ release: number }) => number);
};

type Name = Pick<ApprovalRequest, 'env' | 'id'>;

async function requestOf(attempt: Promise<unknown>): Promise<Name> {
  const error = await attempt.catch((failure: unknown) => failure);
  expect(error).toMatchObject({ code: 'forbidden', reason: 'approval-required' });
  return { env, id: (error as CenterError).approval! };
}

async function approved<T>(attempt: () => Promise<T>): Promise<T> {
  await approvals.decide(bob, await requestOf(attempt()), 'approved');
  return attempt();
}

/** Releases by a direct write: with the same rows, and without the gate. */
async function releaseWithoutGate(version: number): Promise<void> {
  await edit(version);
  const { document } = await planRelease(world.store, env, billing);
  const pipeline = new ReleasePipeline(world.store, { wall: () => world.any.clock.wall() });
  await pipeline.release({ kind: 'release', caller: ann, env, documents: [document!] }, { comment: '' });
}

beforeEach(async () => {
  world = await RolloutWorld.open(2);
  center = world.any.center;
  approvals = center.app.get(ApprovalService);
  await protect(true);
});
afterEach(async () => {
  await world.close();
  expect(world.defects).toEqual([]);
});

describe('a protected environment', () => {
  it('finds a request by a prefix of its id, among those that the user can view', async () => {
    await edit(2);
    const { id } = await requestOf(release());
    const short = { env, id: id.slice(0, 4) };
    const row = decodeRequest((await world.store.kv.get(requestKey({ env, id })))?.text, 0)!;
    const twin = { ...row, id: short.id.padEnd(32, '0'), documents: [{ app: 'pay', namespace: 'main' }] };
    await world.store.kv.put(requestKey(twin), encodeRequest(twin));
    await expect(approvals.decide(root, short, 'approved')).rejects.toThrow('several IDs begin with');
    expect(await approvals.decide(bob, short, 'approved')).toMatchObject({ id, state: 'approved' });
    expect(await stateOf({ env, id })).toBe('approved');
  });

  it.each([{}, { policy: { rollBack: true } }])(
    "keeps a request's rollback under the same id, and needs no approval for it (first request: %j)",
    async (first) => {
      const attempt = (fields: object) =>
        world.whileTimePasses(center.releases.release(ann, { env, documents: [billing], ...fields }));
      world.isHealthy = ({ versions }) => versions[0] === 1;
      await edit(2);
      const request = await requestOf(attempt(first));
      expect(await requestOf(attempt({ policy: { rollBack: true } }))).toEqual(request);
      expect(await requestOf(attempt({ policy: { rollBack: false } }))).toEqual(request);
      await approvals.decide(bob, request, 'approved');
      expect(await requestOf(attempt({ skipRollback: 'in a hurry' }))).not.toEqual(request);
      expect(await attempt({ policy: {} })).toMatchObject({ policy: { rollBack: 'requested' } });
      await world.conclave.advance('30s');
      expect([await content(), await unapproved()]).toEqual(['version: 1\n', []]);
    },
  );

  describe("a request's policy", () => {
    const attempt = (policy?: ReleasePolicy, by = ann) =>
      world.whileTimePasses(center.releases.release(by, { env, documents: [billing], policy }));

    it('keeps its rollback when the release that applies it declines one', async () => {
      await edit(2);
      await approvals.decide(bob, await requestOf(attempt({ rollBack: true })), 'approved');
      expect((await attempt({ rollBack: false })).policy).toMatchObject({ rollBack: 'requested' });
    });

    it('keeps its other fields when a repeated request adds a rollback', async () => {
      const policy = { percentage: 95, bakeMs: 300_000 };
      await edit(2);
      await requestOf(attempt(policy));
      await approvals.decide(bob, await requestOf(attempt({ rollBack: true })), 'approved');
      expect((await attempt()).policy).toMatchObject({ ...policy, rollBack: 'requested' });
    });

    it('gets the rollback that an editor adds after the approval, but no other field of that policy', async () => {
      const editor = userWith('eve', 'config:editor:prod/shop/*');
      await edit(2, editor);
      await approvals.decide(bob, await requestOf(attempt(undefined, editor)), 'approved');
      await requestOf(attempt({ rollBack: true, percentage: 1, bakeMs: 1 }, editor));
      expect((await attempt()).policy).toEqual({ rollBack: 'requested' });
    });
  });

  it('holds a release until a second user approves it, and audits each step once', async () => {
    await edit(2);
    await world.whileTimePasses(center.releases.release(ann, { env, documents: [billing], dryRun: true }));
    expect((await approvals.list(bob, env)).requests).toEqual([]);
    const request = await requestOf(release());
    expect([await requestOf(release()), await content()]).toEqual([request, 'version: 1\n']);
    const { diffs } = await approvals.decide(bob, request, 'approved');
    expect(diffs).toMatchObject([{ changes: [{ path: 'version', before: 1, after: 2 }] }]);
    await approvals.decide(bob, request, 'approved');
    await release();
    expect([await content(), await stateOf(request), await unapproved()]).toEqual([
      'version: 2\n',
      'used',
      [],
    ]);
    expect((await center.history.releases(bob, billing))[0]).toMatchObject({ approvedBy: 'bob' });
    const { entries } = await world.store.kv.range('/conclave/audit/', { prefix: true });
    const events = entries
      .map(({ text }) => JSON.parse(text) as { action: string; subject?: string })
      .filter(({ subject }) => subject === request.id);
    expect(events.map(({ action }) => action).sort()).toEqual(['approval-granted', 'approval-requested']);
    expect(events[0]).toMatchObject({ env, drafts: ['shop/billing'] });
  });

  it('keeps the comment of the request when the release has none', async () => {
    await edit(2);
    const requesting = center.releases.release(ann, { env, documents: [billing], comment: 'for the sale' });
    await approvals.decide(bob, await requestOf(world.whileTimePasses(requesting)), 'approved');
    await release();
    expect((await center.drafts.read(ann, billing)).current?.comment).toBe('for the sale');
  });

  it('denies approval to the requester, every editor, and users without the role', async () => {
    await center.drafts.save(cyd, billing, { content: '# only a comment\nversion: 1\n', seen: '0' });
    await edit(2, bob);
    const request = await requestOf(release(root));
    await expect(approvals.decide(root, request, 'approved')).rejects.toThrow('you requested');
    for (const editor of [bob, cyd])
      await expect(approvals.decide(editor, request, 'approved')).rejects.toThrow('you edited');
    await expect(
      approvals.decide(userWith('dee', 'config:editor:*/*/*'), request, 'approved'),
    ).rejects.toThrow('role releaser');
    await expect(approvals.decide(anonymous, request, 'approved')).rejects.toThrow('no login');
    const stranger = userWith('eve', 'config:admin:prod/pay/*');
    await expect(approvals.get(stranger, request)).rejects.toMatchObject({ code: 'not-found' });
    expect((await approvals.list(stranger, env)).requests).toEqual([]);
  });

  it.each<[string, () => Promise<unknown>]>([
    ['content', () => edit(3)],
    [
      'extends',
      async () => {
        const { draft } = await center.drafts.read(ann, billing);
        return center.drafts.save(ann, billing, {
          content: draft!.content,
          seen: draft!.revision,
          extends: [],
        });
      },
    ],
    ['extended release', async () => edit(5, ann, limits).then(() => approved(() => release(ann, [limits])))],
    [
      'replaced release',
      async () =>
        world.store.kv.put(currentKey(billing), (await world.store.kv.get(currentKey(billing)))!.text),
    ],
  ])('voids an approval when the %s changes', async (_, change) => {
    await center.drafts.save(ann, billing, { content: 'version: 2\n', seen: '0', extends: ['shop/limits'] });
    const request = await requestOf(release());
    await approvals.decide(bob, request, 'approved');
    await change();
    expect(await approvals.get(bob, request)).toMatchObject({ state: 'outdated', diffs: [] });
    await expect(approvals.decide(cyd, request, 'approved')).rejects.toThrow('is outdated');
    expect(await requestOf(release())).not.toEqual(request);
  });

  it.each([
    [{ namespace: 'billing', change: 'edited', by: 'cyd' }, () => edit(3, cyd)],
    [{ namespace: 'billing', change: 'discarded' }, () => world.store.kv.delete(draftKey(billing))],
    [{ namespace: 'billing', change: 'released' }, () => releaseWithoutGate(3)],
    [
      { namespace: 'limits', change: 'released' },
      () => edit(5, ann, limits).then(() => approved(() => release(ann, [limits]))),
    ],
  ])('names the bases of a request, and what made it outdated: %j', async (cause, change) => {
    await center.drafts.save(ann, billing, { content: 'version: 2\n', seen: '0', extends: ['shop/limits'] });
    const request = await requestOf(release());
    expect((await approvals.list(bob, env)).requests[0]?.bases).toEqual([
      { app: 'shop', namespace: 'limits' },
    ]);
    await change();
    expect((await approvals.get(bob, request)).outdatedBy).toEqual([{ app: 'shop', ...cause }]);
  });

  it.each([
    ['by name', ann, ['mail', 'unaffected'], bob],
    ['as hidden', ann, [':hidden'], root],
    ['by a viewer', root, ['mail'], bob],
  ])('applies a request that acknowledges an app %s, for any viewer', async (_, by, acknowledge, applier) => {
    const validate = (value: Record<string, unknown>) =>
      value['version'] === 2 ? { violations: ['no'] } : { value };
    await world.conclave
      .client({ config: { app: 'mail', env, instanceId: 'mail-1', report: true } })
      .config.ref(configClass({ name: 'Strict', namespace: 'shop/billing', validate }));
    await world.conclave.advance('2s');
    await edit(2);
    const attempt = (caller: Principal, preflight: PreflightOptions | undefined) =>
      world.whileTimePasses(center.releases.release(caller, { env, documents: [billing], preflight }));
    const request = await requestOf(attempt(by, { block: true, acknowledge }));
    const review = await approvals.decide(cyd, request, 'approved');
    expect(review.preflight?.acknowledge).toEqual([':hidden']);
    expect(JSON.stringify([review, await approvals.list(cyd, env)])).not.toContain('mail');
    await attempt(applier, (await approvals.get(applier, request)).preflight);
    expect(await stateOf(request)).toBe('used');
  });

  it('takes no canary from an acknowledged app that the user who starts the rollout cannot view', async () => {
    await world.startInstance('pay-1', { app: 'pay' });
    await world.conclave.advance('2s');
    await edit(2);
    const start = (by: Principal, preflight: PreflightOptions | undefined) =>
      world.whileTimePasses(
        world.any.rollouts.start(by, { env, documents: [billing], plan: { steps: ['100%'] }, preflight }),
      );
    const review = await approvals.decide(
      bob,
      await requestOf(start(root, { acknowledge: ['pay'] })),
      'approved',
    );
    expect(await start(bob, review.preflight)).toMatchObject({ selected: 2 });
  });

  it('masks cleartext at a path that the app declares secret', async () => {
    await world.store.kv.put(secretFlagsKey(env, 'shop'), encodeFlags([['billing', 'token']]));
    await center.drafts.edit(ann, billing, { set: { token: 'hunter2' }, cleartext: true });
    const review = await approvals.get(bob, await requestOf(release()));
    expect(review.diffs).toMatchObject([{ changes: [{ path: 'token', isSecret: true }] }]);
    expect(JSON.stringify(review)).not.toContain('hunter2');
  });

  it('keeps a rejection until the requester withdraws it', async () => {
    await edit(2);
    const request = await requestOf(release());
    await approvals.decide(bob, request, 'rejected', 'too early');
    await expect(release()).rejects.toThrow(/bob rejected .*too early/);
    await expect(approvals.decide(cyd, request, 'approved')).rejects.toThrow('already rejected');
    await expect(approvals.decide(cyd, request, 'withdrawn')).rejects.toThrow('only ann or root');
    await approvals.decide(ann, request, 'withdrawn');
    expect(await stateOf(await requestOf(release()))).toBe('pending');
  });

  it('fails a commit whose approval is revoked, or whose environment is protected, after the gate', async () => {
    await edit(2);
    const request = await requestOf(release());
    await approvals.decide(bob, request, 'approved');
    const documents = [(await planRelease(world.store, env, billing)).document!];
    const commitsAfter = async (change: () => Promise<unknown>): Promise<boolean> => {
      const { conditions } = await center.app
        .get(ReleasePipeline)
        .admit({ kind: 'release', caller: ann, env, documents });
      await change();
      return (
        await world.store.kv
          .txn()
          .if(...conditions)
          .do()
          .commit()
      ).succeeded;
    };
    expect(await commitsAfter(() => Promise.resolve())).toBe(true);
    expect(await commitsAfter(() => approvals.decide(bob, request, 'rejected'))).toBe(false);
    await protect(false);
    expect(await commitsAfter(() => protect(true))).toBe(false);
  });

  it('lets an approval expire after 7 days, and deletes it with the next request', async () => {
    await edit(2);
    const request = await requestOf(release());
    await approvals.decide(bob, request, 'approved');
    const later = await openTestCenter(world.store, { wall: () => world.any.clock.wall() + 7 * 86_400_000 });
    await expect(later.app.get(ApprovalService).get(bob, request)).rejects.toThrow('has expired');
    await edit(3);
    await requestOf(world.whileTimePasses(later.releases.release(ann, { env, documents: [billing] })));
    await later.close();
    expect((await world.store.kv.range('/conclave/approvals/', { prefix: true })).entries).toHaveLength(1);
  });

  it('exempts only the first undo of a release', async () => {
    for (const version of [2, 3]) await edit(version).then(() => approved(() => release()));
    expect(await rollback().then(content)).toBe('version: 2\n');
    await expect(rollback()).rejects.toMatchObject({ reason: 'redo' });
    expect(await approved(() => rollback('3')).then(content)).toBe('version: 3\n');
    expect(await rollback('4').then(content)).toBe('version: 2\n');
    await expect(center.rollbacks.rollback(anonymous, { ...billing, to: '5' })).rejects.toThrow('no login');
    const request = await requestOf(rollback('1'));
    expect((await approvals.get(bob, request)).diffs).toMatchObject([{ changes: [{ before: 2, after: 1 }] }]);
    await approved(() => rollback('1'));
    expect([await content(), await unapproved()]).toEqual(['version: 1\n', []]);
  });

  it('exempts the undo of a redo that follows another release, but not the next redo', async () => {
    await edit(2).then(() => approved(() => release()));
    await rollback();
    await edit(4).then(() => approved(() => release()));
    expect(await approved(() => rollback('2')).then(content)).toBe('version: 2\n');
    expect(await rollback().then(content)).toBe('version: 4\n');
    await expect(rollback()).rejects.toMatchObject({ reason: 'redo' });
    await requestOf(rollback('5'));
    expect([await content(), await unapproved()]).toEqual(['version: 4\n', []]);
  });

  it('requires approval to undo only a part of a release', async () => {
    for (const name of [billing, limits]) await edit(2, ann, name);
    await approved(() => release(ann, [billing, limits]));
    await requestOf(rollback('1'));
    await edit(3, ann, limits).then(() => approved(() => release(ann, [limits])));
    expect(await rollback('1').then(content)).toBe('version: 1\n');
  });

  it('covers only the overrides that the request showed, with the result of preflight', async () => {
    await center.drafts.edit(ann, billing, { set: { max: 'seven' } });
    const overriding = (override?: string) =>
      world.whileTimePasses(
        center.releases.release(ann, { env, documents: [billing], preflight: { override } }),
      );
    await expect(overriding()).rejects.toMatchObject({ reason: 'preflight-rejected' });
    const first = await requestOf(overriding('v2 needs it'));
    await expect(overriding('v2 needs it')).rejects.toThrow('running instances reject its values');
    expect(await approvals.decide(bob, first, 'approved')).toMatchObject({
      diffs: [{ instances: 2 }],
      preflightResult: {
        state: 'rejected',
        groups: [{ violations: [{ message: expect.stringContaining('number') }] }],
      },
    });
    const request = await requestOf(overriding('it is urgent'));
    expect(await approvals.get(bob, request)).toMatchObject({
      state: 'pending',
      preflight: { override: 'it is urgent' },
    });
    await approved(() => overriding('it is urgent'));
  });

  it('lets an editor request and withdraw a change, and only a releaser apply it', async () => {
    const dee = userWith('dee', 'config:editor:prod/shop/*');
    await edit(2, dee);
    await approvals.decide(dee, await requestOf(release(dee)), 'withdrawn');
    await approvals.decide(bob, await requestOf(release(dee)), 'approved');
    await expect(release(dee)).rejects.toThrow('only a releaser can apply it');
    expect(await release(bob).then(content)).toBe('version: 2\n');
    await protect(false);
    await edit(3, dee);
    await expect(release(dee)).rejects.toThrow('role releaser');
  });

  it('reports a rejected request until its draft changes', async () => {
    const issues = async () => (await center.app.get(StatusService).read(ann, env)).envs[0]!.issues;
    await edit(2);
    await approvals.decide(bob, await requestOf(release()), 'rejected', 'too high');
    expect(await issues()).toMatchObject([
      { kind: 'rejected-request', request: { isStillDrafted: true, decided: { comment: 'too high' } } },
    ]);
    await edit(3);
    expect(await issues()).toEqual([]);
  });

  it('approves one trial on one instance', async () => {
    await edit(2);
    const trial = (instance: string) =>
      center.trials.start(ann, { env, app: 'shop', instance, documents: [billing] });
    await approvals.decide(bob, await requestOf(trial('pod-1')), 'approved');
    await requestOf(trial('pod-2'));
    await requestOf(release());
    const attempts = await Promise.allSettled([trial('pod-1'), trial('pod-1')]);
    expect(attempts.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected']);
  });

  it('approves one rollout with its plan, including the promotion', async () => {
    await edit(2);
    const { rollouts } = world.any;
    const start = (steps = ['1', '100%']) =>
      world.whileTimePasses(
        rollouts.start(ann, { env, documents: [billing], plan: { steps, bakeMs: 5_000 } }),
      );
    await approvals.decide(bob, await requestOf(start()), 'approved');
    await requestOf(start(['100%']));
    const first = await start();
    await expect(rollouts.promote(ann, first)).rejects.toThrow('only the user who approved');
    await rollouts.abort(ann, first);
    await approved(start);
    await world.conclave.advance('30s');
    expect([await content(), await unapproved()]).toEqual(['version: 2\n', []]);
    expect((await center.history.releases(bob, billing))[0]).toMatchObject({ approvedBy: 'bob' });
  });

  it('lets the requester promote a gray release only after its last step has baked', async () => {
    await edit(2);
    const { rollouts } = world.any;
    const plan = { steps: ['1'], bakeMs: 20_000, manual: true };
    const start = () => world.whileTimePasses(rollouts.start(ann, { env, documents: [billing], plan }));
    await approvals.decide(bob, await requestOf(start()), 'approved');
    const rollout = await start();
    await expect(rollouts.promote(ann, rollout)).rejects.toThrow('only the user who approved');
    const obstacles = () =>
      Promise.all([ann, bob].map(async (user) => (await rollouts.get(user, rollout)).cannotPromote));
    expect(await obstacles()).toEqual(['not-approver', undefined]);
    await world.conclave.advance('30s');
    expect(await obstacles()).toEqual([undefined, undefined]);
    expect(await rollouts.promote(ann, rollout)).toMatchObject({ state: 'promoted' });
  });

  it('flags releases that bypassed the gate, also when an undo restores them', async () => {
    await releaseWithoutGate(2);
    expect(await unapproved()).toEqual(['2']);
    expect((await center.history.releases(bob, billing)).map((each) => each.isUnapproved)).toEqual([
      true,
      undefined,
    ]);
    await edit(3).then(() => approved(() => release()));
    expect(await unapproved()).toEqual([]);
    expect(await rollback().then(unapproved)).toEqual(['4']);
    await edit(5).then(() => approved(() => release()));
    const { text } = (await world.store.kv.get(currentKey(billing)))!;
    await world.store.kv.put(currentKey(billing), text.replace('version: 5', 'version: 6'));
    expect(await unapproved()).toEqual(['5']);
  });

  it('is changed only by root with a login', async () => {
    await expect(protect(false, userWith('adm', 'config:admin:*/*/*'))).rejects.toThrow('role root');
    await expect(protect(false, anonymous)).rejects.toThrow('no login');
    await protect(false);
    await expect(protect(true, anonymous)).rejects.toThrow('needs logins');
    await edit(2).then(() => release());
  });
});

describe("a request's history", () => {
  const startRollout = () =>
    world.whileTimePasses(
      center.app.get(RolloutService).start(ann, { env, documents: [billing], plan: { steps: ['1'] } }),
    );
  const summaryOf = (request: ApprovalRequest) =>
    attemptsOf(request).map(({ number, decisions }) => [
      number,
      ...decisions.map(({ state, by, comment }) => `${state} ${by.name} ${comment}`),
    ]);

  it('keeps every decision of every attempt under one ID', async () => {
    await edit(2);
    const request = await requestOf(release());
    await approvals.decide(bob, request, 'approved', 'fine');
    await approvals.decide(cyd, request, 'rejected', 'too risky');
    await approvals.decide(ann, request, 'withdrawn', 'later');
    expect(await requestOf(release())).toEqual(request);
    await approvals.decide(bob, request, 'approved', 'now');
    expect(summaryOf(await approvals.get(bob, request))).toEqual([
      [1, 'approved bob fine', 'rejected cyd too risky', 'withdrawn ann later'],
      [2, 'approved bob now'],
    ]);
  });

  it('shows a withdrawn rejection for the same documents under another kind of request', async () => {
    await edit(2);
    const first = await requestOf(release());
    await approvals.decide(cyd, first, 'rejected', 'too risky');
    await approvals.decide(ann, first, 'withdrawn');
    await expect(startRollout()).rejects.toThrow(
      `cyd rejected these changes in request ${first.id} (too risky)`,
    );
    expect((await approvals.get(bob, await requestOf(startRollout()))).rejections).toMatchObject([
      { request: first.id, kind: 'release', by: { name: 'cyd' }, comment: 'too risky' },
    ]);
    await edit(3);
    expect((await approvals.get(bob, await requestOf(release()))).rejections).toBeUndefined();
  });

  it('shows the release of an applied request, also after a later one, and audits its approver', async () => {
    await edit(2);
    const request = await requestOf(release());
    await approved(release);
    await edit(3);
    await approved(release);
    expect(await approvals.get(bob, request)).toMatchObject({
      state: 'used',
      releases: [{ app: billing.app, namespace: billing.namespace, release: '2' }],
      diffs: [{ changes: [{ path: 'version', before: 1, after: 2 }] }],
    });
    const [entry] = await center.activity.find(root, env, { actions: ['released'] }, 1);
    expect(entry).toMatchObject({ editors: ['ann'], approvedBy: 'bob' });
  });

  it('names the approver of a rollout', async () => {
    await edit(2);
    expect(await approved(startRollout)).toMatchObject({ approvedBy: 'bob' });
  });

  it.for([
    [{ bakeMs: 300_000, timeoutMs: 600_000 }, { bakeMs: 1, timeoutMs: 1_000 }, [300_000, 600_000]],
    [{ bakeMs: 300_000 }, { timeoutMs: 120_000 }, [300_000, undefined]],
    [undefined, { bakeMs: 1, timeoutMs: 1_000 }, [undefined, undefined]],
    [{ bakeMs: 5_000, timeoutMs: 9_000 }, { bakeMs: 6_000, timeoutMs: 10_000 }, [6_000, 10_000]],
  ] as const)(
    'never shortens the approved policy %j when it is applied with %j',
    async ([requested, own, times]) => {
      const attempt = (policy: ReleasePolicy | undefined) =>
        world.whileTimePasses(center.releases.release(ann, { env, documents: [billing], policy }));
      await edit(2);
      await approvals.decide(bob, await requestOf(attempt(requested)), 'approved');
      const { policy } = await attempt(own);
      expect([policy?.bakeMs, policy?.timeoutMs]).toEqual(times);
    },
  );
});
