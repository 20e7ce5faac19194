import * as currentSdk from '@conclave/client';
import { expect, it } from 'vitest';
import {
  billing,
  connect,
  documents,
  env,
  instanceOf,
  patience,
  releaseFirst,
  startCenter,
  startStore,
} from '../../e2e/cluster/shop-fixture.js';
import { centerOf, password } from '../../e2e/cluster/upgrade-center.js';
import { type CommandResult, runCommand, runEtcdctl } from '../../e2e/server/command.js';
import { conclaveProgram, type MemberProcess } from '../../members/member-process.js';
import { loadReleasedSdk, releasedProgram } from '../../members/released-program.js';
import { storeKinds, switchWithCenter } from '../story.js';

interface Fleet {
  readonly member: MemberProcess;
  /** The URL of the current config center. */
  readonly url: string;
  readonly auth: { readonly username: string; readonly password: string };
}

/** The pipeline that the second release documented. Users have copied it, so it must not be updated. */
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

/** The earlier release creates the token, and then the member is upgraded. */
async function startConclave(commit: string): Promise<Fleet> {
  const member = await startStore('conclave', releasedProgram(commit));
  const previous = centerOf(member);
  await releaseFirst(previous, { 'retry.max': 3 });
  await previous.createAdministrator({ password });
  const { token } = await previous.createAppToken({ app: 'shop', env, rights: [] });
  const [username, secret] = token.split(':');
  await previous.enableAuthentication({ mayShutOut: 10 });
  await switchWithCenter(conclaveProgram, [member]);
  return { member, url: member.url, auth: { username, password: secret } };
}

/** On etcd, operators create a user with the permissions of the earlier release's tokens. */
async function startEtcd(): Promise<Fleet> {
  const member = await startStore('etcd');
  const username = 'shop';
  const commands = [
    `user add root:${password}`,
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
    const { code, stderr } = await runEtcdctl(member.address, command.split(' '));
    expect(code, stderr).toBe(0);
  }
  const standalone = await startCenter(member, conclaveProgram, [`--user=root:${password}`]);
  await releaseFirst(centerOf(standalone, 'root'), { 'retry.max': 3 });
  return { member, url: standalone.url, auth: { username, password } };
}

function subscribe(
  { member, auth }: Fleet,
  sdk: typeof currentSdk,
  instanceId: string,
): Promise<currentSdk.ConfigRef<{ max: number }>> {
  const Retries = sdk.configClass<{ max: number }>({
    name: 'Retries',
    namespace: 'billing',
    properties: { max: { path: 'retry.max' } },
    validate: ({ max }) =>
      typeof max === 'number' && max <= 10 ? { value: { max } } : { violations: ['at most 10'] },
  });
  return connect(member, sdk, { ...instanceOf(instanceId), auth }).config.ref(Retries);
}

function script({ url }: Fleet, program: string, text: string): Promise<CommandResult> {
  const command = `conclave() { "$NODE" "$PROGRAM" "$@" --user root:${password}; }`;
  const environment = {
    NODE: process.execPath,
    PROGRAM: program,
    CONCLAVE_CENTER_URL: url,
    CONCLAVE_ENV: env,
  };
  return runCommand('sh', ['-c', `${command}\n${text}`], { environment });
}

export function mixedFleet(commit: string): void {
  it.for(storeKinds)(
    'has a mixed fleet on %s checked, and loses no release to its pipeline',
    async (kind) => {
      const fleet = await (kind === 'conclave' ? startConclave(commit) : startEtcd());
      const center = centerOf(fleet, 'root');
      const refs = [
        await subscribe(fleet, loadReleasedSdk(commit), 'old'),
        await subscribe(fleet, currentSdk, 'new'),
      ];
      const running = (): number[] => refs.map(({ value }) => value.max);
      await expect.poll(() => center.instances(env), patience).toHaveLength(2);

      // The new SDK checks drafts with the existing token.
      const blocked = await script(
        fleet,
        conclaveProgram,
        'conclave config set shop/billing retry.max=11; conclave config release shop/billing --check',
      );
      expect([blocked.code, blocked.stderr]).toEqual([
        5,
        expect.stringContaining('shop/billing: at most 10'),
      ]);
      await center.editDraft(billing, { set: { 'retry.max': 4 } });
      const { preflight } = await center.release({ env, documents });
      expect(preflight?.state).toBe('partly-checked');
      expect(preflight?.groups.map(({ reason, checkedBy }) => reason ?? checkedBy[0]).sort()).toEqual([
        'new',
        'unsupported',
      ]);
      await expect.poll(running, patience).toEqual([4, 4]);
      await expect.poll(() => center.progress(billing), patience).toMatchObject({ release: '2', applied: 2 });

      // Each store gets one of the two executables, to keep the test short.
      const program = kind === 'conclave' ? conclaveProgram : releasedProgram(commit);
      const { code, stdout } = await script(fleet, program, documentedPipeline(11));
      expect([code, stdout.toString()]).toEqual([1, expect.stringContaining('at most 10')]);
      expect((await center.namespace(billing)).current).toMatchObject({
        release: '4',
        content: expect.stringContaining('max: 4') as string,
      });
      expect(running()).toEqual([4, 4]);
    },
  );
}
