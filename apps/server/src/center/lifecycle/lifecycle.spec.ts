import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type NamespaceName } from '@conclave/center-api';
import { type ConclaveClient } from '@conclave/client';
import { type FakeConclave, fakeConclave } from '@conclave/client/testing';
import {
  type AppliedRelease,
  type CatalogueObject,
  encodeInstance,
  instanceKey,
  publicationRows,
} from '@conclave/config-model';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { ReleasePipeline } from '../publishing/release-pipeline.js';
import { openTestCenter, person, type TestCenter, userWith } from '../testing/test-center.js';
import { CloneService } from './clone.service.js';
import { dayMs, DeletionService } from './deletion.service.js';
import { PurgeSteps } from './purge-steps.js';
import { Purger } from './purger.js';
import { Tombstones } from '../store/tombstones.js';

const root = person('Root');
const owner = userWith('ann', 'config:admin:*/shop/*', 'config:admin:*/shop2/*');
const other = userWith('li', 'config:admin:*/pay/*');
const billing: NamespaceName = { env: 'prod', app: 'shop', namespace: 'billing' };
const limits: NamespaceName = { ...billing, namespace: 'limits' };
const pay: NamespaceName = { env: 'prod', app: 'pay', namespace: 'main' };
const shopApp: CatalogueObject = { kind: 'app', app: 'shop' };
const billingNamespace: CatalogueObject = { kind: 'namespace', app: 'shop', namespace: 'billing' };
const prodEnv: CatalogueObject = { kind: 'env', env: 'prod' };

let conclave: FakeConclave;
let client: ConclaveClient;
let center: TestCenter;
let now: number;
let opened: TestCenter[];
let defects: unknown[];

async function open(index?: string): Promise<TestCenter> {
  opened.push(
    await openTestCenter(client, { index, wall: () => now, onDefect: (error) => defects.push(error) }),
  );
  return opened.at(-1)!;
}

async function closeAll(): Promise<void> {
  for (const each of opened.splice(0)) await each.close();
}

beforeEach(async () => {
  conclave = fakeConclave();
  client = conclave.client();
  [now, opened, defects] = [1_800_000_000_000, [], []];
  center = await open();
  for (const name of ['dev', 'prod']) await center.catalogue.createEnv(root, { name });
  for (const name of ['shop', 'pay']) await center.catalogue.createApp(root, { name });
  for (const { app, namespace } of [billing, limits, pay])
    await center.catalogue.createNamespace(root, app, { name: namespace });
  await release(billing, 'rate: 1\n');
});

afterEach(async () => {
  vi.restoreAllMocks();
  await closeAll();
  await client.close();
  expect(defects).toEqual([]);
});

const deletions = (): DeletionService => center.app.get(DeletionService);
const clones = (): CloneService => center.app.get(CloneService);
const failure = (code: string, message: RegExp): unknown =>
  expect.objectContaining({ code, message: expect.stringMatching(message) as string });
const names = (list: readonly { name: string }[]): string[] => list.map(({ name }) => name);
const share = (isPublic: boolean): Promise<unknown> =>
  center.catalogue.changeNamespace(root, billing, { isPublic });
const states = async (): Promise<string[]> => (await deletions().list(root)).map(({ state }) => state);

async function save(name: NamespaceName, content: string, bases?: string[]): Promise<void> {
  const { draft } = await center.drafts.read(root, name);
  await center.drafts.save(root, name, { content, extends: bases, seen: draft?.revision ?? '0' });
}

async function release(name: NamespaceName, content: string, bases?: string[]): Promise<void> {
  await save(name, content, bases);
  await center.releases.release(root, { env: name.env, documents: [name] });
}

/** @returns a function that ends the instance. */
async function report(
  app: string,
  reads: string,
  state: AppliedRelease['state'] = 'applied',
): Promise<() => Promise<unknown>> {
  const key = instanceKey({ env: 'prod', app, instance: `${app}-1` });
  const namespaces = new Map([[reads, { state, release: 1n, sha256: '' }]]);
  await client.kv.put(key, encodeInstance({ sdk: '1', labels: {}, address: undefined, namespaces }));
  return () => client.kv.delete(key);
}

async function after(days: number): Promise<void> {
  now += days * dayMs;
  await Promise.all(opened.map(({ app }) => app.get(Purger).run()));
}

