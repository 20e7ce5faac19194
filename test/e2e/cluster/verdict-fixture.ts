import { CenterClient } from '@conclave/center-api';
import { configClass, createClient } from '@conclave/client';
import { expect, onTestFinished } from 'vitest';
import { type MemberKind, MemberProcess } from '../../members/member-process.js';
import { CenterProcess } from '../center/center-process.js';
import { runCommand } from '../server/command.js';

export const author = { kind: 'person', name: 'Ann' } as const;
export const env = 'prod';
export const documents = [{ app: 'shop', namespace: 'billing' }] as const;
export const billing = { env, ...documents[0] } as const;
export const patience = { timeout: 90_000, interval: 250 } as const;

const Settings = configClass<{ readonly mode: string }>({
  name: 'Settings',
  namespace: 'billing',
  validate: ({ mode }) => ({ value: { mode: String(mode) } }),
});

export async function startStore(kind: MemberKind): Promise<MemberProcess> {
  const member = await MemberProcess.create(kind, { flags: ['--bcrypt-cost=4'] });
  onTestFinished(() => member.remove());
  await (kind === 'etcd' ? member.start() : member.startWithCenter());
  return member;
}

export async function startCenter({ address }: MemberProcess, program?: string): Promise<CenterProcess> {
  const center = await CenterProcess.start(address, [], program);
  onTestFinished(() => center.end('SIGKILL'));
  return center;
}

export function clientOf({ url }: { readonly url: string }): CenterClient {
  return new CenterClient({ url, author });
}

export async function releaseFirst(center: CenterClient): Promise<void> {
  await center.createEnv({ name: env });
  await center.createApp({ name: 'shop' });
  await center.createNamespace('shop', { name: 'billing' });
  await center.editDraft(billing, { set: { mode: 'good' } });
  await center.release({ env, documents });
}

/** Starts an instance whose change handler fails for every mode but `good`, once `delay` has resolved. */
export async function startInstance({ address }: MemberProcess, delay?: Promise<void>): Promise<void> {
  const config = { app: 'shop', env, instanceId: 'pod', cache: false, environment: {} } as const;
  const client = createClient({ endpoints: [address], config, onWarning: () => undefined });
  onTestFinished(() => client.close());
  const handle = async (mode: string): Promise<void> => {
    await delay;
    if (mode !== 'good') throw new RangeError('unusable mode');
  };
  const ref = await client.config.ref(Settings);
  client.config.onChange(ref, ({ current }) => handle(current.mode), { name: 'resize', timeout: '10m' });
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

/** Runs `conclave config`, checks its exit code, and returns its standard output. */
export async function expectExit(
  expected: number,
  program: string,
  { url }: { readonly url: string },
  line: string,
): Promise<string> {
  const environment = { CONCLAVE_CENTER_URL: url, CONCLAVE_AUTHOR: author.name, CONCLAVE_ENV: env };
  const { code, stdout, stderr } = await runCommand(
    process.execPath,
    [program, 'config', ...line.split(' ')],
    { environment },
  );
  expect(code, `${line}\n${stderr}${stdout.toString()}`).toBe(expected);
  return stdout.toString();
}
