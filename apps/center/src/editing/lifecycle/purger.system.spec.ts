import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { encodeProtection, protectionKey } from '../../pipeline/protection/protections.js';
import { Principal } from '../../platform/access/principal.js';
import { Tombstones } from '../../platform/store/tombstones.js';
import {
  advance,
  after,
  billing,
  billingNamespace,
  center,
  client,
  closeAll,
  defects,
  deletions,
  failure,
  keysWith,
  limits,
  names,
  now,
  open,
  owner,
  prodEnv,
  publish,
  release,
  report,
  root,
  save,
  shopApp,
  states,
  useCenter,
} from '../../testing/lifecycle.fixture.js';
import { userWith } from '../../testing/test-center.js';
import { dayMs } from './deletion.service.js';
import { PurgeSteps } from './purge-steps.js';

useCenter();

describe('purging on request', () => {
  it.each([
    [shopApp, '/shop'],
    [billingNamespace, '/billing'],
    [prodEnv, '/prod'],
  ])(
    'frees %o at once, with its approvals and rollout results, and audits the user',
    async (object, part) => {
      await open();
      for (const place of [billing, { env: 'dev', app: 'pay', namespace: 'main' }]) {
        const row = { env: place.env, documents: [place] };
        await client.kv.put(`/conclave/approvals/${place.env}/record`, JSON.stringify({ request: row }));
        await client.kv.put(`/conclave/rollout-results/${place.env}/record`, JSON.stringify(row));
      }
      await deletions().delete(root, object);
      await deletions().purge(userWith('eve', 'config:admin:*/*/*'), object);
      expect(await states()).toEqual([]);
      expect(await keysWith(part)).toEqual([expect.stringContaining('/meta/purged/')]);
      expect(await keysWith('/record')).toEqual([
        '/conclave/approvals/dev/record',
        '/conclave/rollout-results/dev/record',
      ]);
      const { entries } = await client.kv.range('/conclave/audit/', { prefix: true });
      expect(entries.map(({ text }) => text).filter((text) => text.includes('-purged'))).toEqual([
        expect.stringContaining('"eve"'),
      ]);
    },
  );

  it("lists the keys that remain in an app's scopes, and audits their number", async () => {
    const [dev, prod] = ['/conclave/scopes/dev/shop/', '/conclave/scopes/prod/shop/'];
    const keys = [`${dev}counter`, `${prod}topics/news/floor`];
    for (const key of [...keys, `${prod}schedules/sync/record`, '/conclave/scopes/prod/shop2/a'])
      await client.kv.put(key, '1');
    await client.kv.put(`${prod}locks/a/1`, '', { lease: await client.leases.grantOnce('1m') });
    await deletions().delete(owner, shopApp);
    expect(await deletions().remainingKeys(owner, 'shop')).toEqual({ count: 2, keys, prefixes: [dev, prod] });
    await after(31);
    expect((await deletions().remainingKeys(root, 'shop')).keys).toEqual(keys);
    const { entries } = await client.kv.range('/conclave/audit/', { prefix: true });
    expect(entries.at(-1)?.text).toContain(`2 keys remain in ${dev}, ${prod}`);
  });

  it('lets only a logged-in root purge releases of a protected environment', async () => {
    await deletions().delete(owner, shopApp);
    await client.kv.put(protectionKey('prod'), encodeProtection(false));
    await expect(deletions().purge(owner, shopApp)).rejects.toEqual(failure('forbidden', /ask root/));
    await expect(deletions().purge(Principal.anybody, shopApp)).rejects.toEqual(
      failure('forbidden', /no login/),
    );
    expect(await states()).toEqual(['waiting']);
    await deletions().purge(new Principal('root', Principal.anybody.grants, true), shopApp);
    expect(await states()).toEqual([]);
  });

  it('rejects other teams, and an object that is not deleted or has been used since', async () => {
    const purge = (user = owner): Promise<void> => deletions().purge(user, shopApp);
    await expect(purge()).rejects.toEqual(failure('not-found', /is not deleted/));
    await deletions().delete(owner, shopApp);
    await expect(purge(userWith('li', 'config:admin:*/pay/*'))).rejects.toMatchObject({ code: 'forbidden' });
    const stop = await report('shop', 'shop/billing');
    await expect(purge()).rejects.toEqual(failure('conflict', /is in use/));
    await expect.poll(states).toEqual(['suspended']);
    await stop();
    await expect(purge()).rejects.toEqual(failure('conflict', /delete it again/));
    await deletions().delete(owner, shopApp);
    await purge();
    expect(await states()).toEqual([]);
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
    expect(defects.splice(0)).toContainEqual(expect.stringMatching(/job purge failed.*Error: crash/));
    await open();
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
    advance(31 * dayMs);
    await open();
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
    advance(31 * dayMs);
    await open();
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
      await deletions().delete(owner, { kind: 'namespace', app: 'shop', namespace });
    await (
      await report('shop', 'shop/limits')
    )();
    await after(30);
    await expect.poll(states).toEqual(['suspended', 'suspended']);
  });

  it('shows the next owner of a name nothing of the previous one', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'conclave-lifecycle-'));
    onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
    await open(join(folder, 'index.db'));
    const found = async (): Promise<unknown> => (await center.search.find(owner, { text: 'rate' })).found;
    await expect.poll(found, { timeout: 20_000 }).toHaveLength(1);
    await deletions().delete(owner, shopApp);
    expect(await found()).toEqual([]);
    await after(30);
    await expect.poll(states).toEqual([]);
    advance(1);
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
