import { type CenterClient, type CenterError } from '@conclave/center-api';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { hasProgram } from '../members/member-process.js';
import { password, SignInStage } from './sign-in-stage.js';
import { type Claims, SigningKey } from './signing-key.js';
import { jobs } from './token-issuer.js';

const releaser = 'config:releaser:*/shop/*';
const forbidden = { code: 'forbidden' };
const inTeam = { groups: ['shop'] };

for (const kind of ['conclave', 'etcd'] as const)
  describe.skipIf(kind === 'etcd' && !hasProgram('etcd'))(`teams on ${kind}`, () => {
    const stage = new SignInStage();
    let changes = 0;

    beforeAll(async () => {
      await stage.start(kind);
      await stage.root.signIn.createRule(stage.ci.rule('shop'));
      await stage.root.users.grantRole('pipeline:shop', releaser);
      await stage.root.users.create({ name: 'group:shop', roles: [releaser] });
    });
    afterAll(() => stage.end());

    const exchange = (idToken: string, rule?: string) =>
      stage.with().sessions.logInPipeline({ idToken, rule });
    const pipeline = async (claims: Claims = {}) =>
      stage.with((await exchange(stage.ci.token({ ...jobs.github, ...claims }))).token);

    /** Each client edits the same value of a new namespace, and the last one requests its release. */
    async function requested(...authors: CenterClient[]) {
      const ref = { app: 'shop', namespace: `change-${(changes += 1)}` };
      await stage.root.createNamespace('shop', { name: ref.namespace });
      for (const [size, author] of authors.entries())
        await author.editDraft({ env: 'prod', ...ref }, { set: { size } });
      const error = await authors
        .at(-1)!
        .release({ env: 'prod', documents: [ref] })
        .catch((cause: unknown) => cause);
      return { env: 'prod', id: (error as CenterError).approval! };
    }

    describe('a pipeline', () => {
      it.each([
        [{ iss: 'elsewhere' }, "its issuer 'elsewhere'"],
        [{ aud: 'other' }, "audience 'other'"],
        [{ repository_id: '42420' }, "project '42420'"],
        [{ ref: 'refs/heads/main-2' }, "ref 'refs/heads/main-2'"],
        [{ event_name: 'pull_request_target' }, 'pull_request_target'],
        [{ exp: 1_700_000_000 }, '"exp"'],
        [{ exp: undefined }, '"exp"'],
        [{ actor_id: undefined }, 'who triggered'],
      ])('is rejected with %j', async (claims, reason) => {
        await expect(pipeline(claims)).rejects.toThrow(reason);
      });

      it('may add a slash to its audience', async () => {
        await expect(pipeline({ aud: 'conclave/' })).resolves.toBeDefined();
      });

      it('needs a signature from a current key', async () => {
        const { ci } = stage;
        const old = ci.token();
        const forged = ci.token({ ...jobs.github, actor_id: '2' }).replace(/[^.]+$/, old.split('.')[2]);
        await expect(exchange(forged)).rejects.toThrow('signature');
        await expect(exchange('text')).rejects.toThrow('not a JWT');
        ci.key = new SigningKey();
        await vi.waitFor(() => pipeline(), { timeout: 20_000 });
        await expect(exchange(old)).rejects.toThrow('no applicable key');
      });

      it.each([
        [{ ref: undefined }, 'a ref or an environment'],
        [{ ref: 'main' }, 'refs/heads/main'],
        [{ ref: 'refs/heads/*' }, 'full ref'],
        [{ project: 'example/shop' }, 'numeric ID'],
        [{ user: 'root' }, 'pipeline:shop'],
        [{ minutes: 361 }, '360'],
        [{ workflow: 'release.yml' }, '.github/workflows/release.yml'],
        [{ workflow: '' }, 'one workflow file'],
        [{ allowsUnprotected: true }, 'without a ref'],
      ])('cannot have a rule with %j', async (fields, reason) => {
        await expect(stage.root.signIn.createRule({ ...stage.ci.rule('bad'), ...fields })).rejects.toThrow(
          reason,
        );
      });

      it('of GitLab must match ref type and environment, and its session ends with the rule', async () => {
        const { root, ci } = stage;
        const rule = { ...ci.rule('lab', 'gitlab'), environment: 'production' };
        const job = { ...jobs.gitlab, environment: 'production', ref_protected: 'true' };
        await root.signIn.createRule(rule);
        for (const other of [
          jobs.gitlab,
          { ...job, ref_type: 'tag' },
          { ...job, pipeline_source: 'merge_request_event' },
        ])
          await expect(exchange(ci.token(other))).rejects.toThrow('no pipeline rule matches');
        await root.signIn.createRule({ ...rule, name: 'wide', ref: undefined });
        await expect(exchange(ci.token(job))).rejects.toThrow('--rule: lab, wide');
        const { token, session } = await exchange(ci.token(job), 'lab');
        expect(session.user).toBe('pipeline:lab');
        await expect(root.users.delete('pipeline:lab')).rejects.toThrow('pipeline remove lab');
        await root.signIn.deleteRule('lab');
        await root.signIn.createRule(rule);
        expect((await stage.with(token).session()).user).toBeUndefined();
      });

      it('never approves, confirms a login or acts as root', async () => {
        const job = await pipeline();
        await expect(job.approvals.approve(await requested(stage.root))).rejects.toThrow(
          'a pipeline cannot approve',
        );
        await expect(stage.confirmCli(job)).rejects.toMatchObject(forbidden);
        await expect(stage.root.users.grantRole('pipeline:shop', 'root')).rejects.toThrow(
          'cannot have the role root',
        );
        await stage.store.cluster.call('userGrantRole', { user: 'pipeline:shop', role: 'root' });
        await expect(job.users.create({ name: 'second', password })).rejects.toMatchObject(forbidden);
      });
    });

    describe('an approval', () => {
      it('shows who triggered the run, and needs another person', async () => {
        const [author, other, job] = [
          await stage.signIn('a', inTeam),
          await stage.signIn('b', inTeam),
          await pipeline(),
        ];
        await stage.root.signIn.link({ account: 'ci:127.0.0.1:1001', person: 'person:a' });
        const request = await requested(job);
        await expect(author.approvals.approve(request)).rejects.toThrow(
          'you requested this change through a linked account',
        );
        const run = {
          login: 'ci:127.0.0.1:1001',
          name: 'dev-1',
          url: `${stage.ci.url}/example/shop/actions/runs/77`,
        };
        expect((await other.approvals.approve(request)).requested.by).toMatchObject({
          name: 'pipeline:shop',
          run,
        });
        await job.approvals.apply(request);
        expect((await other.activity('prod')).find(({ action }) => action === 'released')?.by).toMatchObject({
          run,
        });
      });

      it('of an emergency restore needs another person too', async () => {
        const { root } = stage;
        const name = { env: 'urgent', app: 'shop', namespace: 'urgent' };
        await root.createEnv({ name: name.env });
        await root.createNamespace('shop', { name: name.namespace });
        for (const size of [1, 2]) {
          await root.editDraft(name, { set: { size } });
          await root.release({ env: name.env, documents: [{ app: 'shop', namespace: name.namespace }] });
        }
        await root.approvals.setProtected(name.env, true, { allowsEmergency: true });
        const at = (await root.releases(name))[1].releasedAt;
        await (
          await pipeline()
        ).incidents.restore({ env: name.env, app: 'shop', at: at!, emergency: 'outage' });
        const [emergency] = (await root.approvals.list(name.env)).emergencies!;
        for (const reviewer of [await stage.signIn('a', inTeam), await pipeline({ actor_id: '1002' })])
          await expect(reviewer.approvals.reviewEmergency(emergency)).rejects.toThrow('a second user');
        await (await stage.signIn('b', inTeam)).approvals.reviewEmergency(emergency);
      });

      it('counts the edit of an earlier run, also after a rename at the CI provider', async () => {
        const request = await requested(
          await pipeline({ actor: 'renamed' }),
          await pipeline({ actor_id: '1002' }),
        );
        await expect((await stage.signIn('a', inTeam)).approvals.approve(request)).rejects.toThrow(
          'you edited this change',
        );
      });

      it('follows links over a password account, also after its removal', async () => {
        const { root } = stage;
        const person = await stage.signIn('c', inTeam);
        await root.users.create({ name: 'c', password, roles: [releaser] });
        await root.signIn.link({ account: 'c', person: 'person:c' });
        await root.signIn.link({ account: 'ci:127.0.0.1:1003', person: 'c' });
        await expect(stage.as('c').approvals.approve(await requested(person))).rejects.toThrow(
          'linked account',
        );
        const requests = [
          await requested(stage.as('c'), root),
          await requested(await pipeline({ actor_id: '1003' })),
        ];
        await root.users.delete('c');
        for (const request of requests)
          await expect(person.approvals.approve(request)).rejects.toThrow('linked account');
      });

      it.each([
        [
          'is linked to the author',
          'd',
          () => stage.root.signIn.link({ account: 'ci:127.0.0.1:1004', person: 'person:d' }),
        ],
        ['leaves the group', 'e', () => stage.signIn('e')],
        ['is removed', 'f', () => stage.root.users.delete('person:f')],
        [
          'returns after a removal',
          'g',
          async () => {
            await stage.root.users.delete('person:g');
            await stage.root.users.unblock('person:g');
            await stage.signIn('g', inTeam);
          },
        ],
      ])('ends when its approver %s', async (_, account, change) => {
        const job = await pipeline({ actor_id: '1004' });
        const request = await requested(job);
        await (await stage.signIn(account, inTeam)).approvals.approve(request);
        expect((await job.approvals.get(request)).state).toBe('approved');
        await change();
        expect((await job.approvals.get(request)).state).toBe('pending');
      });

      it.each([
        ['ci:github.com:dev-1', 'person:a', 'numeric ID'],
        ['ci:github.com:1', 'person:a', 'no pipeline rule'],
        ['person:b', 'person:a', 'neither'],
        ['root', 'person:unknown', 'not a person'],
      ])('cannot rely on a link from %s to %s', async (account, person, reason) => {
        await expect(stage.root.signIn.link({ account, person })).rejects.toThrow(reason);
      });
    });

    describe("an app's admin", () => {
      const place = { env: 'dev', app: 'shop' };
      let admin: CenterClient;

      beforeAll(async () => {
        await stage.root.users.create({
          name: 'group:leads',
          roles: ['config:admin:dev/shop/*', 'config:admin:prod/shop/main'],
        });
        await stage.root.users.create({ name: 'member', password, roles: ['config:viewer:*/pay/*'] });
        admin = await stage.signIn('lead', { groups: ['leads'] });
      });

      it('creates and revokes only standard tokens of that app and environment', async () => {
        const foreign = await stage.root.createAppToken({ env: 'dev', app: 'pay', rights: [] });
        const { name, rights } = await admin.createAppToken({ ...place, rights: [] });
        expect(rights).toEqual((await stage.root.appRights('dev', 'shop')).always);
        expect(await admin.appTokens()).toMatchObject([{ name }]);
        const extra = [{ key: '/conclave/sessions/', isPrefix: true, access: 'write' }] as const;
        for (const change of [{ rights: extra }, { env: 'prod' }, { env: '*' }, { app: 'pay' }])
          await expect(admin.createAppToken({ ...place, rights: [], ...change })).rejects.toMatchObject(
            forbidden,
          );
        await expect(admin.deleteAppToken(foreign.name)).rejects.toMatchObject(forbidden);
        await expect(admin.deleteAppToken('root')).rejects.toMatchObject({ code: 'not-found' });
        await expect(admin.users.grantRole(name, 'config:releaser:dev/shop/*')).rejects.toMatchObject({
          code: 'not-found',
        });
        await admin.deleteAppToken(name);
        expect(await admin.appTokens()).toEqual([]);
      });

      it("gets no token that reads another team's private namespace, until its owner approves", async () => {
        const { root } = stage;
        const [base, own] = [
          { app: 'pay', namespace: 'base' },
          { app: 'shop', namespace: 'linked' },
        ];
        await root.createNamespace('pay', { name: 'base', isPublic: true });
        await root.createNamespace('shop', { name: 'linked' });
        await root.editDraft({ env: 'dev', ...base }, { set: { size: 1 } });
        await root.release({ env: 'dev', documents: [base] });
        await admin.saveDraft(
          { env: 'dev', ...own },
          { content: 'own: 1', extends: ['pay/base'], seen: '0' },
        );
        await admin.release({ env: 'dev', documents: [own] });
        await root.changeNamespace('pay', 'base', { isPublic: false });
        await root.decideLink({ env: 'dev', ...base }, 'shop', 'rejected');
        await expect(admin.createAppToken({ ...place, rights: [] })).rejects.toThrow('pay/base');
        await root.decideLink({ env: 'dev', ...base }, 'shop', 'approved');
        expect(JSON.stringify(await admin.createAppToken({ ...place, rights: [] }))).toContain('/pay/base/');
      });

      it('grants and sees roles within the app, and the team sees that in the audit log', async () => {
        const role = 'config:editor:dev/shop/main';
        expect(await admin.users.grantRole('member', role)).toEqual({ name: 'member', roles: [role] });
        expect(JSON.stringify(await admin.users.list())).not.toMatch(/pay|root|prod|subject/);
        expect(await admin.users.revokeRole('member', role)).toEqual({ name: 'member', roles: [] });
        const { entries } = await admin.audit({ action: 'role-granted' });
        expect(entries).toMatchObject([{ by: { name: 'person:lead' }, subject: 'member', detail: role }]);
      });

      it.each([
        'root',
        'keys:readwrite:/conclave/scopes/dev/shop/',
        'config:viewer:*/shop/*',
        'config:viewer:%2A/shop/*',
        'config:viewer:dev/*/*',
        'config:viewer:*/pay/*',
        'config:viewer:prod/shop/main',
      ])('can neither grant nor revoke %s', async (role) => {
        await expect(admin.users.grantRole('member', role)).rejects.toMatchObject(forbidden);
        await expect(admin.users.revokeRole('member', role)).rejects.toMatchObject(forbidden);
      });

      it('is warned of a lockout, a mistyped environment and a missing prefix', async () => {
        await expect(admin.users.revokeRole('group:leads', 'config:admin:dev/shop/*')).rejects.toThrow(
          'lock yourself out',
        );
        await stage.root.users.create({ name: 'wide', password, roles: ['config:admin:*/shop/*'] });
        const { users } = stage.as('wide');
        await expect(users.grantRole('member', 'config:viewer:production/shop/*')).rejects.toThrow(
          "no environment 'production'",
        );
        await expect(users.grantRole('lead', 'config:viewer:dev/shop/*')).rejects.toThrow('person:');
      });

      it('grants nothing to their own accounts or to unknown names', async () => {
        const role = 'config:admin:dev/shop/*';
        await stage.root.signIn.link({ account: 'member', person: 'person:lead' });
        for (const name of ['person:lead', 'member'])
          await expect(admin.users.grantRole(name, role)).rejects.toThrow('your own accounts');
        for (const name of ['person:later', 'group:later'])
          await expect(admin.users.grantRole(name, role)).rejects.toThrow(/no user.*signed in|first sign-in/);
      });
    });
  });
