import { spawn } from 'node:child_process';
import { type ConclaveClient } from '@conclave/client';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { BehaviorFixture, password, rootAuth } from '../../behavior/behavior-fixture.js';
import { useSamples } from '../../docs/samples.js';
import { hasProgram, MemberProcess } from '../../members/member-process.js';
import { runCommand } from '../server/command.js';
import { CenterProcess } from './center-process.js';

const samples = await useSamples('run-http');
const env = 'prod';
const billing = { app: 'shop', namespace: 'billing' };
const common = { app: 'platform', namespace: 'common' };

describe.each([
  { title: "a member's center", kind: 'conclave' },
  { title: 'center --login on etcd', kind: 'etcd' },
] as const)('configuration over HTTP from $title', ({ kind }) => {
  describe.skipIf(kind === 'etcd' && !hasProgram('etcd'))('with authentication', () => {
    const fixture = new BehaviorFixture();
    const center = fixture.as('root');
    let member: MemberProcess;
    let standalone: CenterProcess | undefined;
    let store: ConclaveClient;
    let rate = 0;

    async function releaseBase(): Promise<void> {
      await center.editDraft({ env, ...common }, { set: { rate: (rate += 1) } });
      await center.release({ env, documents: [common] });
    }

    const newToken = () => center.createAppToken({ env, app: 'shop', rights: [] });
    const get = (token: string, query = 'namespace=billing', etag = '', inEnv = env): Promise<Response> =>
      fetch(`${fixture.url}/api/v1/envs/${inEnv}/apps/shop/config?${query}`, {
        headers: { authorization: `Bearer ${token}`, 'if-none-match': etag },
      });
    const example = (text: string): string =>
      samples.take(text).code.replace('http://127.0.0.1:2379', fixture.url);

    /** Two later requests have completed when this resolves, so the poll is waiting. */
    async function startPoll(token: string): Promise<{ response: Promise<Response> }> {
      const etag = (await get(token)).headers.get('etag')!;
      const response = get(token, 'namespace=billing&wait=55', etag);
      for (let count = 0; count < 2; count += 1)
        expect((await get(token, 'namespace=billing', etag)).status).toBe(304);
      return { response };
    }

    beforeAll(async () => {
      member = await MemberProcess.create(kind, { flags: ['--bcrypt-cost=4'] });
      await member.start();
      await fixture.start({ member, isLazy: true });
      await fixture.enableAuthentication();
      store = fixture.client({ auth: rootAuth });
      if (kind === 'etcd')
        standalone = await CenterProcess.start(member.address, ['--login', '--user', `root:${password}`]);
      else await member.waitForCenter();
      fixture.url = standalone?.url ?? member.url;
      await center.createEnv({ name: env });
      for (const { app, namespace } of [billing, common]) {
        await center.createApp({ name: app });
        await center.createNamespace(app, { name: namespace, isPublic: app === common.app });
      }
      await releaseBase();
      await center.saveDraft(
        { env, ...billing },
        { content: 'own: é\n', seen: '0', extends: ['platform/common'] },
      );
      await center.release({ env, documents: [billing] });
    });

    afterAll(async () => {
      await Promise.all([fixture.end(), standalone?.end()]);
      await member.remove();
    });

    it("runs the guide's curl and Python examples", async () => {
      const environment = { CONCLAVE_TOKEN: (await newToken()).token };
      const { stdout } = await runCommand('sh', ['-c', example('curl ')], { environment });
      expect(stdout.toString()).toBe(`rate: ${rate}\nown: "é"\n`);
      const python = spawn('/usr/bin/python3', ['-c', example('urllib')], { env: environment });
      onTestFinished(() => void python.kill());
      let output = '';
      python.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()));
      const printed = (): Promise<void> =>
        vi.waitFor(() => expect(output).toContain(`'rate': ${rate},`), { timeout: 25_000 });
      await printed();
      await releaseBase();
      await printed();
    });

    it('denies what the token cannot read in the store, and console roles grant nothing', async () => {
      const { name, token } = await newToken();
      await center.users.create({ name: 'ann', password, roles: ['config:admin:*/*/*'] });
      const responses = await Promise.all([
        get(token, 'namespace=platform/common'),
        get(token, 'namespace=platform/private'),
        get(token, 'namespace=billing', '', 'dev'),
        get(`ann:${password}`),
        get(`${name}:wrong`),
        get(''),
      ]);
      expect(responses.map(({ status }) => status)).toEqual([200, 403, 403, 403, 401, 401]);
      expect(responses[5].headers.get('www-authenticate')).toContain('Basic');
    });

    const baseKeys = {
      key: Buffer.from('/conclave/config/prod/platform/common/'),
      range_end: Buffer.from('/conclave/config/prod/platform/common0'),
    };
    it.each<[string, number, (name: string) => Promise<unknown>]>([
      ['the token is revoked', 401, (name) => center.deleteAppToken(name)],
      [
        'its password changes',
        401,
        (name) => store.cluster.call('userChangePassword', { name, password, hashedPassword: '' }),
      ],
      [
        'it loses its permission for the base',
        403,
        (role) => store.cluster.call('roleRevokePermission', { role, ...baseKeys }),
      ],
    ])('withholds the release from a waiting poll after %s', async (_, status, change) => {
      const [denied, other] = [await newToken(), await newToken()];
      const polls = [await startPoll(denied.token), await startPoll(other.token)];
      await change(denied.name);
      await releaseBase();
      expect((await polls[0].response).status).toBe(status);
      expect(await (await polls[1].response).json()).toEqual({ rate, own: 'é' });
      expect((await get(denied.token)).status).toBe(status);
    });

    // etcd 3.4 passes even the reads of users and roles through its log.
    if (kind === 'conclave')
      it('logs in once, so that later requests write nothing to the log', async () => {
        const { token } = await newToken();
        await get(token);
        const index = async (): Promise<bigint> => (await store.cluster.call('status', {})).raftIndex;
        const before = await index();
        for (let count = 0; count < 10; count += 1) expect((await get(token)).status).toBe(200);
        expect((await index()) - before).toBeLessThan(5n);
      });

    it('ends waiting polls when it shuts down', async () => {
      const { response } = await startPoll((await newToken()).token);
      const stopped = standalone?.end() ?? member.stop('SIGTERM');
      expect((await response).status).toBe(503);
      await stopped;
    });
  });
});
