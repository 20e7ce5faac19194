import { CenterError, type NamespaceName } from '@conclave/center-api';
import { type ConclaveClient } from '@conclave/client';
import { type FakeConclave, fakeConclave } from '@conclave/client/testing';
import {
  type Actor,
  type AppliedRelease,
  currentKey,
  decodeCurrent,
  encodeInstance,
  instanceKey,
  type InstanceRow,
  releaseKey,
} from '@conclave/config-model';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Center } from './center.js';

const ann: Actor = { kind: 'person', name: 'Ann', verified: false };
const li: Actor = { kind: 'person', name: 'Li', verified: false };
const billing: NamespaceName = { env: 'prod', app: 'shop', namespace: 'billing' };
const limits: NamespaceName = { ...billing, namespace: 'limits' };

let conclave: FakeConclave;
let client: ConclaveClient;
let center: Center;

beforeEach(async () => {
  conclave = fakeConclave();
  client = conclave.client();
  center = new Center(client, { wall: () => conclave.clock.wall(), version: '1' });
  center.rows.start();
  await center.catalogue.createEnv({ name: 'prod', isProduction: true }, ann);
  await center.catalogue.createApp({ name: 'shop' }, ann);
  for (const name of ['billing', 'limits']) await center.catalogue.createNamespace('shop', { name }, ann);
});

afterEach(async () => {
  center.rows.stop();
  await client.close();
});

const failure = (code: string, message: RegExp): unknown =>
  expect.objectContaining({ name: 'CenterError', code, message: expect.stringMatching(message) as string });

async function released(name: NamespaceName, content: string): Promise<void> {
  const { draft } = await center.drafts.read(name);
  await center.drafts.save(name, { content, seen: draft?.revision ?? '0' }, ann);
  await center.releases.release({ env: name.env, documents: [name] }, ann);
}

const contentOf = async (name: NamespaceName): Promise<string | undefined> =>
  (await center.drafts.read(name)).current?.content;

describe('names', () => {
  it('are listed when they were made, and when something only stands in the store', async () => {
    await client.kv.put('/conclave/config/qa/mail/smtp/current', '{"version":1}');
    await released(billing, 'a: 1\n');
    await center.catalogue.createEnv({ name: 'dev' }, ann);
    expect(await center.catalogue.envs()).toEqual([
      { name: 'prod', isProduction: true, isDeclared: true },
      { name: 'dev', isProduction: false, isDeclared: true },
    ]);
    await expect(center.catalogue.createApp({ name: 'shop' }, ann)).rejects.toEqual(
      failure('already-exists', /'shop'/),
    );
    await expect(center.catalogue.requireEnv('prdo')).rejects.toEqual(
      failure('not-found', /existing: prod, dev/),
    );
    expect(await center.catalogue.namespaces('prod', 'shop')).toMatchObject([
      { namespace: 'billing', release: '1', draftChanges: 0 },
      { namespace: 'limits', draftChanges: 0 },
    ]);
  });
});

describe('a draft', () => {
  it('is shared by all editors, and records who changed what', async () => {
    await released(billing, '# how often\nmax: 3\nbackoff: 1s\n');
    await center.drafts.edit(billing, { set: { max: 5 } }, ann);
    const draft = await center.drafts.edit(billing, { remove: ['backoff'] }, li);
    expect(draft.content).toBe('# how often\nmax: 5\n');
    expect(draft.changes).toMatchObject([
      { path: 'max', before: 3, after: 5, by: ann },
      { path: 'backoff', before: '1s', by: li },
    ]);
    const stale = center.drafts.save(billing, { content: 'max: 7\n', seen: '1' }, ann);
    await expect(stale).rejects.toEqual(failure('conflict', /changed after you loaded it/));
  });

  it('can be saved while it is invalid, but not released', async () => {
    const saved = await center.drafts.save(billing, { content: 'a: [\n', seen: '0' }, ann);
    expect(saved.problem).toMatch(/^line \d+, column \d+/);
    const release = center.releases.release({ env: 'prod', documents: [billing] }, ann);
    await expect(release).rejects.toEqual(failure('invalid', /shop\/billing cannot be released: line/));
  });

  it('merges later releases, and reports paths that both changed', async () => {
    await released(billing, 'a: 1\nb: 2\nc: 3\n');
    const { current } = await center.drafts.read(billing);
    const mine = await center.drafts.save(
      billing,
      { content: '# mine\na: 1\nb: 20\nc: 3\n', seen: '0' },
      ann,
    );
    await center.drafts.discard(billing, mine.revision, ann);
    await released(billing, 'a: 10\nb: 2\nc: 3\n');
    await center.drafts.save(
      billing,
      { content: '# mine\na: 1\nb: 20\nc: 3\n', seen: '0', basedOn: current!.release },
      ann,
    );
    const { draft } = await center.drafts.read(billing);
    expect(draft).toMatchObject({ content: '# mine\na: 10\nb: 20\nc: 3\n', changes: [{ path: 'b' }] });
    await center.drafts.save(billing, { content: 'a: 9\n', seen: draft!.revision, basedOn: '1' }, ann);
    expect((await center.drafts.read(billing)).draft?.conflicts).toMatchObject([{ path: 'a', after: 10 }]);
    const release = center.releases.release({ env: 'prod', documents: [billing] }, ann);
    await expect(release).rejects.toEqual(failure('conflict', /conflicts with a newer release at a;/));
  });

  it('is refused by name when it is too large, or belongs nowhere', async () => {
    const large = center.drafts.save(billing, { content: 'x'.repeat(600_000), seen: '0' }, ann);
    await expect(large).rejects.toEqual(failure('invalid', /600000 bytes, and the limit is 524288/));
    const nowhere = center.drafts.save({ ...billing, namespace: 'biling' }, { content: '', seen: '0' }, ann);
    await expect(nowhere).rejects.toBeInstanceOf(CenterError);
  });
});

