import { CenterError, type NamespaceName } from '@conclave/center-api';
import { type ConclaveClient } from '@conclave/client';
import { type FakeConclave, fakeConclave } from '@conclave/client/testing';
import {
  type AppliedRelease,
  auditKeysUntil,
  currentKey,
  decodeAudit,
  decodeCurrent,
  encodeInstance,
  instanceKey,
  type InstanceRow,
  releaseKey,
} from '@conclave/config-model';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { openTestCenter, person, type TestCenter } from './testing/test-center.js';

const ann = person('Ann');
const li = person('Li');
const billing: NamespaceName = { env: 'prod', app: 'shop', namespace: 'billing' };
const limits: NamespaceName = { ...billing, namespace: 'limits' };

let conclave: FakeConclave;
let client: ConclaveClient;
let center: TestCenter;

beforeEach(async () => {
  conclave = fakeConclave();
  client = conclave.client();
  center = await openTestCenter(client, { wall: () => conclave.clock.wall() });
  await center.catalogue.createEnv(ann, { name: 'prod', isProduction: true });
  await center.catalogue.createApp(ann, { name: 'shop' });
  for (const name of ['billing', 'limits']) await center.catalogue.createNamespace(ann, 'shop', { name });
});

afterEach(async () => {
  await center.close();
  await client.close();
});

const failure = (code: string, message: RegExp): unknown =>
  expect.objectContaining({ name: 'CenterError', code, message: expect.stringMatching(message) as string });

async function released(name: NamespaceName, content: string): Promise<void> {
  const { draft } = await center.drafts.read(ann, name);
  await center.drafts.save(ann, name, { content, seen: draft?.revision ?? '0' });
  await center.releases.release(ann, { env: name.env, documents: [name] });
}

const contentOf = async (name: NamespaceName): Promise<string | undefined> =>
  (await center.drafts.read(ann, name)).current?.content;

describe('names', () => {
  it('are listed when they were made, and when something only stands in the store', async () => {
    await client.kv.put('/conclave/config/qa/mail/smtp/current', '{"version":1}');
    await released(billing, 'a: 1\n');
    await center.catalogue.createEnv(ann, { name: 'dev' });
    expect(await center.catalogue.envs(ann)).toEqual([
      { name: 'prod', isProduction: true, isDeclared: true },
      { name: 'dev', isProduction: false, isDeclared: true },
    ]);
    await expect(center.catalogue.createApp(ann, { name: 'shop' })).rejects.toEqual(
      failure('already-exists', /'shop'/),
    );
    await expect(center.drafts.edit(ann, { ...billing, env: 'prdo' }, { set: { a: 1 } })).rejects.toEqual(
      failure('not-found', /existing: prod, dev/),
    );
    expect(await center.catalogue.namespaces(ann, 'prod', 'shop')).toMatchObject([
      { namespace: 'billing', release: '1', draftChanges: 0 },
      { namespace: 'limits', draftChanges: 0 },
    ]);
  });
});

