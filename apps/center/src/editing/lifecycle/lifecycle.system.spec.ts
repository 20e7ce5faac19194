import { describe, expect, it, vi } from 'vitest';
import { ReleasePipeline } from '../../pipeline/publishing/release-pipeline.js';
import { Tombstones } from '../../platform/store/tombstones.js';
import {
  billing,
  billingNamespace,
  center,
  clones,
  deletions,
  failure,
  keysWith,
  limits,
  names,
  now,
  other,
  owner,
  pay,
  prodEnv,
  publish,
  release,
  report,
  root,
  save,
  share,
  shopApp,
  useCenter,
} from '../../testing/lifecycle.fixture.js';
import { userWith } from '../../testing/test-center.js';
import { dayMs } from './deletion.service.js';

useCenter();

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
    const warnings = [{ ...limits, app: 'shop2', kind: 'encrypted', paths: ['key'] }];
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
      failure(
        'conflict',
        /by an app that you cannot view, instance shop-1 of shop in prod;.*conclave config links$/,
      ),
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
    await expect(center.drafts.read(other, billing)).rejects.toEqual(
      failure('forbidden', /needs the role viewer/),
    );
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