describe('a release', () => {
  it('says in a dry run what it will do, and then does that', async () => {
    await released(billing, 'a: 1\nb: 2\n');
    await center.drafts.edit(billing, { set: { a: 5, b: 6 } }, ann);
    await center.drafts.save(limits, { content: 'x: 1\n', seen: '0' }, ann);
    const create = { env: 'prod', documents: [{ ...billing, without: ['b'] }, limits], comment: 'more' };
    const planned = await center.releases.release({ ...create, dryRun: true }, ann);
    expect(planned.revision).toBeUndefined();
    expect(await contentOf(billing)).toBe('a: 1\nb: 2\n');
    const done = await center.releases.release(create, ann);
    expect(done.documents).toEqual(planned.documents);
    expect(done.documents).toMatchObject([
      { release: '2', changes: [{ path: 'a', before: 1, after: 5 }] },
      { release: '1' },
    ]);
    expect(await center.drafts.read(billing)).toMatchObject({
      current: { content: 'a: 5\nb: 2\n', comment: 'more', releasedBy: ann },
      draft: { content: 'a: 5\nb: 6\n', basedOn: '2', changes: [{ path: 'b', by: ann }] },
    });
  });

  it('is refused when another user has edited or released since its author looked', async () => {
    await released(billing, 'a: 1\n');
    const { current } = await center.drafts.read(billing);
    const { revision } = await center.drafts.edit(billing, { set: { a: 2 } }, ann);
    await center.drafts.edit(billing, { set: { a: 3 } }, li);
    const seen = { ...billing, seenDraft: revision, seenCurrent: current!.revision };
    const release = (document: typeof seen) =>
      center.releases.release({ env: 'prod', documents: [document] }, ann);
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
    await center.drafts.edit(billing, { set: { a: 2 } }, ann);
    await center.drafts.edit(limits, { set: { x: 2 } }, ann);
    await center.releases.release({ env: 'prod', documents: [billing, limits] }, ann);
    await center.drafts.edit(billing, { set: { a: 3 } }, ann);
    const both = await center.rollbacks.rollback({ ...limits, comment: 'too many' }, li);
    expect(both.documents.map(({ release }) => release)).toEqual(['3', '3']);
    expect([await contentOf(billing), await contentOf(limits)]).toEqual(['a: 1\n', 'x: 1\n']);
    expect((await center.drafts.read(billing)).draft?.content).toBe('a: 3\n');
    const [newest] = await center.history.releases(limits);
    expect(newest).toMatchObject({
      release: '3',
      restores: '1',
      comment: 'too many',
      releasedBy: li,
      isInForce: true,
    });

    await released(billing, 'a: 4\n');
    const again = await center.rollbacks.rollback(limits, ann);
    expect(again).toMatchObject({
      documents: [{ namespace: 'limits', release: '4' }],
      movedOn: [{ namespace: 'billing', release: '4' }],
    });
    expect(await contentOf(limits)).toBe('x: 2\n');
  });

  it('to a named release restores one namespace, and refuses a release that does not exist', async () => {
    for (const a of [1, 2, 3]) await released(billing, `a: ${a}\n`);
    await center.rollbacks.rollback({ ...billing, to: '1', seenRelease: '3' }, ann);
    expect(await contentOf(billing)).toBe('a: 1\n');
    const rollback = (more: object) => center.rollbacks.rollback({ ...billing, ...more }, ann);
    await expect(rollback({ to: '9' })).rejects.toEqual(
      failure('not-found', /release 9 .* is no longer retained/),
    );
    await expect(rollback({ seenRelease: '3' })).rejects.toEqual(
      failure('conflict', /current release of .* is 4, not 3/),
    );
    await released(limits, 'x: 1\n');
    await expect(center.rollbacks.rollback(limits, ann)).rejects.toEqual(
      failure('invalid', /has only one release/),
    );
    expect(await center.history.release(billing, 2n)).toMatchObject({ changes: [{ before: 1, after: 2 }] });
    expect(await center.history.release(billing, 3n, 1n)).toMatchObject({
      changes: [{ before: 1, after: 3 }],
    });
    await expect(center.history.release(billing, 3n, 9n)).rejects.toEqual(
      failure('not-found', /release 9 .* does not exist/),
    );
    expect(await center.history.releases(billing, { before: 3n, limit: 1 })).toMatchObject([
      { release: '2' },
    ]);
  });
});

