import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { createDataFolder } from '../../members/data-folder.js';
import { MemberCluster } from '../../members/member-cluster.js';
import { MemberProcess } from '../../members/member-process.js';
import { restoreMember } from '../../members/restore-member.js';
import { Operator } from '../cli/operator.js';
import { TestAuthority } from '../grpc-interop/certificates.js';

// One story, with peer certificates and authentication: c fails, while a and b keep running.
let folder: string;
let backup: string;
let cluster: MemberCluster;
let a: MemberProcess;
let b: MemberProcess;
let c: MemberProcess;
/** Has the addresses of c, and flags that name no other member. */
let alone: MemberProcess;

function cliAt(...members: MemberProcess[]): Operator {
  return new Operator(members.map(({ url }) => url).join(), { CONCLAVE_USER: 'root:pw' });
}

/** LMDB's lock file has no data, and changes whenever the store is opened. */
function digestsOf({ dataDirectory }: MemberProcess): string[] {
  return readdirSync(dataDirectory, { recursive: true, encoding: 'utf8' })
    .map((name) => join(dataDirectory, name))
    .filter((path) => statSync(path).isFile() && !path.endsWith('-lock'))
    .map((path) => `${path} ${createHash('sha256').update(readFileSync(path)).digest('hex')}`);
}

async function expectRejected(member: MemberProcess, rebuild: string): Promise<void> {
  const before = digestsOf(member);
  await expect(member.start()).rejects.toThrow(
    new RegExp(`ended with 1 [^]*the ${rebuild} would split cluster .*conclave member remove`),
  );
  expect(digestsOf(member)).toEqual(before);
}

beforeAll(async () => {
  folder = createDataFolder('rebuilt-member-');
  backup = join(folder, 'backup.db');
  const authority = new TestAuthority(folder);
  authority.issue('member');
  const flags = [
    `--peer-cert-file=${join(folder, 'member.pem')}`,
    `--peer-key-file=${join(folder, 'member.key')}`,
    `--peer-trusted-ca-file=${authority.certificatePath}`,
    '--peer-client-cert-auth',
    '--center=off',
    '--bcrypt-cost=4',
    '--restore-grace=0s',
  ];
  cluster = await MemberCluster.create('conclave', 3, { flags, peerScheme: 'https' });
  [a, b, c] = cluster.members as [MemberProcess, MemberProcess, MemberProcess];
  const { name, clientPort, peerPort, peerUrl } = c;
  const place = { name, clientPort, peerPort, initialCluster: `${name}=${peerUrl}`, state: 'new' as const };
  alone = await MemberProcess.create('conclave', { flags, peerScheme: 'https', place });
  await cluster.start();
  // The first user is rejected until all members are connected.
  await vi.waitFor(() => new Operator(a.url).run('user add root:pw'));
  for (const line of ['user grant-role root root', 'auth enable']) await new Operator(a.url).run(line);
  await cliAt(a).run(`snapshot save ${backup}`);
  await cliAt(a).run('endpoint health --cluster');
  await c.stop();
});

afterAll(async () => {
  await Promise.all([cluster.remove(), alone.remove()]);
  rmSync(folder, { recursive: true });
});

it('rejects the start of a recovery next to a quorum, and changes no data', async () => {
  c.environment = { CONCLAVE_RECOVER_MEMBER: c.name };
  await expectRejected(c, 'recovery');
});

it('rejects the start of a restored member, whose former peers only the snapshot names', async () => {
  await restoreMember(alone, backup);
  await expectRejected(alone, 'restore');
});

it('starts while the old cluster hangs, and the cluster checks then report the split', async () => {
  process.kill(b.pid, 'SIGSTOP');
  await alone.start().finally(() => process.kill(b.pid, 'SIGCONT'));
  expect(alone.output).toContain('the restore continues without a response from some peers');
  await vi.waitFor(() => cliAt(a, b).run('endpoint health'), { timeout: 30_000 });
  const checks = ['status --cluster', 'endpoint health --cluster'];
  for (const line of checks) await expect(cliAt(a, c).run(line)).rejects.toThrow('"A cluster is split"');
  for (const member of [a, c]) await cliAt(member).run('auth disable');
  for (const line of checks)
    await expect(cliAt(a).run(line)).rejects.toThrow(`exit 1: ${c.url}: responds as member`);
});

it('starts a recovery while an old member without a quorum keeps calling', async () => {
  await Promise.all([alone.stop('SIGKILL'), b.stop('SIGKILL')]);
  await c.start();
  await cliAt(c).run('endpoint health --cluster');
});
