import { CenterClient } from '@conclave/center-api';
import * as currentSdk from '@conclave/client';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { conclaveProgram, hasProgram, type MemberKind, MemberProcess } from '../../members/member-process.js';
import { hasRelease, releasedProgram, releasedSdk } from '../../members/released-program.js';
import { CenterProcess } from '../center/center-process.js';
import { runCommand } from '../server/command.js';

const previousCommit = '6c23ad2';
const patience = { timeout: 60_000 };
const kinds: readonly MemberKind[] = hasProgram('etcd') ? ['conclave', 'etcd'] : ['conclave'];
const env = 'prod';
const billing = { env, app: 'shop', namespace: 'billing' };
const root = { name: 'root', password: 'a-password-for-root' };
const author = { kind: 'person', name: 'Ann' } as const;

/** The pipeline that the previous release documented. Users have copied it, so it must not be updated. */
const documentedPipeline = (value: number): string => `
set -eu
export CONCLAVE_ENV=prod CONCLAVE_AUTHOR=pipeline
conclave config set shop/billing retry.max=${value}
conclave config diff shop/billing
if ! conclave config release shop/billing -m "more retries" --wait 95% --timeout 60s; then
  conclave config rollback shop/billing -m "not applied everywhere"
  exit 1
fi
`;

describe.runIf(hasRelease(previousCommit)).each(kinds)(
  'a mixed fleet on %s',
  { timeout: 180_000 },
  (kind) => {
    const cleanups: (() => unknown)[] = [];
    const refs: currentSdk.ConfigRef<{ max: number }>[] = [];
    let member: MemberProcess;
    let url: string;
    let auth = { username: 'shop', password: 'a-password-for-shop' };
    let center: CenterClient;
    const running = (): readonly number[] => refs.map(({ value }) => value.max);

    async function fill(previous: CenterClient): Promise<void> {
      await previous.createEnv({ name: env });
      await previous.createApp({ name: 'shop' });
      await previous.createNamespace('shop', { name: 'billing' });
      await previous.editDraft(billing, { set: { 'retry.max': 3 } });
      await previous.release({ env, documents: [{ app: 'shop', namespace: 'billing' }] });
    }

    /** The previous release creates the token, and then the member is upgraded. Returns the center's URL. */
    async function startConclave(): Promise<string> {
      member.program = releasedProgram(previousCommit);
      await member.startWithCenter();
      const previous = new CenterClient({ url: member.url, author });
      await fill(previous);
      await previous.createAdministrator({ password: root.password });
      const { token } = await previous.createAppToken({ app: 'shop', env, rights: [] });
      const [username = '', password = ''] = token.split(/:(.*)/s);
      auth = { username, password };
      await previous.enableAuthentication({ mayShutOut: 10 });
      await member.stop();
      member.program = conclaveProgram;
      await member.startWithCenter();
      return member.url;
    }

    /** On etcd, operators create a user with the permissions of the previous release's tokens. */
    async function startEtcd(): Promise<string> {
      await member.start();
      const { username, password } = auth;
      const commands = [
        `user add root:${root.password}`,
        'role add root',
        'user grant-role root root',
        `user add ${username}:${password}`,
        'role add shop',
        'role grant-permission shop read --prefix /conclave/config/prod/shop/',
        'role grant-permission shop read --prefix /conclave/releases/prod/shop/',
        'role grant-permission shop readwrite --prefix /conclave/instances/prod/shop/',
        `user grant-role ${username} shop`,
        'auth enable',
      ];
      for (const command of commands) {
        const { code, stderr } = await runCommand('etcdctl', [
          '--endpoints',
          member.address,
          ...command.split(' '),
        ]);
        expect(code, stderr).toBe(0);
      }
      const standalone = await CenterProcess.start(member.address, ['--user', `root:${root.password}`]);
      cleanups.push(() => standalone.end());
      await fill(new CenterClient({ url: standalone.url, author, user: root }));
      return standalone.url;
    }

    async function startInstance(sdk: typeof currentSdk, instanceId: string): Promise<void> {
      const config = { app: 'shop', env, instanceId, cache: false, environment: {} } as const;
      const client = sdk.createClient({
        endpoints: [member.address],
        auth,
        config,
        onWarning: () => undefined,
      });
      cleanups.push(() => client.close());
      const Retries = sdk.configClass<{ max: number }>({
        name: 'Retries',
        namespace: 'billing',
        properties: { max: { path: 'retry.max' } },
        validate: ({ max }) =>
          typeof max === 'number' && max <= 10 ? { value: { max } } : { violations: ['at most 10'] },
      });
      refs.push(await client.config.ref(Retries));
    }

    function script(program: string, text: string) {
      const command = `conclave() { "$NODE" "$PROGRAM" "$@" --user root:${root.password}; }`;
      const environment = {
        NODE: process.execPath,
        PROGRAM: program,
        CONCLAVE_CENTER_URL: url,
        CONCLAVE_ENV: env,
      };
      return runCommand('sh', ['-c', `${command}\n${text}`], { environment });
    }

    beforeAll(async () => {
      member = await MemberProcess.create(kind, { flags: ['--bcrypt-cost=4'] });
      cleanups.push(() => member.remove());
      cleanups.push(() => member.stop());
      url = await (kind === 'conclave' ? startConclave() : startEtcd());
      center = new CenterClient({ url, author, user: root });
      await startInstance((await import(releasedSdk(previousCommit))) as typeof currentSdk, 'old');
      await startInstance(currentSdk, 'new');
      await vi.waitFor(async () => expect(await center.instances(env)).toHaveLength(2), patience);
    }, 1_200_000);
    afterAll(async () => {
      for (const cleanup of cleanups.reverse()) await cleanup();
    });

    it('is checked by its new SDKs with an existing token, and a blocked release reaches no instance', async () => {
      const { code, stderr } = await script(
        conclaveProgram,
        'conclave config set shop/billing retry.max=11; conclave config release shop/billing --check',
      );
      expect([code, stderr]).toEqual([5, expect.stringContaining('shop/billing: at most 10')]);
      await center.editDraft(billing, { set: { 'retry.max': 4 } });
      const { preflight } = await center.release({ env, documents: [{ app: 'shop', namespace: 'billing' }] });
      expect(preflight?.state).toBe('partly-checked');
      expect(preflight?.groups.map(({ reason, checkedBy }) => reason ?? checkedBy[0]).sort()).toEqual([
        'new',
        'unsupported',
      ]);
      await expect.poll(running, patience).toEqual([4, 4]);
      await expect.poll(() => center.progress(billing), patience).toMatchObject({ release: '2', applied: 2 });
    });

    it("never loses a good release to the previous release's documented pipeline", async () => {
      // Each store gets one of the two executables, to keep the test short.
      const program = kind === 'conclave' ? conclaveProgram : releasedProgram(previousCommit);
      const { code, stdout } = await script(program, documentedPipeline(11));
      expect([code, stdout.toString()]).toEqual([1, expect.stringContaining('at most 10')]);
      expect((await center.namespace(billing)).current).toMatchObject({
        release: '4',
        content: expect.stringContaining('max: 4') as string,
      });
      expect(running()).toEqual([4, 4]);
    });
  },
);
