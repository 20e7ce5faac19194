import { currentKey, releaseKey } from '@conclave/config-model';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { billing, pay, root, SecretWorld, shared } from '../../testing/secret-world.js';
import { userWith } from '../../testing/test-center.js';
import { SharingService } from '../sharing/sharing.service.js';

let world: SecretWorld;
beforeEach(async () => void (world = await SecretWorld.open()));
afterEach(() => world.close());

const preview = (name = billing, by = root) =>
  world.center.releases.release(by, { env: 'prod', documents: [name], dryRun: true });
const changes = async () =>
  (await preview()).documents[0]?.changes.map(({ by: _, at: __, ...change }) => change);

async function released(name: typeof billing, content: string, bases?: string[]): Promise<void> {
  await world.save(name, content, bases);
  await world.release(name);
}

describe('the change of a secret', () => {
  const edit = (request: object) => () => world.center.drafts.edit(root, billing, request);

  it.each<[string, string, () => Promise<unknown>]>([
    ['added', 'token', () => world.set(billing, 'token', 'hunter3')],
    ['changed', 'password', () => world.set(billing, 'password', 'hunter3')],
    ['removed', 'password', edit({ remove: ['password'] })],
    ['encrypted', 'user', () => world.set(billing, 'user')],
    ['decrypted', 'password', edit({ set: { password: 'hunter3' }, cleartext: true })],
    ['reencrypted', 'password', () => world.dataKeys.rotate(root, billing)],
  ])('is %s, and shows no value', async (secretChange, path, change) => {
    await world.save(billing, 'user: shop\n');
    await world.set(billing, 'password', 'hunter2');
    await world.release(billing);
    await change();
    const shown = { path, isSecret: true, secretChange };
    expect(await changes()).toEqual([shown]);
    const effective = { app: 'shop', namespace: 'billing', changes: [shown] };
    expect((await preview()).effective).toEqual(secretChange === 'reencrypted' ? [] : [effective]);
  });

  it('hides nothing else in its list', async () => {
    await world.save(billing, 'replicas:\n  - host: a\n    password: x\n');
    await world.set(billing, 'replicas.0.password', 'hunter2');
    await world.release(billing);
    await edit({ set: { 'replicas.0.host': 'b' } })();
    const items = [{ path: 'replicas.0.host', before: 'a', after: 'b' }];
    expect(await changes()).toEqual([{ path: 'replicas', isSecret: true, items }]);
  });

  it('is rolled back with the newest key', async () => {
    await world.set(billing, 'password', 'hunter2');
    await world.release(billing);
    await world.dataKeys.rotate(root, billing);
    await world.set(billing, 'password', 'hunter3');
    await world.release(billing);
    await world.center.rollbacks.rollback(root, billing);
    const { keys } = await world.dataKeys.list(root, billing);
    expect(await world.content(billing)).toContain(keys.at(-1)!.id);
    expect(await world.reveal(billing, 'password')).toBe('hunter2');
  });
});