async function keysWith(part: string): Promise<string[]> {
  const { entries } = await client.kv.range('/conclave/', { prefix: true, keysOnly: true });
  return entries.map(({ key }) => key).filter((key) => key.includes(part));
}

/** Writes an undeclared namespace, as another program would. */
async function publish(id: NamespaceName): Promise<void> {
  const document = {
    id,
    number: 1n,
    basedOn: 0n,
    format: 'yaml',
    content: 'a: 1\n',
    sha256: '0'.repeat(64),
    extends: [],
  } as const;
  const rows = publicationRows([document], { author: 'job', comment: '', createdAt: now });
  for (const { key, value } of rows) await client.kv.put(key, value);
}

describe('editing', () => {
  it('changes the production flag, descriptions and the order of environments', async () => {
    await center.catalogue.createEnv(root, { name: 'qa', description: 'Tests' });
    await center.catalogue.changeEnv(root, 'prod', { isProduction: true, position: 99 });
    await center.catalogue.changeEnv(root, 'qa', { position: 1, description: '' });
    await center.catalogue.changeApp(owner, 'shop', { description: 'Checkout' });
    expect(await center.catalogue.envs(root)).toEqual([
      { name: 'qa', isProduction: false, isDeclared: true },
      { name: 'dev', isProduction: false, isDeclared: true },
      { name: 'prod', isProduction: true, isDeclared: true },
    ]);
    expect(await center.catalogue.apps(owner)).toEqual([
      { name: 'shop', description: 'Checkout', isDeclared: true },
    ]);
    const envAdmin = userWith('bo', 'config:admin:qa/*/*');
    await expect(center.catalogue.changeEnv(envAdmin, 'qa', { position: 2 })).rejects.toEqual(
      failure('forbidden', /\*\/\*\/\*/),
    );
  });

  it('names only what the caller can view, in lists and in errors', async () => {
    await publish({ ...pay, env: 'secret' });
    await expect.poll(async () => names(await center.catalogue.envs(other))).toContain('secret');
    expect(names(await center.catalogue.envs(owner))).toEqual(['dev', 'prod']);
    expect(names(await center.catalogue.envs(userWith('bo', 'config:viewer:dev/*/*')))).toEqual(['dev']);
    await expect(center.catalogue.createNamespace(owner, 'shop2', { name: 'a' })).rejects.toEqual(
      failure('not-found', /\(existing: shop\)/),
    );
    await expect(
      center.drafts.save(owner, { ...billing, env: 'secret' }, { content: '', seen: '0' }),
    ).rejects.toEqual(failure('not-found', /\(existing: dev, prod\)/));
  });
});

describe('cloning', () => {
  it('copies released values as drafts, rewrites links, and keeps the copy private', async () => {
    await share(true);
    await release(limits, 'key: enc:v1:k:AAAA\n', ['shop/billing']);
    await save(billing, 'rate: 2\n');
    const warnings = [{ ...limits, app: 'shop2', kind: 'encrypted' }];
    expect(await clones().clone(owner, shopApp, { name: 'shop2' })).toEqual({
      drafts: 2,
      skipped: 0,
      warnings,
      done: 4,
      total: 4,
    });
    expect(await center.drafts.read(owner, { ...billing, app: 'shop2' })).toMatchObject({
      current: null,
      isPublic: false,
      draft: { content: 'rate: 1\n' },
    });
    expect((await center.drafts.read(owner, { ...limits, app: 'shop2' })).draft?.extends).toEqual([
      'shop2/billing',
    ]);
    await center.releases.release(owner, {
      env: 'prod',
      documents: [billing, limits].map((each) => ({ ...each, app: 'shop2' })),
    });
  });

  it('needs permission to view the source, and does not carry a private link to another app', async () => {
    await release(limits, 'max: 1\n', ['shop/billing']);
    const source = { kind: 'namespace', app: 'shop', namespace: 'limits' } as const;
    const clone = { name: 'copy', app: 'pay' };
    await expect(clones().clone(other, source, clone)).rejects.toEqual(failure('forbidden', /viewer/));
    await expect(clones().clone(owner, source, clone)).rejects.toEqual(failure('forbidden', /admin/));
    expect((await clones().clone(root, source, clone)).warnings).toMatchObject([
      { kind: 'link-removed', base: 'shop/billing' },
    ]);
    expect((await center.drafts.read(other, { ...pay, namespace: 'copy' })).draft?.extends).toEqual([]);
  });

  it('continues after an interruption without overwriting edits, and rejects other existing targets', async () => {
    for (let at = 0; at < 130; at += 1) await publish({ ...pay, namespace: `n${at}` });
    expect(await clones().clone(root, prodEnv, { name: 'qa' })).toMatchObject({
      drafts: 100,
      done: 100,
      total: 131,
    });
    await save({ env: 'qa', app: 'pay', namespace: 'n0' }, 'edited: true\n');
    const { skipped, next } = await clones().clone(root, prodEnv, { name: 'qa' });
    expect(skipped).toBe(100);
    expect(await clones().clone(root, prodEnv, { name: 'qa', after: next })).toEqual({
      drafts: 31,
      skipped: 0,
      warnings: [],
      done: 131,
      total: 131,
    });
    expect((await center.drafts.read(root, { env: 'qa', app: 'pay', namespace: 'n0' })).draft?.content).toBe(
      'edited: true\n',
    );
    await publish({ ...pay, env: 'undeclared' });
    for (const name of ['dev', 'prod', 'undeclared']) {
      await expect(clones().clone(root, prodEnv, { name })).rejects.toEqual(
        failure('already-exists', /already exists/),
      );
    }
  });
});

