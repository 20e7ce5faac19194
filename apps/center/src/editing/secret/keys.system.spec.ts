import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileCache } from '@conclave/client';
import { type CatalogueObject } from '@conclave/config-model';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { KeyReaders } from '../../pipeline/keys/key-readers.js';
import { KeyStore } from '../../pipeline/keys/key-store.js';
import { Tombstones } from '../../platform/store/tombstones.js';
import { billing, pay, root, SecretWorld, shared } from '../../testing/secret-world.js';
import { userWith } from '../../testing/test-center.js';
import { DeletionService } from '../lifecycle/deletion.service.js';
import { PurgeSteps } from '../lifecycle/purge-steps.js';
import { KeyringService } from './keyring.service.js';
import { SecretService } from './secret.service.js';

const shop = { env: 'prod', app: 'shop' };
const copiesOfPay = '/conclave/config/prod/pay/_center/keys/';
let world: SecretWorld;
beforeEach(async () => {
  world = await SecretWorld.open();
  await world.set(billing, 'p', 'private');
  await world.release(billing);
});
afterEach(() => world.close());

const keyring = (): KeyringService => world.center.app.get(KeyringService);
const dataKeyIds = async (id = billing) => (await world.dataKeys.list(root, id)).keys.map((key) => key.id);

it.each(['extends', 'reads'])('a restored app gets the new keys of a namespace that it %s', async (use) => {
  const [deletions, app] = [world.center.app.get(DeletionService), { kind: 'app', app: 'pay' } as const];
  const appKey = await world.keyOf('pay');
  const name = use === 'extends' ? pay.namespace : 'shop/shared';
  await world.save(shared, 'a: 1\n');
  await world.release(shared);
  if (use === 'extends') await world.save(pay, '', ['shop/shared']).then(() => world.release(pay));
  const { client } = await world.instance('pay', name, { appKey });
  await world.set(shared, 'p', 'first');
  await world.release(shared);
  await Promise.all([client.close(), world.conclave.advance('20s')]);
  await deletions.delete(root, app);
  await world.set(shared, 'p', 'second');
  await world.release(shared);
  await deletions.restore(root, app);
  expect((await world.instance('pay', name, { appKey })).value('p')).toBe('second');
});

it.each(['rollback', 'trial'])('a key rotation during the checks of a %s is not a conflict', async (kind) => {
  const pod = await world.instance('shop', 'billing', {
    instanceId: 'pod',
    appKey: await world.keyOf('shop'),
  });
  await world.set(billing, 'p', 'second');
  if (kind === 'rollback') await world.release(billing);
  const readers = world.center.app.get(KeyReaders);
  vi.spyOn(readers, 'distribute').mockImplementationOnce(async (...request) => {
    const distributed = await readers.distribute(...request);
    await world.dataKeys.rotate(root, billing);
    return distributed;
  });
  const { rollbacks, trials } = world.center;
  if (kind === 'rollback') await rollbacks.rollback(root, billing);
  else await trials.start(root, { ...shop, instance: 'pod', documents: [billing] });
  await world.conclave.advance('2s');
  expect(await dataKeyIds()).toHaveLength(2);
  expect(pod.value('p')).toBe(kind === 'rollback' ? 'private' : 'second');
});

it('a rotation that an invalid draft prevents adds no key', async () => {
  await world.save(billing, 'hosts: [unclosed\n');
  await expect(world.dataKeys.rotate(root, billing)).rejects.toThrow('nothing was changed');
  expect(await dataKeyIds()).toHaveLength(1);
});