describe('the effective change', () => {
  const level = { path: 'level', before: 'info', after: 'debug' };
  beforeEach(async () => {
    await released(shared, 'level: info\n');
    await released(pay, 'own: 1\n', ['shop/shared']);
    await released(billing, 'level: warn\n', ['shop/shared']);
    await world.save(shared, 'level: debug\n');
  });

  it('has no null, which an instance does not receive, also after the last base is removed', async () => {
    await released(billing, 'level: null\nown: 1\n', ['shop/shared']);
    await world.save(billing, 'level: null\nown: 2\n', []);
    const own = { app: 'shop', namespace: 'billing', changes: [{ path: 'own', before: 1, after: 2 }] };
    expect((await preview()).effective).toMatchObject([own]);
  });

  it('includes the dependents that do not override the value, as far as the user can view them', async () => {
    const own = { app: 'shop', namespace: 'shared', changes: [level] };
    expect((await preview(shared)).effective).toEqual([
      own,
      { app: 'pay', namespace: 'main', changes: [level], inherits: true },
    ]);
    expect((await preview(shared, userWith('ann', 'config:releaser:prod/shop/*'))).effective).toEqual([own]);
  });

  it('reaches stopped and running apps, and only counts those that the user cannot view', async () => {
    const unchanged = [{ app: 'shop', namespace: 'billing' }];
    expect((await preview(shared)).reach).toEqual({ apps: 2, hiddenApps: 0, instances: 0, unchanged });
    await world.instance('pay', 'main', {});
    const owner = userWith('ann', 'config:releaser:prod/shop/*');
    const reach = { apps: 2, hiddenApps: 1, instances: 1, unchanged };
    await expect
      .poll(async () => (await world.center.drafts.effective(owner, shared, true)).reach)
      .toEqual(reach);
    const narrow = userWith('bob', 'config:releaser:prod/shop/shared');
    expect((await preview(shared, narrow)).reach).toEqual({ ...reach, unchanged: [] });
  });

  it('has no reach where nothing else uses the namespace', async () => {
    await world.save(billing, 'level: error\n', ['shop/shared']);
    expect(await preview()).not.toHaveProperty('reach');
  });

  it('stays in the history after later releases, also of the dependent', async () => {
    const { effective } = await world.release(shared);
    await released(pay, 'own: 2\n', []);
    await released(shared, 'level: trace\n');
    expect((await world.center.history.release(root, shared, 2n)).effective).toEqual(effective);
    const [unlinked] = (await world.center.history.release(root, pay, 2n)).effective!;
    expect(unlinked?.changes).toContainEqual({ path: 'level', before: 'debug' });
  });

  it('does not read the released namespace again after the commit', async () => {
    await world.save(billing, 'level: error\n', ['shop/shared']);
    const get = vi.spyOn(world.client.kv, 'get');
    const { effective, revision } = await world.release(billing);
    const read = get.mock.settledResults.flatMap(
      (result) => (result.type === 'fulfilled' && result.value) || [],
    );
    const revisions = read
      .filter(({ key }) => key === currentKey(billing))
      .map((row) => String(row.modRevision));
    expect(revisions).not.toContain(revision);
    expect(effective).toMatchObject([{ changes: [{ path: 'level', before: 'warn', after: 'error' }] }]);
    expect((await world.center.history.release(root, billing, 2n)).effective).toEqual(effective);
  });

  it('is marked in the history when the base of that time is no longer retained', async () => {
    await released(billing, 'other: 1\n');
    await world.release(shared);
    const shown = async () => (await world.center.history.release(root, billing, 2n)).effective?.[0];
    expect(await shown()).not.toHaveProperty('isPartial');
    await world.client.kv.delete(releaseKey(shared, 1n));
    expect(await shown()).toMatchObject({ changes: [], isPartial: true });
  });

  it('does not take an older release of the base for one that was purged', async () => {
    await world.release(shared);
    await released(billing, 'other: 1\n');
    await released(shared, 'later: 1\n');
    await world.client.kv.delete(releaseKey(shared, 2n));
    const { effective } = await world.center.history.release(root, billing, 2n);
    expect(effective?.[0]).toMatchObject({ isPartial: true });
  });

  it('says when it leaves out the values of a base that the user cannot view', async () => {
    await world.center.catalogue.changeNamespace(root, shared, { isPublic: false });
    await world.save(billing, 'other: 1\n');
    const { effective } = await preview(billing, userWith('ann', 'config:releaser:prod/shop/billing'));
    const visible = [{ path: 'other', after: 1 }];
    expect(effective).toMatchObject([{ changes: visible, isPartial: true }]);
    expect(JSON.stringify(effective)).not.toContain('info');
  });
});

