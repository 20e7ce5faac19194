// The app `shop` with its namespace `billing`. Whatever a function starts ends with the current test.
import { type CenterClient } from '@conclave/center-api';
import * as currentSdk from '@conclave/client';
import { type InternalConfigOptions } from '@conclave/client/internal';
import { expect, onTestFinished } from 'vitest';
import { conclaveProgram, type MemberKind, MemberProcess } from '../../members/member-process.js';
import { CenterProcess } from '../center/center-process.js';
import { runCommand } from '../server/command.js';
import { centerOf, password } from './upgrade-center.js';

export const env = 'prod';
export const documents = [{ app: 'shop', namespace: 'billing' }] as const;
export const billing = { env, ...documents[0] } as const;
export const patience = { timeout: 90_000, interval: 100 } as const;

export async function startStore(kind: MemberKind, program = conclaveProgram): Promise<MemberProcess> {
  const member = await MemberProcess.create(kind, { flags: ['--bcrypt-cost=4'] });
  onTestFinished(() => member.remove());
  member.program = program;
  await (kind === 'etcd' ? member.start() : member.startWithCenter());
  return member;
}

export async function startCenter(
  { address }: MemberProcess,
  program?: string,
  flags: readonly string[] = [],
): Promise<CenterProcess> {
  const center = await CenterProcess.start(address, flags, program);
  onTestFinished(() => center.end('SIGKILL'));
  return center;
}

export function connect(
  { address }: MemberProcess,
  sdk = currentSdk,
  options: Partial<currentSdk.ClientOptions> = {},
): currentSdk.ConclaveClient {
  const client = sdk.createClient({ endpoints: [address], onWarning: () => undefined, ...options });
  onTestFinished(() => client.close({ drain: '1s' }));
  return client;
}

/** The client options of an instance of the app. */
export function instanceOf(
  instanceId: string,
  options: Partial<InternalConfigOptions> = {},
): Partial<currentSdk.ClientOptions> {
  return { config: { app: 'shop', env, instanceId, cache: false, environment: {}, ...options } };
}

/** Returns the clients of root and of a releaser. */
export async function enableAuthentication(
  member: MemberProcess,
): Promise<Record<'root' | 'bob', CenterClient>> {
  await centerOf(member).createAdministrator({ password });
  await centerOf(member).enableAuthentication({ mayShutOut: 10 });
  const root = centerOf(member, 'root');
  await root.users.create({ name: 'bob', password, roles: ['config:releaser:prod/shop/*'] });
  return { root, bob: centerOf(member, 'bob') };
}

export async function releaseFirst(
  center: CenterClient,
  set: Record<string, string | number> = { mode: 'good' },
): Promise<void> {
  await center.createEnv({ name: env, isProduction: false });
  await center.createApp({ name: 'shop' });
  await center.createNamespace('shop', { name: 'billing' });
  await center.editDraft(billing, { set });
  await center.release({ env, documents });
}

interface InstanceOptions {
  readonly sdk?: typeof currentSdk;
  readonly config?: Partial<InternalConfigOptions>;
  /** The change handler waits for it. */
  readonly delay?: Promise<void>;
}

/** Starts an instance whose change handler fails for every mode but `good`. */
export async function startInstance(
  member: MemberProcess,
  { sdk = currentSdk, config, delay }: InstanceOptions = {},
): Promise<currentSdk.ConclaveClient> {
  const client = connect(member, sdk, instanceOf('pod', config));
  const handle = async (mode: string): Promise<void> => {
    await delay;
    if (mode !== 'good') throw new RangeError('unusable mode');
  };
  const ref = await client.config.ref(
    sdk.configClass<{ readonly mode: string }>({
      name: 'Settings',
      namespace: 'billing',
      validate: ({ mode }) => ({ value: { mode: String(mode) } }),
    }),
  );
  client.config.onChange(ref, ({ current }) => handle(current.mode), { name: 'resize', timeout: '10m' });
  return client;
}

export async function untilApplied(center: CenterClient, release: number): Promise<void> {
  await expect
    .poll(() => center.progress(billing), patience)
    .toMatchObject({ release: String(release), applied: 1 });
}

/** Such as `3 restores 1`, oldest first. */
export async function historyOf(center: CenterClient): Promise<string[]> {
  return (await center.releases(billing))
    .map(({ release, restores }) => (restores === undefined ? release : `${release} restores ${restores}`))
    .reverse();
}

/** Runs `conclave config`, checks its exit code, and returns its standard output, or the error of a blocked release. */
export async function expectExit(
  expected: number,
  program: string,
  { url }: { readonly url: string },
  line: string | readonly string[],
): Promise<string> {
  const words = typeof line === 'string' ? line.split(' ') : line;
  const environment = { CONCLAVE_CENTER_URL: url, CONCLAVE_AUTHOR: 'Ann', CONCLAVE_ENV: env };
  const { code, stdout, stderr } = await runCommand(process.execPath, [program, 'config', ...words], {
    environment,
  });
  expect(code, `${words.join(' ')}\n${stderr}${stdout.toString()}`).toBe(expected);
  return expected === 5 ? stderr : stdout.toString();
}
