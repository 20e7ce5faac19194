import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { CenterClient, type KeyRight } from '@conclave/center-api';
import * as currentSdk from '@conclave/client';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import {
  conclaveProgram,
  freePorts,
  hasProgram,
  type MemberKind,
  MemberProcess,
} from '../../members/member-process.js';
import { hasRelease, releasedProgram, releasedSdk } from '../../members/released-program.js';
import { CenterProcess } from '../center/center-process.js';
import { runCommand } from '../server/command.js';

const previousCommit = '6c23ad2';
const patience = { timeout: 60_000 };
const kinds: readonly MemberKind[] = hasProgram('etcd') ? ['conclave', 'etcd'] : ['conclave'];
const env = 'prod';
const billing = { env, app: 'shop', namespace: 'billing' };
const root = { name: 'root', password: 'a-password-for-root' };
const token = { username: 'shop-token', password: 'a-password-for-shop' };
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
    let center: CenterClient;
    const running = (): readonly number[] => refs.map(({ value }) => value.max);

    /** The previous center creates the configuration, and determines the permissions of the token. */
    async function prepareWithPreviousCenter(): Promise<readonly KeyRight[]> {
      const listen = `127.0.0.1:${(await freePorts(1))[0]}`;
      const args = [
        releasedProgram(previousCommit),
        'center',
        '--endpoints',
        member.address,
        '--listen',
        listen,
      ];
      const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
      const exited = once(child, 'exit');
      try {
        await once(child.stdout, 'data');
        const previous = new CenterClient({ url: `http://${listen}`, author });
        await previous.createEnv({ name: env });
        await previous.createApp({ name: 'shop' });
        await previous.createNamespace('shop', { name: 'billing' });
        await previous.editDraft(billing, { set: { 'retry.max': 3 } });
        await previous.release({ env, documents: [{ app: 'shop', namespace: 'billing' }] });
        return (await previous.appRights(env, 'shop')).always;
      } finally {
        child.kill();
        await exited;
      }
    }

    async function enableAuthentication(rights: readonly KeyRight[]): Promise<void> {
      const { username, password } = token;
      const commands = [
        `user add root:${root.password}`,
        'user grant-role root root',
        `user add ${username}:${password}`,
        `role add ${username}`,
        ...rights.map(({ access, key }) => `role grant-permission ${username} ${access} --prefix ${key}`),
        `user grant-role ${username} ${username}`,
        'auth enable',
      ];
      for (const command of ['role add root', ...commands]) {
        const { code, stderr } = await runCommand('etcdctl', [
          '--endpoints',
          member.address,
          ...command.split(' '),
        ]);
        if (command !== 'role add root') expect(code, stderr).toBe(0);
      }
    }

    async function startInstance(sdk: typeof currentSdk, instanceId: string): Promise<void> {
      const config = { app: 'shop', env, instanceId, cache: false, environment: {} } as const;
      const client = sdk.createClient({
        endpoints: [member.address],
        auth: token,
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
      member = await MemberProcess.create(kind);
      cleanups.push(() => member.remove());
      await member.start();
      cleanups.push(() => member.stop());
      await enableAuthentication(await prepareWithPreviousCenter());
      const standalone =
        kind === 'etcd'
          ? await CenterProcess.start(member.address, ['--user', `root:${root.password}`])
          : undefined;
      cleanups.push(() => standalone?.end());
      url = standalone?.url ?? member.url;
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