describe('a draft', () => {
  it('is shared by all editors, and records who changed what', async () => {
    await released(billing, '# how often\nmax: 3\nbackoff: 1s\n');
    await center.drafts.edit(ann, billing, { set: { max: 5 } });
    const draft = await center.drafts.edit(li, billing, { remove: ['backoff'] });
    expect(draft.content).toBe('# how often\nmax: 5\n');
    expect(draft.changes).toMatchObject([
      { path: 'max', before: 3, after: 5, by: ann.actor },
      { path: 'backoff', before: '1s', by: li.actor },
    ]);
    const stale = center.drafts.save(ann, billing, { content: 'max: 7\n', seen: '1' });
    await expect(stale).rejects.toEqual(failure('conflict', /changed after you loaded it/));
  });

  it('can be saved while it is invalid, but not released', async () => {
    const saved = await center.drafts.save(ann, billing, { content: 'a: [\n', seen: '0' });
    expect(saved.problem).toMatch(/^line \d+, column \d+/);
    const release = center.releases.release(ann, { env: 'prod', documents: [billing] });
    await expect(release).rejects.toEqual(failure('invalid', /shop\/billing cannot be released: line/));
  });

  it('merges later releases, and reports paths that both changed', async () => {
    await released(billing, 'a: 1\nb: 2\nc: 3\n');
    const { current } = await center.drafts.read(ann, billing);
    const mine = await center.drafts.save(ann, billing, {
      content: '# mine\na: 1\nb: 20\nc: 3\n',
      seen: '0',
    });
    await center.drafts.discard(ann, billing, mine.revision);
    await released(billing, 'a: 10\nb: 2\nc: 3\n');
    await center.drafts.save(ann, billing, {
      content: '# mine\na: 1\nb: 20\nc: 3\n',
      seen: '0',
      basedOn: current!.release,
    });
    const { draft } = await center.drafts.read(ann, billing);
    expect(draft).toMatchObject({ content: '# mine\na: 10\nb: 20\nc: 3\n', changes: [{ path: 'b' }] });
    await center.drafts.save(ann, billing, { content: 'a: 9\n', seen: draft!.revision, basedOn: '1' });
    expect((await center.drafts.read(ann, billing)).draft?.conflicts).toMatchObject([
      { path: 'a', after: 10 },
    ]);
    const release = center.releases.release(ann, { env: 'prod', documents: [billing] });
    await expect(release).rejects.toEqual(failure('conflict', /conflicts with a newer release at a;/));
  });

  it('keeps a conflict with a newer release until an edit names its path', async () => {
    await released(billing, 'a: 1\nb: 1\n');
    await released(billing, 'a: 2\nb: 2\n');
    await center.drafts.save(ann, billing, { content: 'a: 3\nb: 3\n', seen: '0', basedOn: '1' });
    const conflictsAfter = async (set: Record<string, number>) =>
      (await center.drafts.edit(ann, billing, { set })).conflicts?.map(({ path }) => path);
    expect(await conflictsAfter({ c: 1 })).toEqual(['a', 'b']);
    expect(await conflictsAfter({ a: 4 })).toEqual(['b']);
    expect(await conflictsAfter({ a: 2 })).toEqual(['b']);
    expect(await conflictsAfter({ b: 3 })).toBeUndefined();
    await center.releases.release(ann, { env: 'prod', documents: [billing] });
    expect((await center.drafts.read(ann, billing)).current?.content).toBe('a: 2\nb: 3\nc: 1\n');
  });

  it('is refused by name when it is too large, or belongs nowhere', async () => {
    const large = center.drafts.save(ann, billing, { content: 'x'.repeat(600_000), seen: '0' });
    await expect(large).rejects.toEqual(failure('invalid', /600000 bytes, and the limit is 524288/));
    const nowhere = center.drafts.save(ann, { ...billing, namespace: 'biling' }, { content: '', seen: '0' });
    await expect(nowhere).rejects.toBeInstanceOf(CenterError);
  });
});

describe('a release', () => {
  it('gets an integer time when the virtual clock is between two milliseconds', async () => {
    const start = conclave.clock.wall();
    await center.drafts.save(ann, billing, { content: 'a: 1\n', seen: '0' });
    // A lease renewal, after a third of the TTL, stops the clock at such a time.
    await conclave.advance(1.75);
    await center.releases.release(ann, { env: 'prod', documents: [billing] });
    const { entries } = await client.kv.range(auditKeysUntil(start + 1), {
      rangeEnd: auditKeysUntil(start + 2),
    });
    expect(entries.map(({ text }) => decodeAudit(text))).toContainEqual(
      expect.objectContaining({ at: start + 1 }),
    );
  });

  it('says in a dry run what it will do, and then does that', async () => {
    await released(billing, 'a: 1\nb: 2\n');
    await center.drafts.edit(ann, billing, { set: { a: 5, b: 6 } });
    await center.drafts.save(ann, limits, { content: 'x: 1\n', seen: '0' });
    const create = { env: 'prod', documents: [{ ...billing, without: ['b'] }, limits], comment: 'more' };
    const planned = await center.releases.release(ann, { ...create, dryRun: true });
    expect(planned.revision).toBeUndefined();
    expect(await contentOf(billing)).toBe('a: 1\nb: 2\n');
    const done = await center.releases.release(ann, create);
    expect(done.documents).toEqual(planned.documents);
    expect(done.documents).toMatchObject([
      { release: '2', changes: [{ path: 'a', before: 1, after: 5 }] },
      { release: '1' },
    ]);
    expect(await center.drafts.read(ann, billing)).toMatchObject({
      current: { content: 'a: 5\nb: 2\n', comment: 'more', releasedBy: ann.actor },
      draft: { content: 'a: 5\nb: 6\n', basedOn: '2', changes: [{ path: 'b', by: ann.actor }] },
    });
  });

  it('is refused when another user has edited or released since its author looked', async () => {
    await released(billing, 'a: 1\n');
    const { current } = await center.drafts.read(ann, billing);
    const { revision } = await center.drafts.edit(ann, billing, { set: { a: 2 } });
    await center.drafts.edit(li, billing, { set: { a: 3 } });
    const seen = { ...billing, seenDraft: revision, seenCurrent: current!.revision };
    const release = (document: typeof seen) =>
      center.releases.release(ann, { env: 'prod', documents: [document] });
    await expect(release(seen)).rejects.toEqual(failure('conflict', /was edited after you reviewed it/));
    await expect(release({ ...seen, seenCurrent: '1' })).rejects.toEqual(
      failure('conflict', /was released after/),
    );
  });
});

