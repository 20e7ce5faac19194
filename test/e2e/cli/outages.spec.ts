import { join } from 'node:path';
import { createClient } from '@conclave/client';
import { expect, it, onTestFinished } from 'vitest';
import { startFixture } from '../../behavior/behavior-fixture.js';
import { hasProgram, MemberProcess } from '../../members/member-process.js';
import { restoreMember } from '../../members/restore-member.js';
import { Operator } from './operator.js';

async function createMember(...flags: string[]): Promise<MemberProcess> {
  const member = await MemberProcess.create('conclave', { flags });
  onTestFinished(() => member.remove());
  return member;
}

/** Waits until reads with and without a password report the cause, and nothing about TLS or gRPC. */
async function expectCause(member: MemberProcess, cause: RegExp): Promise<void> {
  const cli = new Operator(member.address);
  const lines = ['status --user=root:pw', 'get k --user=root:pw', 'endpoint health --user=root:pw', 'get k'];
  await Promise.all(
    lines.map(async (line) => {
      let failure = '';
      const run = async (): Promise<string> =>
        (failure = await cli.text(`${line} --command-timeout=500ms`).catch(String));
      await expect.poll(run, { timeout: 30_000 }).toMatch(cause);
      expect(failure).not.toMatch(/TLS|etcdserverpb/);
    }),
  );
}

it('fails at once until the first administrator exists', async () => {
  const { member } = await startFixture({ flags: ['--require-auth'], isLazy: true });
  const cli = new Operator(member.address);
  for (const line of ['auth status', 'user add root:pw', 'auth enable', 'watch k', 'status --user=root:pw'])
    await expect(cli.run(`${line} --command-timeout=10m`), line).rejects.toThrow(
      /^exit 1: (\S+ )?conclave: this member requires authentication .* its data directory, .*--require-auth=false\n$/,
    );
});

it('names a lost quorum and a pending restore', async () => {
  const member = await createMember('--bcrypt-cost=4');
  const restored = await createMember('--restore-grace=10m');
  await member.start();
  const cli = new Operator(member.address);
  const file = join(member.directory, 'backup.db');
  const root = ['user add root:pw', 'user grant-role root root', 'auth enable'];
  for (const line of root) await cli.run(line);
  await cli.run(`snapshot save ${file} --user=root:pw`);
  // A second voter that never starts costs the quorum.
  const client = createClient({ endpoints: [member.address], auth: { username: 'root', password: 'pw' } });
  onTestFinished(() => client.close());
  await client.cluster.call('memberAdd', { peerURLs: [(await createMember()).peerUrl], isLearner: false });
  await restoreMember(restored, file);
  void restored.start().catch(() => undefined);
  await expectCause(member, /is reachable, but has no quorum; start a majority/);
  await expectCause(restored, /the cluster is restoring; .*--restore-grace/);
  await expect.poll(() => member.output).toMatch(/was added but never started.*--recover-member=/);
});

it.skipIf(!hasProgram('etcd'))('adds a second voter to etcd, and warns that writes stop', async () => {
  const etcd = await MemberProcess.create('etcd');
  onTestFinished(() => etcd.remove());
  await etcd.start();
  const { peerUrl } = await createMember();
  const added = await new Operator(etcd.address).run(`member add absent --peer-urls=${peerUrl}`);
  expect(added.stderr).toMatch(
    /^warning: a new voter raises the quorum to 2 with only 1 started.*--learner.*\n$/,
  );
  await etcd.stop('SIGKILL');
});
