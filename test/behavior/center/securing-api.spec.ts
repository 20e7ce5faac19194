import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { type AppToken, type KeyRight, type NewAppToken } from '@conclave/center-api';
import { type ConclaveClient, isConclaveError } from '@conclave/client';
import { encodeInstance, instanceKey } from '@conclave/config-model';
import { filter, firstValueFrom } from 'rxjs';
import { beforeAll, describe, expect, it } from 'vitest';
import { runEtcdctl } from '../../e2e/server/command.js';
import { hasProgram } from '../../members/member-process.js';
import { password, rootAuth, startFixture, useFixture } from '../behavior-fixture.js';

const env = 'prod';

const codeOf = (answer: Promise<unknown>): Promise<unknown> =>
  answer.then(
    () => 'ok',
    (error: unknown) =>
      isConclaveError(error) ? (error.reason ?? error.code) : (error as { code?: string }).code,
  );

describe('the token of an app', () => {
  const fixture = useFixture();
  const root = fixture.as('root');
  const anybody = fixture.api;
  let token: NewAppToken;
  let shop: ConclaveClient;

  beforeAll(async () => {
    await anybody.createEnv({ name: env });
    for (const app of ['shop', 'bank', 'base']) {
      await anybody.createApp({ name: app });
      await anybody.createNamespace(app, { name: 'main', isPublic: app === 'base' });
      await anybody.saveDraft({ env, app, namespace: 'main' }, { content: `name: ${app}\n`, seen: '0' });
      await anybody.release({ env, documents: [{ app, namespace: 'main' }] });
    }
    await anybody.createAdministrator({ password });
    const rights: KeyRight[] = [
      { key: 'locks/order/', isPrefix: true, access: 'readwrite' },
      { key: 'elections/billing/', isPrefix: true, access: 'readwrite' },
      { key: 'shop/', isPrefix: true, access: 'readwrite' },
      { key: 'rates', isPrefix: false, access: 'read' },
    ];
    token = await anybody.createAppToken({ app: 'shop', env, rights });
    await anybody.enableAuthentication({ mayShutOut: 10 });
    shop = clientOf(token);
  });

  function clientOf({ token: text }: NewAppToken): ConclaveClient {
    const [username = '', secret = ''] = text.split(/:(.*)/s);
    return fixture.instance({ app: 'shop', env }, { auth: { username, password: secret } });
  }

  it('makes an administrator once only, and lets nobody else make tokens', async () => {
    expect(await codeOf(anybody.createAdministrator({ password }))).toBe('conflict');
    expect(await codeOf(anybody.createAppToken({ app: 'shop', env, rights: [] }))).toBe('login-needed');
    expect(await codeOf(anybody.securing())).toBe('login-needed');
    expect(await root.securing()).toMatchObject({ isEnabled: true, hasAdministrator: true });
  });

  it('reads the shared namespaces that its request names, and is not created with others', async () => {
    const create = (...namespaces: string[]) =>
      root.createAppToken({ app: 'shop', env, rights: [], namespaces });
    await expect(create('base/main', 'bank/main', 'bank/none')).rejects.toThrow(
      'may not read bank/main, bank/none;',
    );
    const created = await create('shop/main', 'base/main');
    const reader = clientOf(created);
    expect(await firstValueFrom(reader.config.document$('base/main'))).toMatchObject({
      tree: { name: 'base' },
    });
    await reader.close();
    await root.deleteAppToken(created.name);
  });

  it('affects a private namespace with its report only if it can read it', async () => {
    const name = { env, app: 'bank', namespace: 'extra' };
    await root.createNamespace('bank', { name: 'extra' });
    await root.saveDraft(name, { content: 'a: 1\n', seen: '0' });
    await root.release({ env, documents: [{ app: 'bank', namespace: 'extra' }] });
    const key = instanceKey({ env, app: 'shop', instance: 'forged' });
    const rejected = { release: 1n, sha256: '0'.repeat(64), state: 'rejected', error: 'invalid' } as const;
    const namespaces = new Map([['bank/extra', rejected]]);
    await shop.kv.put(
      key,
      encodeInstance({ sdk: '0.6.0', address: undefined, labels: {}, startedAt: 1, namespaces }),
    );
    const counted = async () => {
      const { pending, rejected } = await root.progress(name);
      return pending + rejected;
    };
    const remove = () => root.lifecycle.delete({ kind: 'namespace', app: 'bank', namespace: 'extra' });
    const right = { key: '/conclave/config/prod/bank/', isPrefix: true, access: 'read' } as const;
    const extended = await root.createAppToken({ app: 'shop', env, rights: [right] });
    await expect.poll(counted).toBe(1);
    expect(await codeOf(remove())).toBe('conflict');
    await root.deleteAppToken(extended.name);
    expect(await counted()).toBe(0);
    expect(await codeOf(remove())).toBe('ok');
    await shop.kv.delete(key);
  });

  it('opens the configuration of its app and its own keys, and nothing else', async () => {
    expect(await firstValueFrom(shop.config.document$('main'))).toMatchObject({ tree: { name: 'shop' } });
    const outcomes = {
      ownKey: shop.kv.put('shop/a', '1'),
      ownLock: shop.locks.mutex('order', { scope: 'global' }).run(() => Promise.resolve()),
      readOnly: shop.kv.get('rates'),
      writeOfReadOnly: shop.kv.put('rates', '1'),
      otherKey: shop.kv.get('other'),
      otherLock: shop.kv.put('locks/other/1', '1'),
      everything: shop.kv.range('', { prefix: true }),
      otherApp: shop.kv.get(`/conclave/config/${env}/bank/main/current`),
      otherEnv: shop.kv.get('/conclave/config/dev/shop/main/current'),
      ownRelease: shop.kv.put(`/conclave/config/${env}/shop/main/current`, '{}'),
      drafts: shop.kv.get(`/conclave/drafts/${env}/shop/main`),
      sessions: shop.kv.range('/conclave/sessions/', { prefix: true }),
      audit: shop.kv.range('/conclave/audit/', { prefix: true }),
      otherInstance: shop.kv.put(`/conclave/instances/${env}/bank/x`, '{}'),
    };
    const codes = await Promise.all(
      Object.entries(outcomes).map(async ([name, outcome]) => [name, await codeOf(outcome)] as const),
    );
    const allowed = ['ownKey', 'ownLock', 'readOnly'];
    expect(Object.fromEntries(codes)).toEqual(
      Object.fromEntries(codes.map(([name]) => [name, allowed.includes(name) ? 'ok' : 'PermissionDenied'])),
    );
  });

  it('reads a namespace that a later release extends', async () => {
    const names = { env, app: 'shop', namespace: 'main' };
    const extended = firstValueFrom(
      shop.config.document$('main').pipe(filter(({ tree }) => 'common' in (tree as object))),
    );
    const base = { env, app: 'base', namespace: 'main' };
    await root.editDraft(base, { set: { common: 'yes' } });
    await root.release({ env, documents: [{ app: 'base', namespace: 'main' }] });
    const { current } = await root.namespace(names);
    await root.saveDraft(names, { content: current?.content ?? '', seen: '0', extends: ['base/main'] });
    await root.release({ env, documents: [{ app: 'shop', namespace: 'main' }] });
    expect(await extended).toMatchObject({ tree: { common: 'yes' } });
  });

  it('gets no access to a private namespace through a public one that extends it', async () => {
    await root.createNamespace('base', { name: 'internal' });
    await root.editDraft(
      { env, app: 'base', namespace: 'internal' },
      { set: { password }, cleartextPaths: ['password'] },
    );
    const draft = { content: 'common: again\n', seen: '0', extends: ['base/internal'] };
    await root.saveDraft({ env, app: 'base', namespace: 'main' }, draft);
    await root.release({
      env,
      documents: ['internal', 'main'].map((namespace) => ({ app: 'base', namespace })),
    });
    expect(await codeOf(shop.kv.get(`/conclave/config/${env}/base/internal/current`))).toBe(
      'PermissionDenied',
    );
    const updated = shop.config.document$('main').pipe(filter(({ tree }) => tree['common'] === 'again'));
    expect((await firstValueFrom(updated)).tree).toEqual({ name: 'shop', common: 'again' });
  });

  it('gets no access to a private namespace that an instance claims to read', async () => {
    const claim = { state: 'applied', release: 1n, sha256: '0'.repeat(64) } as const;
    const report = encodeInstance({
      sdk: '0.6.0',
      address: undefined,
      labels: {},
      namespaces: new Map([['bank/main', claim]]),
    });
    await shop.kv.put(instanceKey({ env, app: 'shop', instance: 'claimant' }), report);
    await expect
      .poll(() => root.instances(env, 'shop'))
      .toContainEqual(expect.objectContaining({ instance: 'claimant' }));
    const { always } = await root.appRights(env, 'shop');
    expect(always.filter(({ key }) => key.includes('/bank/'))).toEqual([]);
  });

  it('proposes the rights of the other tokens, lists them, and takes them away', async () => {
    const { always, used } = await root.appRights(env, 'shop');
    expect(always).toContainEqual({ key: `/conclave/config/${env}/shop/`, isPrefix: true, access: 'read' });
    expect(used).toMatchObject([
      { use: 'election', name: 'billing' },
      { use: 'keys', name: 'rates', access: 'read' },
      { use: 'keys', name: 'shop/' },
      { use: 'lock', name: 'order' },
    ]);
    const second = await root.createAppToken({ app: 'shop', env, rights: used });
    const names = (await root.appTokens()).map(({ name }: AppToken) => name);
    expect(names.sort()).toEqual([token.name, second.name].sort());
    const client = clientOf(second);
    await client.kv.put('shop/b', '1');
    await root.deleteAppToken(second.name);
    expect(await codeOf(client.kv.put('shop/b', '2'))).not.toBe('ok');
    expect(await codeOf(root.deleteAppToken('root'))).toBe('not-found');
    await shop.kv.put('shop/a', '2');
  });

  it('is listed and can be revoked after its role was deleted in the store', async () => {
    const { name } = await root.createAppToken({ app: 'shop', env, rights: [] });
    await fixture.client({ auth: rootAuth }).cluster.call('roleDelete', { role: name });
    expect(await root.appTokens()).toContainEqual(expect.objectContaining({ name, rights: [] }));
    expect((await root.appRights(env, 'shop')).used).toHaveLength(4);
    await root.deleteAppToken(name);
    expect((await root.appTokens()).map((each) => each.name)).toEqual([token.name]);
  });

  it('has every access that its request names for the same keys, and keeps its standard permissions', async () => {
    const scope = `/conclave/scopes/${env}/shop/`;
    const created = await root.createAppToken({
      app: 'shop',
      env,
      rights: [
        { key: 'carts/', isPrefix: true, access: 'read' },
        { key: 'carts/', isPrefix: true, access: 'write' },
        { key: scope, isPrefix: true, access: 'read' },
      ],
    });
    const { kv } = clientOf(created);
    const outcomes = [kv.put('carts/1', '1'), kv.get('carts/1'), kv.put(`${scope}note`, '1')];
    expect(await Promise.all(outcomes.map(codeOf))).toEqual(['ok', 'ok', 'ok']);
    const listed = (await root.appTokens()).find(({ name }) => name === created.name);
    expect(new Set(listed?.rights)).toEqual(new Set(created.rights));
    await root.deleteAppToken(created.name);
  });
});