describe('a rollback', () => {
  it('undoes everything that was released together, except what was released again, and leaves drafts alone', async () => {
    await released(billing, 'a: 1\n');
    await released(limits, 'x: 1\n');
    await center.drafts.edit(ann, billing, { set: { a: 2 } });
    await center.drafts.edit(ann, limits, { set: { x: 2 } });
    await center.releases.release(ann, { env: 'prod', documents: [billing, limits] });
    await center.drafts.edit(ann, billing, { set: { a: 3 } });
    const both = await center.rollbacks.rollback(li, { ...limits, comment: 'too many' });
    expect(both.documents.map(({ release }) => release)).toEqual(['3', '3']);
    expect([await contentOf(billing), await contentOf(limits)]).toEqual(['a: 1\n', 'x: 1\n']);
    expect((await center.drafts.read(ann, billing)).draft?.content).toBe('a: 3\n');
    const [newest] = await center.history.releases(ann, limits);
    expect(newest).toMatchObject({
      release: '3',
      restores: '1',
      comment: 'too many',
      releasedBy: li.actor,
      isInForce: true,
    });

    await center.drafts.discard(ann, billing, (await center.drafts.read(ann, billing)).draft!.revision);
    await center.drafts.edit(ann, billing, { set: { a: 3 } });
    await center.drafts.edit(ann, limits, { set: { x: 3 } });
    await center.releases.release(ann, { env: 'prod', documents: [billing, limits] });
    await released(billing, 'a: 4\n');
    const again = await center.rollbacks.rollback(ann, limits);
    expect(again).toMatchObject({
      documents: [{ namespace: 'limits', release: '5' }],
      movedOn: [{ namespace: 'billing', release: '5' }],
    });
    expect([await contentOf(billing), await contentOf(limits)]).toEqual(['a: 4\n', 'x: 1\n']);
  });

  it('to a named release restores one namespace, and refuses a release that does not exist', async () => {
    for (const a of [1, 2, 3]) await released(billing, `a: ${a}\n`);
    await center.rollbacks.rollback(ann, { ...billing, to: '1', seenRelease: '3' });
    expect(await contentOf(billing)).toBe('a: 1\n');
    const rollback = (more: object) => center.rollbacks.rollback(ann, { ...billing, ...more });
    await expect(rollback({ to: '9' })).rejects.toEqual(
      failure('not-found', /release 9 .* is no longer retained/),
    );
    await expect(rollback({ seenRelease: '3' })).rejects.toEqual(
      failure('conflict', /current release of .* is 4, not 3/),
    );
    await released(limits, 'x: 1\n');
    await expect(center.rollbacks.rollback(ann, limits)).rejects.toEqual(
      failure('invalid', /has only one release/),
    );
    expect(await center.history.release(ann, billing, 2n)).toMatchObject({
      changes: [{ before: 1, after: 2 }],
    });
    expect(await center.history.release(ann, billing, 3n, 1n)).toMatchObject({
      changes: [{ before: 1, after: 3 }],
    });
    await expect(center.history.release(ann, billing, 3n, 9n)).rejects.toEqual(
      failure('not-found', /release 9 .* does not exist/),
    );
    expect(await center.history.releases(ann, billing, { before: 3n, limit: 1 })).toMatchObject([
      { release: '2' },
    ]);
  });
});

describe('the history', () => {
  it('shows who deleted a value, also after a rollback', async () => {
    await released(billing, 'retry: { max: 1 }\na: 1\n');
    await center.drafts.edit(li, billing, { remove: ['retry.max'] });
    await center.releases.release(ann, { env: 'prod', documents: [billing] });
    await released(billing, 'a: 2\n');
    await center.rollbacks.rollback(ann, { ...billing, to: '1' });
    const found = await center.history.releases(ann, billing, { changed: 'Retry.MAX' });
    expect(found.map(({ release }) => release)).toEqual(['4', '2', '1']);
    expect(found[1]).toMatchObject({ changedPaths: ['retry.max'], changeCount: 1 });
    expect(await center.history.release(ann, billing, 2n)).toMatchObject({
      changes: [{ path: 'retry.max', before: 1, by: li.actor }],
    });
  });

  it('does not report everything as changed when the previous release is not kept', async () => {
    for (const a of [1, 2]) await released(billing, `a: ${a}\nb: 1\n`);
    await center.rollbacks.rollback(ann, { ...billing, to: '1' });
    await client.kv.delete(releaseKey(billing, 1n));
    await client.kv.delete(releaseKey(billing, 2n));
    expect(await center.history.releases(ann, billing, { changed: 'b' })).toEqual([]);
  });
});

