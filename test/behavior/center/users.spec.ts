import { once } from 'node:events';
import { CenterClient } from '@conclave/center-api';
import { type ConclaveClient } from '@conclave/client';
import { beforeAll, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { hasProgram } from '../../members/member-process.js';
import { password, rootAuth, useFixture } from '../behavior-fixture.js';

const author = { kind: 'person', name: 'tester' } as const;
const editor = 'config:editor:prod/shop/*';
const loginNeeded = { code: 'login-needed' };

/** A client that keeps its session cookie, as a browser does. */
class Browser {
  cookie = '';

  at(url: string): CenterClient {
    const send: typeof fetch = async (input, init) => {
      const headers = { ...(init?.headers as Record<string, string>), cookie: this.cookie };
      const response = await fetch(input, { ...init, headers });
      this.cookie = response.headers.get('set-cookie')?.split(';')[0] ?? this.cookie;
      return response;
    };
    return new CenterClient({ url, author, fetch: send });
  }
}

describe.each([
  { title: "a member's center", kind: 'conclave', isStandalone: false },
  { title: 'center --login on Conclave', kind: 'conclave', isStandalone: true },
  { title: 'center --login on etcd', kind: 'etcd', isStandalone: true },
] as const)('users in $title', ({ kind, isStandalone }) => {
  describe.skipIf(kind === 'etcd' && !hasProgram('etcd'))('with authentication', () => {
    const fixture = useFixture({ kind, isLazy: isStandalone });
    let store: ConclaveClient;
    let url: string;
    let otherUrl: string;
    const as = (name: string, given?: string): CenterClient => fixture.as(name, given);
    const failedStart = async (...flags: readonly string[]): Promise<string> => {
      const { code, stderr } = await fixture.script(
        `conclave center --login --listen 127.0.0.1:0 --endpoints ${fixture.member.address} ${flags.join(' ')}`,
      );
      return `${code} ${stderr}`;
    };
    const loggedIn = async (name: string): Promise<Browser> => {
      const browser = new Browser();
      await browser.at(url).logIn({ name, password });
      return browser;
    };
    let startWithoutAuth = '';

    beforeAll(async () => {
      if (kind === 'etcd') startWithoutAuth = await failedStart('--user', `root:${password}`);
      await fixture.enableAuthentication({ center: ['root'] });
      store = fixture.client({ auth: rootAuth });
      const startCenter = () => fixture.startStandalone({ username: 'center', password }, { hasLogin: true });
      if (isStandalone) fixture.url = await startCenter();
      url = fixture.url;
      otherUrl = kind === 'etcd' ? await startCenter() : url;
      await as('root').createEnv({ name: 'prod' });
      await as('root').createApp({ name: 'shop' });
    });

    it('creates, changes and removes a user, and audits each step without the password', async () => {
      const root = as('root');
      const name = '安 ann';
      await root.users.create({ name, password, roles: [editor] });
      expect((await as(name).apps()).map((app) => app.name)).toEqual(['shop']);
      await root.users.grantRole(name, editor);
      await root.users.grantRole(name, 'root');
      expect(await as(name).session()).toMatchObject({ isAdministrator: true });
      await root.users.revokeRole(name, 'root');
      await root.users.resetPassword(name, 'second password');
      await expect(as(name).apps()).rejects.toMatchObject(loginNeeded);
      await as(name, 'second password').users.changeOwnPassword({ oldPassword: 'second password', password });
      await root.users.delete(name);
      await expect(as(name).apps()).rejects.toMatchObject(loginNeeded);
      const entries = (await root.audit()).entries.filter(({ subject }) => subject === name);
      expect(
        entries.map(({ by, action, detail = '' }) => `${by.name} ${action} ${detail}`.trim()).sort(),
      ).toEqual([
        'root password-reset',
        `root role-granted ${editor}`,
        'root role-granted root',
        'root role-revoked root',
        'root user-created',
        'root user-deleted',
        `${name} password-changed`,
      ]);
      expect(JSON.stringify(entries)).not.toMatch(new RegExp(`${password}|second password`));
    });

    it("denies root's operations to admins and to anonymous callers", async () => {
      await as('root').users.create({ name: 'lead', password, roles: ['config:admin:*/*/*'] });
      for (const [{ users }, code] of [
        [as('lead'), 'forbidden'],
        [new CenterClient({ url, author }), 'login-needed'],
      ] as const) {
        const calls = [
          () => users.create({ name: 'x', password }),
          () => users.delete('center'),
          () => users.grantRole('lead', 'root'),
          () => users.revokeRole('center', 'root'),
          () => users.resetPassword('root', 'mine'),
        ];
        for (const call of calls) await expect(call()).rejects.toMatchObject({ code });
      }
      expect(await as('lead').users.list()).toEqual([]);
      expect((await as('lead').audit()).entries.filter(({ subject }) => subject !== undefined)).toEqual([]);
    });

    it('protects root, the caller and the user of the center', async () => {
      const { users } = as('boss');
      await as('root').users.create({ name: 'boss', password, roles: ['root'] });
      for (const name of ['root', 'boss', ...(isStandalone ? ['center'] : [])]) {
        await expect(users.delete(name)).rejects.toMatchObject({ code: 'conflict' });
        await expect(users.revokeRole(name, 'root')).rejects.toMatchObject({ code: 'conflict' });
      }
      if (isStandalone)
        await expect(users.resetPassword('center', 'x')).rejects.toThrow('restart the center');
    });

    it('rejects a role or a token for an unknown environment or app, unless the request allows it', async () => {
      const root = as('root');
      const unknown = { code: 'not-found', reason: 'unknown-name' };
      await root.users.create({ name: 'early', password });
      const before = [await root.users.list(), await root.appTokens()];
      for (const [env, app] of [
        ['PROD', 'shop'],
        ['prod', 'shpo'],
      ] as const) {
        const role = `config:viewer:${env}/${app}/*`;
        await expect(root.users.grantRole('early', role)).rejects.toMatchObject(unknown);
        await expect(root.users.create({ name: 'x', password, roles: [editor, role] })).rejects.toMatchObject(
          unknown,
        );
        await expect(root.createAppToken({ env, app, rights: [] })).rejects.toMatchObject(unknown);
      }
      expect([await root.users.list(), await root.appTokens()]).toEqual(before);
      const [role, allowUnknown] = ['config:viewer:test/later/*', true];
      expect(await root.users.grantRole('early', role, { allowUnknown })).toMatchObject({ roles: [role] });
      await root.users.delete('early');
      expect(await root.users.create({ name: 'early', password, roles: [role], allowUnknown })).toMatchObject(
        { roles: [role] },
      );
      await root.users.delete('early');
      const { name } = await root.createAppToken({ env: 'test', app: 'later', rights: [], allowUnknown });
      await root.deleteAppToken(name);
    });

    it('rejects bad input before it changes anything', async () => {
      const { users } = as('root');
      const before = await users.list();
      const bad = [
        ...['', 'a:b', 'shop@prod/abc', ' a', '..', 'a\n'].map((name) => ({ name })),
        ...['', '密'.repeat(25)].map((given) => ({ password: given })),
        ...['editor', 'config:editor:prod/sh*/*', 'config:owner:*/*/*'].map((role) => ({ roles: [role] })),
      ];
      for (const fields of bad)
        await expect(users.create({ name: 'x', password, ...fields })).rejects.toMatchObject({
          code: 'invalid',
        });
      await expect(users.create({ name: 'root', password })).rejects.toMatchObject({
        code: 'already-exists',
      });
      await expect(users.grantRole('missing', editor)).rejects.toMatchObject({ code: 'not-found' });
      await expect(users.revokeRole('root', editor)).rejects.toMatchObject({ code: 'not-found' });
      expect(await users.list()).toEqual(before);
    });

    it('creates tokens and users for etcd clients, and lists only the users', async () => {
      const root = as('root');
      const { name, token } = await root.createAppToken({ app: 'shop', env: 'prod', rights: [] });
      await root.users.create({ name: 'jobs', password, roles: ['keys:readwrite:jobs/'] });
      const connect = (username: string, given: string): ConclaveClient =>
        fixture.client({ auth: { username, password: given } });
      await using app = connect(name, token.slice(name.length + 1));
      await using jobs = connect('jobs', password);
      await app.kv.get('/conclave/config/prod/shop/x');
      await jobs.kv.put('jobs/1', 'x');
      await expect(jobs.kv.put('other', 'x')).rejects.toMatchObject({ reason: 'PermissionDenied' });
      expect((await root.users.list()).map((user) => user.name)).not.toContain(name);
      await expect(root.users.delete(name)).rejects.toMatchObject({ code: 'not-found' });
      expect((await root.securing()).areClientsUnknown).toBe(isStandalone ? true : undefined);
      await root.deleteAppToken(name);
      expect(await root.appTokens()).toEqual([]);
    });

    it('shares sessions between centers, and keeps only the one that changes the password', async () => {
      await as('root').users.create({ name: 'bob', password, roles: [editor] });
      const [here, elsewhere] = [await loggedIn('bob'), await loggedIn('bob')];
      expect((await elsewhere.at(otherUrl).session()).user).toBe('bob');
      const change = (oldPassword: string): Promise<unknown> =>
        here.at(url).users.changeOwnPassword({ oldPassword, password: 'new' });
      await expect(change('wrong')).rejects.toMatchObject({ code: 'invalid', field: 'oldPassword' });
      await change(password);
      expect((await here.at(otherUrl).session()).user).toBe('bob');
      for (const each of [url, otherUrl])
        await expect(elsewhere.at(each).apps()).rejects.toMatchObject(loginNeeded);
      const rows = await store.kv.range('/conclave/sessions/', { prefix: true });
      expect(rows.entries.map(({ text }) => text).join()).not.toContain(password);
    });

    it('closes live connections after changes made directly in the store', async () => {
      const names = ['changed', 'basic', 'removed', 'demoted', 'kept'];
      const sockets = await Promise.all(
        names.map(async (name) => {
          await as('root').users.create({ name, password, roles: [editor] });
          const { cookie } = await loggedIn(name);
          const headers =
            name === 'basic' ? { authorization: `Basic ${btoa(`${name}:${password}`)}` } : { cookie };
          const socket = new WebSocket(`${url.replace('http', 'ws')}/api/v1/live?env=prod`, { headers });
          await once(socket, 'open');
          return socket;
        }),
      );
      const kept = sockets.pop()!;
      const closed = Promise.all(sockets.map((socket) => once(socket, 'close')));
      for (const name of ['changed', 'basic'])
        await store.cluster.call('userChangePassword', { name, password: 'new', hashedPassword: '' });
      await store.cluster.call('userDelete', { name: 'removed' });
      await store.cluster.call('userRevokeRole', { name: 'demoted', role: editor });
      await closed;
      expect(kept.readyState).toBe(WebSocket.OPEN);
      kept.close();
    });

    if (!isStandalone) {
      it('manages users from the CLI', async () => {
        const user = async (login: string, words: string, input?: string): Promise<string> => {
          const line = `config user ${words} --user ${login}:${password}`;
          const { stdout, stderr } = await fixture.cli(line, { input });
          return stdout.toString() + stderr;
        };
        expect(await user('root', 'add cleo editor:prod/shop', `${password}\n`)).toBe(`cleo\n  ${editor}\n`);
        expect(await user('cleo', 'list')).toContain('the role admin for an app');
        expect(await user('root', 'grant cleo viewer:PROD/shop')).toMatch(
          /^there is no environment 'PROD' \(existing: prod\); nothing was changed; .*: --allow-unknown\n$/,
        );
        expect(await user('root', 'grant cleo viewer:*/商店 --allow-unknown')).toContain(
          'config:viewer:*/%E5%95%86%E5%BA%97/*',
        );
        expect(await user('root', 'revoke cleo viewer:*/商店')).toBe(`cleo\n  ${editor}\n`);
        expect(await user('cleo', 'passwd', 'new\n')).toBe('password of cleo changed\n');
        expect((await as('cleo', 'new').session()).user).toBe('cleo');
        expect(await user('root', 'delete cleo')).toBe('user cleo deleted\n');
      });
    }

    if (kind === 'etcd') {
      it('does not start when it could not check logins', async () => {
        expect(startWithoutAuth).toMatch(/^1 authentication is disabled in the store/);
        expect(await failedStart()).toMatch(/^1 --login requires a store user/);
        expect(await failedStart('--user', 'root:wrong')).toMatch(/^1 .*rejected the password of 'root'/);
        expect(await failedStart('--user', `lead:${password}`)).toMatch(/^1 .*'lead' needs the root role/);
      });
    }

    if (isStandalone) {
      it('throttles guessing, whatever address the client claims', async () => {
        const session = await loggedIn('lead');
        const statuses: number[] = [];
        for (let guess = 0; guess < 11; guess += 1) {
          const authorization = `Basic ${btoa(`lead:${guess}`)}`;
          const headers = { authorization, 'conclave-client-address': `client-${guess}` };
          statuses.push((await fetch(`${url}/api/v1/apps`, { headers })).status);
        }
        expect(statuses).toEqual([...Array<number>(10).fill(401), 503]);
        await session.at(url).apps();
        await as('root').apps();
      });

      it('accepts no password once the store has disabled authentication', async () => {
        await store.cluster.call('authDisable', {});
        await expect(as('root', 'anything').apps()).rejects.toThrow('authentication is disabled');
        await expect(new CenterClient({ url }).apps()).rejects.toThrow();
      });
    }
  });
});