describe('deleting', () => {
  it('is blocked by dependents and readers, which it names as far as the caller may know them', async () => {
    await share(true);
    await release(pay, 'a: 1\n', ['shop/billing']);
    await report('shop', 'shop/billing');
    await report('pay', 'shop/billing');
    await expect(deletions().delete(owner, billingNamespace)).rejects.toEqual(
      failure(
        'conflict',
        /by namespace pay\/main in prod, an instance of pay in prod, instance shop-1 of shop in prod; nothing was deleted/,
      ),
    );
    await share(false);
    await expect(deletions().delete(owner, shopApp)).rejects.toEqual(
      failure('conflict', /by an app that you cannot view, instance shop-1 of shop in prod;/),
    );
    await expect(deletions().delete(other, shopApp)).rejects.toEqual(failure('forbidden', /admin/));
  });

  it('is not blocked by its own links, or by an instance that was denied access', async () => {
    await release(limits, 'max: 1\n', ['shop/billing']);
    await report('pay', 'shop/billing', 'missing');
    expect(await deletions().delete(owner, shopApp)).toMatchObject({
      state: 'waiting',
      purgeAt: now + 30 * dayMs,
    });
    expect(await deletions().list(other)).toEqual([]);
  });

  it.each([shopApp, billingNamespace, prodEnv])(
    'hides a deleted $kind and rejects writes until it is restored',
    async (object) => {
      await release(billing, 'rate: 2\n');
      await save(billing, 'rate: 3\n');
      const { draft } = await center.drafts.read(root, billing);
      const before = await keysWith('/prod/');
      await deletions().delete(root, object);
      expect(await center.catalogue.namespaces(root, 'prod')).not.toContainEqual(
        expect.objectContaining({ namespace: 'billing' }),
      );
      expect(await center.instances.allProgress(root, 'prod')).toEqual([]);
      const deleted = failure('not-found', new RegExp(`was deleted.*conclave config ${object.kind} restore`));
      for (const attempt of [
        () => center.drafts.read(root, billing),
        () => center.history.releases(root, billing),
        () => center.drafts.edit(root, billing, { set: { rate: 4 } }),
        () => center.drafts.discard(root, billing, draft!.revision),
        () => center.releases.release(root, { env: 'prod', documents: [billing] }),
        () => center.rollbacks.rollback(root, billing),
        () => center.trials.start(root, { env: 'prod', app: 'shop', instance: 'a', documents: [billing] }),
      ]) {
        await expect(attempt()).rejects.toEqual(deleted);
      }
      expect(await keysWith('/prod/')).toEqual(before);
      await deletions().restore(root, object);
      expect(await center.drafts.read(root, billing)).toMatchObject({
        current: { content: 'rate: 2\n' },
        draft,
      });
    },
  );

  it('reserves the name, and rejects new links and namespaces', async () => {
    await share(true);
    await save(pay, 'a: 1\n', ['shop/billing']);
    await deletions().delete(owner, shopApp);
    expect(names(await center.catalogue.apps(root))).toEqual(['pay']);
    await expect(center.catalogue.createApp(root, { name: 'shop' })).rejects.toEqual(
      failure('already-exists', /app restore shop$/),
    );
    const deleted = failure('not-found', /'shop' was deleted/);
    await expect(center.catalogue.createNamespace(root, 'shop', { name: 'new' })).rejects.toEqual(deleted);
    await expect(share(false)).rejects.toEqual(deleted);
    await expect(center.releases.release(root, { env: 'prod', documents: [pay] })).rejects.toEqual(deleted);
    await expect(save({ ...pay, env: 'dev' }, '', ['shop/billing'])).rejects.toEqual(deleted);
  });

  it('fails a release that was validated before the delete', async () => {
    await share(true);
    const pipeline = center.app.get(ReleasePipeline);
    const admit = pipeline.admit.bind(pipeline);
    vi.spyOn(pipeline, 'admit').mockImplementationOnce(async (proposal) => {
      const conditions = await admit(proposal);
      await deletions().delete(owner, billingNamespace);
      return conditions;
    });
    await expect(release(pay, 'a: 1\n', ['shop/billing'])).rejects.toEqual(
      failure('not-found', /was deleted/),
    );
  });

  it('sees a link that was released after its check', async () => {
    await share(true);
    const tombstones = center.app.get(Tombstones);
    const read = tombstones.read.bind(tombstones);
    vi.spyOn(tombstones, 'read').mockImplementationOnce(async () => {
      await release(pay, 'a: 1\n', ['shop/billing']);
      return read();
    });
    await expect(deletions().delete(owner, billingNamespace)).rejects.toEqual(
      failure('conflict', /pay\/main/),
    );
  });

  it('does not block the rollback of a namespace that was released with the deleted one', async () => {
    await release(limits, 'max: 1\n');
    for (const name of [billing, limits]) await save(name, 'both: 2\n');
    await center.releases.release(root, { env: 'prod', documents: [billing, limits] });
    await deletions().delete(owner, billingNamespace);
    expect((await center.rollbacks.rollback(owner, limits)).documents).toMatchObject([
      { namespace: 'limits' },
    ]);
  });
});