describe('instances', () => {
  const report = async (instance: string, row: Partial<InstanceRow>): Promise<void> => {
    const key = instanceKey({ env: 'prod', app: 'shop', instance });
    const whole = { sdk: '0.6.0', labels: {}, address: undefined, namespaces: new Map(), ...row };
    await client.kv.put(key, encodeInstance(whole));
  };

  it('count as up to date only with exactly the release in force', async () => {
    await released(billing, 'a: 1\n');
    const [first] = (await client.kv.range('/conclave/config/', { prefix: true })).entries;
    const { sha256 } = first!.json() as { sha256: string };
    const running = (
      release: bigint,
      state: 'applied' | 'rejected',
      error?: string,
    ): Partial<InstanceRow> => ({
      namespaces: new Map([
        ['shop/billing', { state, release, sha256, ...(error === undefined ? {} : { error }) }],
      ]),
    });
    await report('one', running(1n, 'applied'));
    await report('two', running(1n, 'rejected', 'max: too high'));
    await report('three', running(0n, 'applied'));
    await expect
      .poll(() => center.instances.progress(ann, billing))
      .toEqual({
        app: 'shop',
        namespace: 'billing',
        release: '1',
        applied: 1,
        pending: 1,
        rejected: 1,
        unconfirmed: 1,
        hasObservedFailure: true,
        laggards: [
          { instance: 'two', state: 'rejected', error: 'max: too high' },
          { instance: 'three', state: 'pending' },
        ],
      });
    expect(await center.instances.list(ann, 'prod', 'shop')).toHaveLength(3);
  });

  it('of all apps that extend a namespace use its release, and report when they refuse it', async () => {
    const base: NamespaceName = { env: 'prod', app: 'base', namespace: 'defaults' };
    await center.catalogue.createApp(ann, { name: 'base' });
    await center.catalogue.createNamespace(ann, 'base', { name: 'defaults', isPublic: true });
    await released(base, 'a: 1\n');
    await center.drafts.save(ann, billing, { content: 'b: 1\n', seen: '0', extends: ['base/defaults'] });
    await center.releases.release(ann, { env: 'prod', documents: [billing] });
    const shaOf = async (id: NamespaceName) =>
      decodeCurrent((await client.kv.get(currentKey(id)))!.text).sha256;
    const own = { state: 'applied', release: 1n, sha256: await shaOf(billing) } as const;
    const below = { release: 1n, sha256: await shaOf(base) };
    const running = (more: Partial<AppliedRelease>) => ({
      namespaces: new Map([['shop/billing', { ...own, ...more }]]),
    });
    await report('old', { ...running({}), sdk: '0.1.0' });
    await report('one', { ...running({ extends: new Map([['base/defaults', below]]) }), startedAt: 1 });
    const refusing = { state: 'rejected', error: 'a: too low', causes: ['base/defaults'] } as const;
    const seen = new Map([['base/defaults', below]]);
    await report('two', { ...running({ ...refusing, extends: seen }), startedAt: 1 });
    await conclave.settle();
    expect(await center.instances.progress(ann, base)).toMatchObject({
      applied: 1,
      rejected: 1,
      pending: 0,
      unknown: 1,
      laggards: [{ app: 'shop', instance: 'two', state: 'rejected', error: 'a: too low' }],
    });
    expect(await center.instances.progress(ann, billing)).toMatchObject({
      applied: 2,
      rejected: 0,
      unknown: 1,
    });
    const [, , two] = await center.instances.list(ann, 'prod', 'shop');
    expect(two?.namespaces).toMatchObject([
      { causes: [{ app: 'base', namespace: 'defaults', release: '1' }], extends: [{ state: 'rejected' }] },
    ]);
    await center.drafts.edit(ann, base, { set: { a: 2 } });
    const planned = await center.releases.release(ann, { env: 'prod', documents: [base], dryRun: true });
    expect(planned.documents[0]?.instances).toBe(3);
  });
});