describe('the history', () => {
  it('shows who deleted a value, also after a rollback', async () => {
    await released(billing, 'retry: { max: 1 }\na: 1\n');
    await center.drafts.edit(billing, { remove: ['retry.max'] }, li);
    await center.releases.release({ env: 'prod', documents: [billing] }, ann);
    await released(billing, 'a: 2\n');
    await center.rollbacks.rollback({ ...billing, to: '1' }, ann);
    const found = await center.history.releases(billing, { changed: 'Retry.MAX' });
    expect(found.map(({ release }) => release)).toEqual(['4', '2', '1']);
    expect(await center.history.release(billing, 2n)).toMatchObject({
      changes: [{ path: 'retry.max', before: 1, by: li }],
    });
  });

  it('does not report everything as changed when the previous release is not kept', async () => {
    for (const a of [1, 2]) await released(billing, `a: ${a}\nb: 1\n`);
    await center.rollbacks.rollback({ ...billing, to: '1' }, ann);
    await client.kv.delete(releaseKey(billing, 1n));
    await client.kv.delete(releaseKey(billing, 2n));
    expect(await center.history.releases(billing, { changed: 'b' })).toEqual([]);
  });
});

describe('instances', () => {
  const report = async (instance: string, row: Partial<InstanceRow>): Promise<void> => {
    const key = instanceKey({ env: 'prod', app: 'shop', instance });
    const whole = { sdk: '1', labels: {}, address: undefined, namespaces: new Map(), ...row };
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
    await conclave.settle();
    expect(await center.instances.progress(billing)).toEqual({
      app: 'shop',
      namespace: 'billing',
      release: '1',
      applied: 1,
      pending: 1,
      rejected: 1,
      laggards: [
        { instance: 'three', state: 'pending' },
        { instance: 'two', state: 'rejected', error: 'max: too high' },
      ],
    });
    expect(await center.instances.list('prod', 'shop')).toHaveLength(3);
  });

  it('of all apps that extend a namespace use its release, and report when they refuse it', async () => {
    const base: NamespaceName = { env: 'prod', app: 'base', namespace: 'defaults' };
    await center.catalogue.createApp({ name: 'base' }, ann);
    await center.catalogue.createNamespace('base', { name: 'defaults', isPublic: true }, ann);
    await released(base, 'a: 1\n');
    await center.drafts.save(billing, { content: 'b: 1\n', seen: '0', extends: ['base/defaults'] }, ann);
    await center.releases.release({ env: 'prod', documents: [billing] }, ann);
    const shaOf = async (id: NamespaceName) =>
      decodeCurrent((await client.kv.get(currentKey(id)))!.text).sha256;
    const own = { state: 'applied', release: 1n, sha256: await shaOf(billing) } as const;
    const below = { release: 1n, sha256: await shaOf(base) };
    const running = (more: Partial<AppliedRelease>) => ({
      namespaces: new Map([['shop/billing', { ...own, ...more }]]),
    });
    await report('old', running({}));
    await report('one', { ...running({ extends: new Map([['base/defaults', below]]) }), startedAt: 1 });
    const refusing = { state: 'rejected', error: 'a: too low', causes: ['base/defaults'] } as const;
    const seen = new Map([['base/defaults', below]]);
    await report('two', { ...running({ ...refusing, extends: seen }), startedAt: 1 });
    await conclave.settle();
    expect(await center.instances.progress(base)).toMatchObject({
      applied: 1,
      rejected: 1,
      pending: 0,
      unknown: 1,
      laggards: [{ app: 'shop', instance: 'two', state: 'rejected', error: 'a: too low' }],
    });
    expect(await center.instances.progress(billing)).toMatchObject({ applied: 3, rejected: 0 });
    const [, , two] = await center.instances.list('prod', 'shop');
    expect(two?.namespaces).toMatchObject([
      { causes: [{ app: 'base', namespace: 'defaults', release: '1' }], extends: [{ state: 'rejected' }] },
    ]);
    await center.drafts.edit(base, { set: { a: 2 } }, ann);
    const planned = await center.releases.release({ env: 'prod', documents: [base], dryRun: true }, ann);
    expect(planned.documents[0]?.instances).toBe(3);
  });
});
