import { type CenterClient, formatGrant, signInPath } from '@conclave/center-api';
import { etcdserverpb as pb } from '@conclave/protocol';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { consoleClient } from './console-client.js';
import { password, SignInStage } from './sign-in-stage.js';
import { type Claims, encodeClaims, SigningKey } from './signing-key.js';
import { hasProgram } from '../members/member-process.js';

const editor = 'config:editor:dev/shop/*';
const viewer = 'config:viewer:*/pay/*';
const rolesOf = async (client: CenterClient) => (await client.session()).grants.map(formatGrant).sort();
const userOf = async (client: CenterClient) => (await client.session()).user;

for (const kind of ['conclave', 'etcd'] as const)
  describe.skipIf(kind === 'etcd' && !hasProgram('etcd'))(`people on ${kind}`, () => {
    const stage = new SignInStage();
    beforeAll(() => stage.start(kind));
    afterEach(() => void (stage.provider.editIdToken = undefined));
    afterAll(() => stage.end());

    async function authorized(account: string) {
      const { url, secret } = await stage.with().sessions.startSignIn(stage.url + signInPath);
      return { url: await stage.provider.authorize(url, account), secret };
    }

    describe('roles', () => {
      it('are empty at first, and only a signed-in user learns whom to ask', async () => {
        expect(await stage.with().session()).toEqual({
          needsLogin: true,
          grants: [],
          sso: { label: 'Test provider' },
        });
        const client = await stage.signIn('new');
        expect(await client.session()).toMatchObject({
          user: 'person:new',
          grants: [],
          sso: { contact: '#platform-team' },
        });
        await expect(client.apps()).rejects.toMatchObject({ code: 'forbidden' });
        await client.logOut();
        expect(await userOf(client)).toBeUndefined();
      });

      it('follow the groups at once, and are never copied to the person', async () => {
        const { users } = stage.root;
        const client = await stage.signIn('a', { groups: ['/teams/运维 1', 'unused'] });
        await users.grantRole('group:/teams/运维 1', editor);
        await users.grantRole('person:a', viewer);
        expect(await rolesOf(client)).toEqual([editor, viewer]);
        expect((await stage.store.cluster.call('userGet', { name: 'person:a' })).roles).toEqual([viewer]);
        await users.revokeRole('group:/teams/运维 1', editor);
        expect(await rolesOf(client)).toEqual([viewer]);
      });

      it('can be granted to a group whose slashes a proxy has decoded', async () => {
        await stage.root.users.create({ name: 'group:/teams/ops' });
        const proxied = consoleClient(stage.url, (target, init) =>
          fetch(decodeURIComponent(target as string), init),
        );
        await proxied.logIn({ name: 'root', password });
        expect(await proxied.users.grantRole('group:/teams/ops', 'root')).toMatchObject({ roles: ['root'] });
      });

      it('of a group end in all sessions once a sign-in lacks it', async () => {
        await stage.root.users.create({ name: 'group:left', roles: [editor] });
        const cli = stage.with(await stage.confirmCli(await stage.signIn('b', { groups: ['left'] })));
        expect(await rolesOf(cli)).toEqual([editor]);
        await stage.signIn('b');
        expect(await rolesOf(cli)).toEqual([]);
      });

      it('follow a sign-in to a full store, until the next sign-in is stored', async () => {
        const admin = 'config:admin:dev/pay/*';
        for (const [name, role] of Object.entries({ kept: viewer, removed: editor, added: admin }))
          await stage.root.users.create({ name: `group:${name}`, roles: [role] });
        const unaffected = await stage.signIn('full', { groups: ['kept'] });
        const earlier = await stage.signIn('full', { groups: ['kept', 'removed'] });
        const other = await stage.signIn('other', { groups: ['removed'] });
        const { cluster } = stage.store;
        const [member] = await cluster.members();
        const alarm = { alarm: pb.AlarmType.NOSPACE, memberID: member!.id };
        const { ACTIVATE, DEACTIVATE } = pb.AlarmRequest_AlarmAction;
        const recover = async () => void (await cluster.call('alarm', { ...alarm, action: DEACTIVATE }));
        await cluster.call('alarm', { ...alarm, action: ACTIVATE });
        onTestFinished(recover);

        const latest = await stage.signIn('full', { groups: ['kept', 'added'] });
        expect(await rolesOf(latest)).toEqual([admin, viewer]);
        expect(await userOf(earlier)).toBeUndefined();
        expect(await rolesOf(unaffected)).toEqual([viewer]);
        expect(await rolesOf(other)).toEqual([editor]);
        await expect(stage.signIn('first')).rejects.toMatchObject({ reason: 'store-full' });

        await recover();
        await stage.signIn('full', { groups: ['kept'] });
        expect(await rolesOf(latest)).toEqual([viewer]);
      });

      it('come from the groups in both the ID token and UserInfo', async () => {
        const { provider } = stage;
        provider.editIdToken = (claims) => provider.key.sign({ ...claims, groups: ['token'] });
        const { profile } = await (await stage.signIn('c', { groups: ['info'] })).session();
        expect(profile?.groups).toEqual(['group:info', 'group:token']);
      });

      it('are explained to the person and to root when the provider omits too many groups', async () => {
        const { provider, root } = stage;
        provider.editIdToken = (claims) => provider.key.sign({ ...claims, _claim_names: { groups: 'src1' } });
        const client = await stage.signIn('many', { groups: undefined });
        expect((await client.session()).profile?.groupsProblem).toBe('overage');
        expect(
          (await root.users.list()).find(({ name }) => name === 'person:many')?.person?.groupsProblem,
        ).toBe('overage');
      });
    });

    describe('a person', () => {
      it('is bound to the subject, whatever the name and email address', async () => {
        const claims = { preferred_username: 'd', email: 'd@example.com' };
        await stage.signIn('subject-1', claims);
        await stage.root.users.grantRole('person:d', editor);
        expect(await (await stage.signIn('subject-2', claims)).session()).toMatchObject({
          user: 'person:d-2',
          grants: [],
        });
        expect(await userOf(await stage.signIn('subject-1', { preferred_username: 'renamed' }))).toBe(
          'person:d',
        );
      });

      it('never adopts an existing store user', async () => {
        const user = {
          name: 'person:boss',
          password: '',
          hashedPassword: '',
          options: { no_password: true },
        };
        await stage.store.cluster.call('userAdd', user);
        expect(await userOf(await stage.signIn('boss'))).toBe('person:boss-2');
      });

      it('is created once by concurrent first sign-ins', async () => {
        const clients = await Promise.all([1, 2, 3].map(() => stage.signIn('e')));
        expect(await Promise.all(clients.map(userOf))).toEqual(['person:e', 'person:e', 'person:e']);
      });

      it('has no password, and cannot get one', async () => {
        await stage.signIn('f');
        for (const given of ['', password])
          await expect(stage.with().logIn({ name: 'person:f', password: given })).rejects.toThrow(
            'invalid username or password',
          );
        await expect(stage.root.users.resetPassword('person:f', password)).rejects.toThrow(
          'a person has no password',
        );
        await expect(stage.root.users.create({ name: 'group:f', password })).rejects.toThrow(
          'a group has no password',
        );
      });

      it('is blocked by a removal, and gets neither sessions nor roles back', async () => {
        const { users } = stage.root;
        const client = await stage.signIn('g');
        const cli = stage.with(await stage.confirmCli(client));
        await users.grantRole('person:g', editor);
        await users.delete('person:g');
        await expect(stage.signIn('g')).rejects.toThrow(/was removed.*#platform-team/);
        await expect(users.grantRole('person:g', editor)).rejects.toThrow('unblock');
        await users.unblock('person:g');
        await users.grantRole('person:g', viewer);
        expect(await rolesOf(await stage.signIn('g'))).toEqual([viewer]);
        expect([await userOf(client), await userOf(cli)]).toEqual([undefined, undefined]);
      });

      it('loses earlier sessions when the store user is deleted and created again', async () => {
        const before = await stage.signIn('h');
        await stage.store.cluster.call('userDelete', { name: 'person:h' });
        expect(await userOf(await stage.signIn('h'))).toBe('person:h');
        expect(await userOf(before)).toBeUndefined();
      });
    });

    describe('a sign-in is rejected for', () => {
      const changed = (changes: Claims) => (claims: Claims) =>
        stage.provider.key.sign({ ...claims, ...changes });

      it.each([
        ['another issuer', changed({ iss: 'https://other.test' }), '"iss"'],
        ['another audience', changed({ aud: 'other' }), '"aud"'],
        ['another nonce', changed({ nonce: 'other' }), '"nonce"'],
        ['an expired token', changed({ exp: 1_700_000_000 }), '"exp"'],
        ['another subject than in UserInfo', changed({ sub: 'a' }), '"sub"'],
        [
          'a wrong signature',
          (claims: Claims) => new SigningKey(stage.provider.key.id).sign(claims),
          'signature',
        ],
        [
          'no signature',
          (claims: Claims) => `${encodeClaims({ alg: 'none' })}.${encodeClaims(claims)}.`,
          '"alg"',
        ],
      ])('%s', async (_, edit, reason) => {
        stage.provider.editIdToken = edit;
        await expect(stage.signIn('rejected')).rejects.toThrow(reason);
        expect(await stage.storedText()).not.toContain('person:rejected');
      });

      it("another browser's state or code", async () => {
        const [own, other] = [await authorized('a'), await authorized('b')];
        const { sessions } = stage.with();
        await expect(sessions.finishSignIn({ ...own, url: other.url })).rejects.toThrow('"state"');
        const url = own.url.replace(/code=[^&]+/, /code=[^&]+/.exec(other.url)![0]);
        await expect(sessions.finishSignIn({ ...own, url })).rejects.toThrow('invalid_grant');
      });

      it('a replayed code', async () => {
        const finish = await authorized('a');
        await stage.with().sessions.finishSignIn(finish);
        await expect(stage.with().sessions.finishSignIn(finish)).rejects.toThrow('already used');
      });
    });

    describe('the CLI', () => {
      it('gets a revocable session from a code that works once', async () => {
        const client = await stage.signIn('i');
        const { sessions } = stage.with();
        const started = await sessions.startCliLogin();
        const cli = stage.with(started.token);
        expect([await sessions.cliLoginResult(started), await userOf(cli)]).toEqual([
          { state: 'pending' },
          undefined,
        ]);
        expect(
          await client.sessions.findCliLogin(started.code.toLowerCase().replace('-', ' ')),
        ).toMatchObject({ address: '127.0.0.1' });
        await client.sessions.decideCliLogin(started.code, true);
        await expect(client.sessions.decideCliLogin(started.code, true)).rejects.toThrow('already used');
        expect(await sessions.cliLoginResult(started)).toMatchObject({
          state: 'confirmed',
          session: { user: 'person:i' },
        });
        const { id } = (await cli.sessions.list()).find(({ isCurrent }) => isCurrent)!;
        await expect((await stage.signIn('a')).sessions.revoke(id)).rejects.toMatchObject({
          code: 'not-found',
        });
        await client.sessions.revoke(id);
        expect([await userOf(cli), await userOf(client)]).toEqual([undefined, 'person:i']);
      });

      it('cannot renew its session, even as a cookie', async () => {
        const token = await stage.confirmCli(await stage.signIn('i'));
        const asCookie = consoleClient(stage.url, (url, init) =>
          fetch(url, {
            ...init,
            headers: { ...(init?.headers as object), cookie: `conclave-session=${token}` },
          }),
        );
        for (const client of [stage.with(token), asCookie])
          await expect(stage.confirmCli(client)).rejects.toThrow('only a console session');
      });

      it('gets nothing from a denied code, and guessing is limited', async () => {
        const { sessions } = await stage.signIn('j');
        const started = await stage.with().sessions.startCliLogin();
        await sessions.decideCliLogin(started.code, false);
        expect(await stage.with().sessions.cliLoginResult(started)).toEqual({ state: 'ended' });
        for (let guess = 0; guess < 10; guess += 1)
          await expect(sessions.findCliLogin(`${guess}`)).rejects.toThrow('is wrong');
        await expect(sessions.findCliLogin('BBBB-BBBB')).rejects.toThrow('too many');
      });

      it('of a password user is logged out by a new password, and no row has a credential', async () => {
        await stage.root.users.create({ name: 'k', password, roles: [editor] });
        const client = consoleClient(stage.url);
        await client.logIn({ name: 'k', password });
        const token = await stage.confirmCli(client);
        await client.logOut();
        expect(await rolesOf(stage.with(token))).toEqual([editor]);
        const stored = await stage.storedText();
        expect(
          [token, password, stage.provider.settings.clientSecret!].filter((text) => stored.includes(text)),
        ).toEqual([]);
        await stage.root.users.resetPassword('k', 'another password');
        expect(await userOf(stage.with(token))).toBeUndefined();
      });
    });

    describe('the provider', () => {
      it('can rotate its key', async () => {
        stage.provider.rotateKey();
        expect(await userOf(await stage.signIn('a'))).toBe('person:a');
      });

      it('is needed only for new sign-ins', async () => {
        const client = await stage.signIn('a');
        const finish = await authorized('a');
        stage.provider.isDown = true;
        await expect(stage.with().sessions.finishSignIn(finish)).rejects.toThrow('cannot reach the provider');
        expect(await stage.with().logIn({ name: 'root', password })).toMatchObject({ isAdministrator: true });
        expect(await userOf(stage.with(await stage.confirmCli(client)))).toBe('person:a');
        expect(await stage.startInstanceOn(7)).toEqual(new Map([['size', 7]]));
        stage.provider.isDown = false;
        await vi.waitFor(() => stage.signIn('a'), { timeout: 20_000 });
      });

      it('is checked when root configures it', async () => {
        const { settings } = stage.provider;
        const configure = (changes: object) =>
          stage.root.signIn.configureProvider({ ...settings, ...changes });
        await expect(configure({ issuer: `${settings.issuer}/` })).rejects.toThrow(
          `issuer is '${settings.issuer}'`,
        );
        await expect(configure({ issuer: `${settings.issuer}/realm` })).rejects.toThrow('HTTP 404');
        await expect(configure({ issuer: 'login' })).rejects.toThrow('https://');
        await configure({ clientSecret: 'wrong' });
        await expect(stage.signIn('a')).rejects.toThrow('check the client ID and secret');
        await configure({});
      });

      it('keeps its secret and sessions through an edit, and ends them with its removal', async () => {
        const { root, provider } = stage;
        const client = await stage.signIn('a');
        await root.signIn.configureProvider({
          ...provider.settings,
          clientSecret: undefined,
          groupsClaim: 'realm_access.roles',
        });
        const next = await stage.signIn('l', { realm_access: { roles: ['nested'] } });
        expect([(await next.session()).profile?.groups, await userOf(client)]).toEqual([
          ['group:nested'],
          'person:a',
        ]);
        await root.signIn.removeProvider();
        await root.signIn.configureProvider(provider.settings);
        expect(await userOf(client)).toBeUndefined();
      });
    });
  });
