import { Buffer } from 'node:buffer';
import { describe, expect, it } from 'vitest';
import { Quarantine, QuarantineError } from './engine-quarantine.js';
import { readSmallFile, replaceSmallFile } from './platform/small-file.js';
import { LostEntriesError } from './raft/history-errors.js';
import { TestCluster } from './replica/testing/test-cluster.js';
import { type TestMember } from './replica/testing/test-member.js';
import { emptyConfState } from './wal/state.js';
import { walFixture } from './wal/wal-fixture.js';

const options = { quarantineFile: '/data/quarantine' };

/** Writes a key, and returns the members to their disks from before that. */
async function rollBack(cluster: TestCluster, members: readonly TestMember[]): Promise<void> {
  const restores = members.map((member) => member.snapshotDisk());
  for (let count = 0; count < 5; count++) await cluster.answered(cluster.put(cluster.leader, 'later'));
  await cluster.run(300);
  for (const member of members) member.kill();
  for (const restore of restores) restore();
  for (const member of members) await cluster.restart(member);
}

async function exitOf(cluster: TestCluster, member: TestMember): Promise<string> {
  await cluster.until(() => member.failure !== undefined);
  expect(member.failure).toBeInstanceOf(QuarantineError);
  member.kill();
  return member.failure!.message;
}

async function expectNoStart(cluster: TestCluster, member: TestMember, message: string): Promise<void> {
  const rejected = expect(member.start([])).rejects.toThrow(message);
  await cluster.run(100);
  await rejected;
}

describe('a member whose disk returned to a snapshot', () => {
  it('exits with the steps to replace it, and starts again only for a recovery', async () => {
    const cluster = await TestCluster.found(3, options);
    const { leader } = cluster;
    const [old, other] = cluster.followers;
    await rollBack(cluster, [old]);
    const message = await exitOf(cluster, old);
    expect(message).toMatch(/older than what it has acknowledged.*conclave member remove .*member add/);
    expect(await cluster.read(other, 'later')).toBe('v@5');

    // No leader is left to prove the loss again.
    for (const member of [leader, other]) member.kill();
    await expectNoStart(cluster, old, message);
    for (const forcesNewCluster of [true, false]) {
      await cluster.restart(old, { forcesNewCluster });
      expect((await cluster.answered(cluster.put(old, 'alone'))).error).toBeUndefined();
      old.kill();
    }
  });

  it('names the recovery of the other voter if there are two', async () => {
    const cluster = await TestCluster.found(2, options);
    const [old] = cluster.followers;
    await rollBack(cluster, [old]);
    expect(await exitOf(cluster, old)).toMatch(/other of the two voters .* --recover-member/);
  });

  it('warns against a restart if it cannot record the loss', async () => {
    const cluster = await TestCluster.found(3, options);
    const [old] = cluster.followers;
    await rollBack(cluster, [old]);
    old.disk!.faultOf = ({ path }) =>
      path.includes('quarantine') ? { kind: 'error', code: 'EIO' } : undefined;
    expect(await exitOf(cluster, old)).toContain('Do not restart this member');
  });
});

it('keeps the only good copy when the disks of a majority returned to snapshots', async () => {
  const cluster = await TestCluster.found(3, options);
  const { leader } = cluster;
  const [good, other] = cluster.followers;
  await rollBack(cluster, [leader, other]);
  good.kill();
  await cluster.untilLeader();
  for (let count = 0; count < 10; count++) await cluster.answered(cluster.put(other, 'second history'));
  await cluster.restart(good);
  const message = await exitOf(cluster, good);
  expect(message).toMatch(/conflicts with .* Keep this data directory: it may have the only copy/);
  await expectNoStart(cluster, good, message);
  for (const member of [leader, other]) member.kill();
  await cluster.restart(good, { forcesNewCluster: true });
  expect(await cluster.read(good, 'later')).toBe('v@5');
});

it('stores the diagnosis as one line of UTF-8, and accepts any content as a record', async () => {
  const { disk } = walFixture();
  const path = options.quarantineFile;
  const quarantine = new Quarantine({ ...options, name: 'é', memberId: 2n, peerUrls: ['http://b'] }, disk);
  await quarantine.begin(new LostEntriesError(31), emptyConfState);
  expect(Buffer.from((await readSmallFile(disk, path))!).toString('latin1')).toMatch(
    /^the data of member 2 is older .* entry 31 .* member add \xc3\xa9 .*\.\n$/,
  );
  for (const content of ['the text of another release\n', '']) {
    await replaceSmallFile(disk, path, Buffer.from(content));
    await expect(quarantine.check()).rejects.toThrow(`${content.trim()} This is recorded in ${path}`);
  }
});