describe('the master keyring', () => {
  it('is rotated without a restart, also after an interrupted rewrap', async () => {
    const [old] = (await keyring().status(root)).needed;
    const added = world.addMasterKey();
    expect((await keyring().status(root)).needed).toEqual([old]);
    vi.spyOn(world.center.app.get(KeyStore), 'rewrapped').mockImplementationOnce(() => {
      throw new Error('crash');
    });
    await expect(keyring().rewrap(root, {})).rejects.toThrow('crash');
    expect((await keyring().status(root)).needed).toHaveLength(2);
    expect(await world.reveal(billing, 'p')).toBe('private');
    expect((await keyring().rewrap(root, {})).needed).toHaveLength(1);
    expect(await world.stored('/conclave/meta/keys/')).not.toContain(old);
    writeFileSync(world.keyring, `\uFEFF# saved on Windows\r\n${added.trim()}\r\n`);
    expect(await world.reveal(billing, 'p')).toBe('private');
  });

  it.each(['none', 'another'])('disables only secret operations when a center has %s', async (kind) => {
    const file = join(world.folder, 'other.keys');
    world.addMasterKey(file);
    const other = await world.openCenter(kind === 'none' ? undefined : file);
    const secrets = other.app.get(SecretService);
    const disabled = { reason: 'no-master-key', message: expect.stringContaining('mk-') as string };
    await expect(secrets.reveal(root, billing, { path: 'p' })).rejects.toMatchObject(disabled);
    await expect(secrets.set(root, pay, { secrets: [{ path: 'p', value: 'x' }] })).rejects.toMatchObject(
      disabled,
    );
    expect((await other.app.get(KeyringService).status(root)).problem).toContain('disabled');
    await other.drafts.edit(root, billing, { set: { a: 1 } });
    await other.releases.release(root, { env: 'prod', documents: [billing] });
    await other.rollbacks.rollback(root, billing);
  });

  it('names a malformed line without quoting it', async () => {
    const key = readFileSync(world.keyring, 'utf8').trim();
    writeFileSync(world.keyring, `${key}x\n`);
    const { problem } = await keyring().status(root);
    expect(problem).toContain('line 1 of the keyring');
    expect(problem).not.toContain(key);
  });
});

describe('an app key', () => {
  it('is rotated while instances with the old and the new key apply releases', async () => {
    const oldKey = await world.keyOf('shop');
    const old = await world.instance('shop', 'billing', { appKey: oldKey });
    const { value } = await world.appKeys.rotate(root, shop);
    const next = await world.instance('shop', 'billing', {
      environment: { CONCLAVE_SECRET_KEY: `${value}\n` },
    });
    await world.dataKeys.rotate(root, billing);
    await world.set(billing, 'p', 'second');
    await world.release(billing);
    expect([old.value('p'), next.value('p'), world.conclave.warnings]).toEqual(['second', 'second', []]);
    await expect(world.appKeys.retire(root, shop, {})).rejects.toThrow(
      'still use an earlier key (1 running)',
    );
    await old.client.close();
    await world.conclave.settle();
    expect((await world.appKeys.retire(root, shop, {})).retired).toHaveLength(1);
    expect((await world.instance('shop', 'billing', { appKey: oldKey })).views).toEqual([]);
    expect(world.conclave.warnings.at(-1)?.message).toContain('does not unlock');
    expect((await world.instance('shop', 'billing', { appKey: value })).value('p')).toBe('second');
  });

  it('is needed by every running reader, unless the release overrides that with a reason', async () => {
    const keyless = await world.instance('shop', 'shared', {});
    await world.set(shared, 'p', 'x');
    for (const reason of [undefined, ' '])
      await expect(world.release(shared, reason)).rejects.toMatchObject({ reason: 'missing-keys' });
    await world.release(shared, 'being replaced');
    expect((await world.stored('/conclave/audit/')).match(/being replaced/g)).toHaveLength(1);
    expect(keyless.value('p')).toBeUndefined();
    expect(world.conclave.warnings.at(-1)?.message).toContain('CONCLAVE_SECRET_KEY is not set');
  });

  it('is named when only instances have it, and an admin can add it again', async () => {
    const id = 'ak-0123456789abcdef';
    const value = `${id}:${'A'.repeat(43)}`;
    const add = (text: string, user = root) => world.appKeys.add(user, shop, { value: text });
    await world.instance('shop', 'shared', { appKey: value });
    expect((await world.appKeys.list(root, shop)).missing).toEqual([{ id, instances: 1 }]);
    await expect(add(value, userWith('li', 'config:admin:prod/shop/billing'))).rejects.toMatchObject({
      code: 'forbidden',
    });
    await expect(add(`"${value}"`)).rejects.toThrow(/^the value is not an app key(?!.*AAA)/);
    await add(`${value}\n`);
    expect((await add(value)).missing).toBeUndefined();
    await expect(add(value.replace('AA', 'AB'))).rejects.toMatchObject({ code: 'conflict' });
    expect((await world.instance('shop', 'billing', { appKey: value })).value('p')).toBe('private');
    expect((await world.stored('/conclave/audit/')).match(/app-key-added/g)).toHaveLength(1);
    expect(await world.stored()).not.toContain('A'.repeat(43));
  });

  it('is purged with its app', async () => {
    await world.center.app.get(DeletionService).delete(root, { kind: 'app', app: 'shop' });
    const [tombstone] = (await world.center.app.get(Tombstones).read()).all;
    await world.center.app.get(PurgeSteps).purge(tombstone!);
    expect(await world.stored()).not.toContain('enc:v1');
  });

  it('is not quoted when it is malformed', async () => {
    const appKey = `"${await world.keyOf('shop')}"`;
    const failure: unknown = await world.instance('shop', 'billing', { appKey }).catch(String);
    expect(failure).toContain('CONCLAVE_SECRET_KEY (config.appKey) is malformed');
    expect(failure).not.toContain(appKey.slice(-20, -1));
  });
});