describe('purging', () => {
  it.each([
    [shopApp, '/shop', '/conclave/meta/purged/app/shop'],
    [billingNamespace, '/billing', '/conclave/meta/purged/namespace/shop/billing'],
    [prodEnv, '/prod', '/conclave/meta/purged/env/prod'],
  ])('removes the rows of %o after 30 days, once among three centers', async (object, part, record) => {
    await Promise.all([open(), open()]);
    await save(billing, 'rate: 2\n');
    const neighbor = { env: 'prod-eu', app: 'shop-eu', namespace: 'billing-eu' };
    await publish(neighbor);
    await deletions().delete(root, object);
    await after(29.9);
    expect(await states()).toEqual(['waiting']);
    await after(0.1);
    await expect.poll(states).toEqual([]);
    expect((await keysWith(part)).filter((key) => !key.includes('-eu'))).toEqual([record]);
    expect(await keysWith('-eu')).toHaveLength(2);
    const actions = (await center.activity.list(root, 'prod')).map(({ action }) => action);
    expect(actions.filter((action) => action === `${object.kind}-purged`)).toHaveLength(1);
    expect(actions).toContain('app-created');
    await expect(deletions().restore(root, object)).rejects.toEqual(
      failure('not-found', /already been purged/),
    );
  });

  it('resumes an interrupted purge of an undeclared app, which cannot be restored any more', async () => {
    for (let at = 0; at < 210; at += 1) await publish({ env: 'prod', app: 'old', namespace: `n${at}` });
    const object = { kind: 'app', app: 'old' } as const;
    await expect.poll(async () => names(await center.catalogue.apps(root))).toContain('old');
    await deletions().delete(root, object);
    const range = client.kv.range.bind(client.kv);
    const crash = vi.spyOn(client.kv, 'range').mockImplementation(async (key, options) => {
      const result = await range(key, options);
      if (key === '/conclave/config/prod/old/' && result.entries.length === 10) throw new Error('crash');
      return result;
    });
    await after(30);
    expect(await keysWith('/config/prod/old/')).toHaveLength(10);
    await expect(deletions().restore(root, object)).rejects.toEqual(failure('not-found', /being purged/));
    await closeAll();
    crash.mockRestore();
    expect(defects.splice(0)).toContainEqual(new Error('crash'));
    center = await open();
    await expect.poll(() => keysWith('/old')).toEqual(['/conclave/meta/purged/app/old']);
  });

  it('does nothing when a restore came first', async () => {
    await deletions().delete(owner, shopApp);
    const [stale] = (await center.app.get(Tombstones).read()).all;
    await deletions().restore(owner, shopApp);
    await center.app.get(PurgeSteps).purge(stale!);
    expect((await center.drafts.read(owner, billing)).current?.content).toBe('rate: 1\n');
  });

  it('is suspended by a short job until the object is deleted again', async () => {
    await deletions().delete(owner, billingNamespace);
    await after(3);
    await (
      await report('shop', 'shop/billing')
    )();
    await expect
      .poll(() => deletions().list(owner))
      .toMatchObject([{ state: 'suspended', suspension: { app: 'shop', instance: 'shop-1', at: now } }]);
    await after(100);
    expect(await states()).toEqual(['suspended']);
    await deletions().delete(owner, billingNamespace);
    await after(29);
    expect(await states()).toEqual(['waiting']);
    await after(1);
    expect(await states()).toEqual([]);
  });

  it('is suspended by a job that ran while no center did', async () => {
    await deletions().delete(owner, shopApp);
    await closeAll();
    await (
      await report('pay', 'shop/billing')
    )();
    now += 31 * dayMs;
    center = await open();
    await after(0);
    const [{ state, suspension } = {}] = await deletions().list(owner);
    expect({ state, suspension }).toEqual({ state: 'suspended', suspension: { at: now } });
  });

  it('waits eight more days when reports were lost to compaction', async () => {
    await deletions().delete(owner, shopApp);
    await closeAll();
    await (
      await report('shop', 'shop/billing')
    )();
    await client.kv.compact((await client.kv.put('later', '')).revision);
    now += 31 * dayMs;
    center = await open();
    await after(0);
    expect(await deletions().list(owner)).toMatchObject([{ state: 'waiting', purgeAt: now + 8 * dayMs }]);
    await after(8);
    expect(await states()).toEqual([]);
  });

  it('is suspended by a restored dependent', async () => {
    await release(limits, 'max: 1\n', ['shop/billing']);
    const dependent = { ...billingNamespace, namespace: 'limits' };
    for (const object of [dependent, billingNamespace]) await deletions().delete(owner, object);
    await deletions().restore(owner, dependent);
    await after(30);
    expect(await deletions().list(owner)).toMatchObject([{ suspension: { namespace: 'limits' } }]);
  });

  it('keeps the base of a dependent whose own purge is suspended', async () => {
    await release(limits, 'max: 1\n', ['shop/billing']);
    for (const namespace of ['limits', 'billing'])
      await deletions().delete(owner, { ...billingNamespace, namespace });
    await (
      await report('shop', 'shop/limits')
    )();
    await after(30);
    await expect.poll(states).toEqual(['suspended', 'suspended']);
  });

  it('shows the next owner of a name nothing of the previous one', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'conclave-lifecycle-'));
    onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
    center = await open(join(folder, 'index.db'));
    const found = async (): Promise<unknown> => (await center.search.find(owner, { text: 'rate' })).found;
    await expect.poll(found, { timeout: 20_000 }).toHaveLength(1);
    await deletions().delete(owner, shopApp);
    expect(await found()).toEqual([]);
    await after(30);
    await expect.poll(states).toEqual([]);
    now += 1;
    const next = userWith('bo', 'config:admin:*/shop/*');
    await center.catalogue.createApp(next, { name: 'shop' });
    await center.catalogue.createNamespace(next, 'shop', { name: 'billing' });
    expect(await center.drafts.read(next, billing)).toMatchObject({ current: null, draft: null });
    const entries = await center.activity.list(next, 'prod');
    expect(entries.filter(({ action }) => action !== 'env-created').map(({ by }) => by.name)).toEqual([
      'bo',
      'bo',
    ]);
    expect((await center.activity.list(root, 'prod')).map(({ action }) => action)).toContain('released');
    await release(billing, 'fresh: 1\n');
    await expect
      .poll(() => center.audit.find(next, { app: 'shop', limit: 3 }))
      .toMatchObject({ entries: { length: 3 }, hasMore: false, isIndexing: false });
    expect((await center.audit.find(next, { changed: 'rate' })).entries).toEqual([]);
    expect((await center.audit.find(root, { changed: 'rate' })).entries).toMatchObject([{ releases: [] }]);
  });
});