describe("the history of a namespace with another team's base", () => {
  const viewer = userWith('ann', 'config:viewer:prod/pay/*');
  const shown = async (release: bigint) =>
    (await world.center.history.release(viewer, pay, release)).effective;
  const setPublic = (isPublic: boolean) => world.center.catalogue.changeNamespace(root, shared, { isPublic });
  beforeEach(async () => {
    await released(shared, 'level: info\n');
    await released(pay, 'level: warn\n', ['shop/shared']);
    await released(pay, '{}\n');
  });

  it('keeps the values that were public after a newer release of the base', async () => {
    const before = await shown(2n);
    expect(before).toMatchObject([{ changes: [{ path: 'level', before: 'warn', after: 'info' }] }]);
    await released(shared, 'level: debug\n');
    expect(await shown(2n)).toEqual(before);
  });

  it('shows neither a value that was never public nor a removal', async () => {
    await released(pay, 'level: warn\n');
    await setPublic(false);
    await world.center.app.get(SharingService).decide(root, shared, 'pay', 'approved');
    await released(shared, 'level: private\n');
    await released(pay, '{}\n');
    await released(shared, 'level: debug\n');
    await setPublic(true);
    await released(shared, 'level: trace\n');
    expect(await shown(4n)).toMatchObject([{ changes: [], isPartial: true }]);
  });

  it('masks a value that the owner has encrypted since', async () => {
    await world.set(shared, 'level');
    await world.release(shared);
    expect(await shown(2n)).toMatchObject([{ changes: [{ path: 'level', isSecret: true }] }]);
    expect(JSON.stringify(await shown(2n))).not.toContain('info');
  });

  it("hides its earlier public releases from the base's team", async () => {
    await world.center.catalogue.changeNamespace(root, pay, { isPublic: true });
    await released(shared, 'level: debug\n');
    await released(pay, 'own: 1\n');
    const owner = userWith('bob', 'config:viewer:prod/shop/*');
    expect((await world.center.history.release(owner, shared, 2n)).effective).toMatchObject([
      { app: 'shop' },
    ]);
  });
});

describe('a link to a namespace that has become private', () => {
  it.each(['undecided', 'rejected'])(
    'starts after a secret is saved in its draft, while it is %s',
    async (decision) => {
      await world.set(shared, 'password', 'hunter2');
      await world.release(shared);
      await released(pay, 'own: 1\n', ['shop/shared']);
      await world.center.catalogue.changeNamespace(root, shared, { isPublic: false });
      if (decision === 'rejected')
        await world.center.app.get(SharingService).decide(root, shared, 'pay', decision);
      await world.set(shared, 'token', 'hunter3');
      const instance = await world.instance('pay', 'main', { appKey: await world.keyOf('pay') });
      expect(instance.value('password')).toBe('hunter2');
      expect((await world.dataKeys.list(root, shared)).readers).toEqual(
        decision === 'rejected' ? [] : ['pay'],
      );
    },
  );

  it.each<[string, () => Promise<unknown>]>([
    ['approves it', () => world.center.app.get(SharingService).decide(root, shared, 'pay', 'approved')],
    ['makes it public', () => world.center.catalogue.changeNamespace(root, shared, { isPublic: true })],
  ])('gets the key of a released secret as soon as the owner %s', async (_, share) => {
    await released(shared, 'level: info\n');
    await released(pay, 'own: 1\n', ['shop/shared']);
    await world.center.catalogue.changeNamespace(root, shared, { isPublic: false });
    await world.center.app.get(SharingService).decide(root, shared, 'pay', 'rejected');
    await world.set(shared, 'password', 'hunter2');
    await world.release(shared);
    expect((await world.dataKeys.list(root, shared)).readers).toEqual([]);
    await share();
    expect((await world.dataKeys.list(root, shared)).readers).toEqual(['pay']);
    const instance = await world.instance('pay', 'main', { appKey: await world.keyOf('pay') });
    expect(instance.value('password')).toBe('hunter2');
  });

  it('blocks the first secret until the owner has decided on it', async () => {
    await released(shared, 'level: info\n');
    await released(pay, 'own: 1\n', ['shop/shared']);
    await world.center.catalogue.changeNamespace(root, shared, { isPublic: false });
    await world.set(shared, 'password', 'hunter2');
    await expect(world.release(shared)).rejects.toThrow('approve or reject its link');
    await world.center.app.get(SharingService).decide(root, shared, 'pay', 'approved');
    await world.release(shared);
    const instance = await world.instance('pay', 'main', { appKey: await world.keyOf('pay') });
    expect(instance.value('password')).toBe('hunter2');
  });
});