describe('a data key', () => {
  it('is not retired while it is needed, and the error names a remedy that works', async () => {
    const retire = (purgeReleases?: boolean) => world.dataKeys.retire(root, billing, { purgeReleases });
    const [first] = await dataKeyIds();
    const second = await world.dataKeys.rotate(root, billing);
    expect(second.reencrypted).toBe(1);
    const third = await world.dataKeys.rotate(root, billing);
    await expect(retire(true)).rejects.toThrow(/needed by the current release.*release the draft/);
    await world.release(billing);
    await expect(retire()).rejects.toThrow(/needed by release 1; nothing was retired; .*--purge-releases/);
    expect(await dataKeyIds()).toHaveLength(3);
    expect(await retire(true)).toEqual({ retired: [first, second.id], purgedReleases: ['1'] });
    expect(await world.stored('/conclave/config/')).not.toContain(first);
    expect([await dataKeyIds(), await world.reveal(billing, 'p')]).toEqual([[third.id], 'private']);
    expect(await retire()).toEqual({ retired: [] });
  });

  it('is not retired while a trial uses it', async () => {
    await world.instance('shop', 'billing', { instanceId: 'pod', appKey: await world.keyOf('shop') });
    await world.set(billing, 'p', 'tried');
    await world.center.trials.start(root, { ...shop, instance: 'pod', documents: [billing] });
    await world.dataKeys.rotate(root, billing);
    await expect(world.dataKeys.retire(root, billing, { purgeReleases: true })).rejects.toThrow(
      'a rollout or trial',
    );
  });

  it('is cached wrapped, for a start without the store', async () => {
    const options = { appKey: await world.keyOf('shop'), cache: fileCache({ directory: world.folder }) };
    const first = await world.instance('shop', 'billing', options);
    await expect.poll(() => first.value('p')).toBe('private');
    await first.client.close();
    world.conclave.partition();
    const offline = await world.instance('shop', 'billing', { ...options, start: { timeout: '1s' } });
    await expect.poll(() => offline.value('p')).toBe('private');
    world.conclave.heal();
    // Closing waits for the reconnection, which needs the fake clock.
    await world.conclave.advance('30s');
  });
});