it('rejects a password for the first administrator that no other user could have', async () => {
  const { api } = await startFixture();
  for (const given of [`${password}\n`, '密'.repeat(25)]) {
    await expect(api.createAdministrator({ password: given })).rejects.toMatchObject({
      code: 'invalid',
      field: 'password',
    });
  }
  expect(await api.securing()).toMatchObject({ hasAdministrator: false });
});

describe('a member that serves users only', () => {
  it.skipIf(!hasProgram('etcdctl'))('lets in whoever has the link in its data directory, once', async () => {
    const fixture = await startFixture({ flags: ['--require-auth'] });
    const { member, api: anybody } = fixture;
    expect(await codeOf(anybody.envs())).toBe('login-needed');
    const { code, stderr } = await runEtcdctl(member.address, ['user', 'add', `root:${password}`]);
    expect([code === 0, stderr]).toEqual([false, expect.stringContaining('first administrator')]);
    const file = join(member.dataDirectory, 'first-administrator');
    await expect.poll(() => statSync(file, { throwIfNoEntry: false })?.mode).toBe(0o100600);
    const [, address, link = ''] = /^(http\S+)#([\w-]+)\n/.exec(readFileSync(file, 'utf8')) ?? [];
    expect(address).toBe(`${member.url}/console/-/first-administrator`);
    expect(await codeOf(anybody.createAdministrator({ password, link: 'wrong' }))).toBe('forbidden');
    expect(await codeOf(anybody.createAdministrator({ password }))).toBe('forbidden');
    await anybody.createAdministrator({ password, link });
    expect(await codeOf(anybody.createAdministrator({ password, link }))).toBe('conflict');
    const root = fixture.as('root');
    expect(await root.securing()).toMatchObject({ isEnabled: true, hasAdministrator: true });
    await expect.poll(() => statSync(file, { throwIfNoEntry: false })).toBeUndefined();
  });
});