describe('readers of a public namespace', () => {
  beforeEach(async () => {
    await world.set(shared, 'token', 'first');
    await world.release(shared);
  });

  async function link(bases: readonly string[]): Promise<void> {
    await world.save(pay, 'a: 1\n', bases);
    await world.release(pay);
  }

  it('get its data key with the link, and not those of the owner’s private namespaces', async () => {
    const appKey = await world.keyOf('pay');
    const reader = await world.instance('pay', 'main', { appKey });
    await link(['shop/shared']);
    expect([reader.value('token'), world.conclave.warnings]).toEqual(['first', []]);
    const intruder = await world.instance('pay', 'shop/billing', { appKey });
    await world.set(billing, 'p', 'changed');
    await world.release(billing);
    expect(intruder.views).toEqual([]);
    expect(await world.stored(copiesOfPay)).not.toContain((await dataKeyIds())[0]);
  });

  it('block a new link while they lack an app key', async () => {
    await world.instance('pay', 'main', {});
    await expect(link(['shop/shared'])).rejects.toMatchObject({ reason: 'missing-keys' });
  });

  it('never get the key of secrets that are set after they left', async () => {
    await link(['shop/shared']);
    await expect(world.dataKeys.removeReader(root, shared, 'pay')).rejects.toThrow('still uses');
    await link([]);
    await world.set(shared, 'token', 'second');
    await world.release(shared);
    expect(await world.content(shared)).toContain((await dataKeyIds(shared))[1]);
    expect(await world.stored(copiesOfPay)).toBe('');
  });

  async function purge(object: CatalogueObject, center = world.center): Promise<void> {
    const deletions = center.app.get(DeletionService);
    await deletions.delete(root, object);
    await deletions.purge(root, object);
  }

  it('lose their copies of its data keys when it is purged, and keep all others', async () => {
    await world.dataKeys.addReader(root, shared, 'pay');
    const [purgedKey] = await dataKeyIds(shared);
    await purge({ kind: 'namespace', app: 'shop', namespace: 'shared' });
    expect(await world.stored()).not.toContain(purgedKey);
    const instance = await world.instance('shop', 'billing', { appKey: await world.keyOf('shop') });
    expect(instance.value('p')).toBe('private');
  });

  it('lose their copies of its data keys when its app is purged', async () => {
    await world.dataKeys.addReader(root, shared, 'pay');
    await purge({ kind: 'app', app: 'shop' });
    expect(await world.stored(copiesOfPay)).toBe('');
  });

  it('get no keys after their own purge, and never had the key of a later secret', async () => {
    await world.dataKeys.addReader(root, shared, 'pay');
    const [knownKey] = await dataKeyIds(shared);
    await purge({ kind: 'app', app: 'pay' });
    await world.set(shared, 'token', 'second');
    await world.release(shared);
    expect((await world.dataKeys.list(root, shared)).readers).toEqual([]);
    expect(await world.stored()).not.toContain('/prod/pay/');
    expect(await world.content(shared)).not.toContain(knownKey);
    const instance = await world.instance('shop', 'shared', { appKey: await world.keyOf('shop') });
    expect(instance.value('token')).toBe('second');
  });

  it.each(['the center has no keyring', 'the namespace is deleted'])('are purged while %s', async (state) => {
    await world.dataKeys.addReader(root, shared, 'pay');
    const hasKeyring = state === 'the namespace is deleted';
    const namespace = { kind: 'namespace', app: 'shop', namespace: 'shared' } as const;
    if (hasKeyring) await world.center.app.get(DeletionService).delete(root, namespace);
    await purge({ kind: 'app', app: 'pay' }, hasKeyring ? world.center : await world.openCenter(undefined));
    expect(await world.stored()).not.toContain('/prod/pay/');
  });

  it('that do not extend it are added and removed by the owner', async () => {
    const direct = await world.instance('pay', 'shop/shared', { appKey: await world.keyOf('pay') });
    expect(direct.views).toEqual([]);
    await expect(world.dataKeys.addReader(root, billing, 'pay')).rejects.toThrow('is not shared with pay');
    await world.dataKeys.addReader(root, shared, 'pay');
    await world.conclave.settle();
    expect(direct.value('token')).toBe('first');
    await direct.client.close();
    await world.set(shared, 'token', 'second');
    expect((await world.dataKeys.list(root, shared)).readers).toEqual(['pay']);
    expect(await world.dataKeys.removeReader(root, shared, 'pay')).toMatchObject({ reencrypted: 1 });
    expect(await world.stored(copiesOfPay)).toBe('');
  });
});
