import { Buffer } from 'node:buffer';
import { etcdserverpb as pb } from '@conclave/protocol';
import { describe, expect, it } from 'vitest';
import { TestCluster } from '../replica/testing/test-cluster.js';
import { type Call, type TestMember, type TestStream } from '../replica/testing/test-member.js';
import { type CheckedCopy } from './damage-control.js';
import { type Flip } from './testing/flip-bit.js';

const often = 2_000;
const onlyAtStart = 3_600_000;
const inValue: Flip = { table: 'log', key: 'paid', part: 'value' };
const inKey: Flip = { table: 'head', key: 'paid', part: 'key' };
const inMeta: Flip = { table: 'meta', key: 'clusterVersion', part: 'value' };
const namesRemedy = /has damaged data in memory .* restore a backup/;

const damageOf = ({ engine }: TestMember): string | undefined => engine!.state.damageText();
const isOut = ({ engine }: TestMember): boolean => engine!.state.outOfServiceCause() === 'damaged';
const isReplaced = ({ engine }: TestMember): boolean =>
  engine!.snapshotSource.backend.installed !== undefined;

async function clusterOf(size: number, scanIntervalMs: number): Promise<TestCluster> {
  const cluster = await TestCluster.found(size, { scanIntervalMs, retainedEntries: 10 });
  for (const key of ['paid', 'other']) await cluster.answered(cluster.put(cluster.leader, key));
  await cluster.run(500);
  return cluster;
}

async function allDamaged(size: number, flip: Flip): Promise<TestCluster> {
  const cluster = await clusterOf(size, often);
  for (const member of cluster.members.values()) await member.flipBit(flip);
  await cluster.run(2 * often);
  return cluster;
}

async function expectRepair(cluster: TestCluster, member: TestMember, value = 'v@1'): Promise<void> {
  await cluster.until(() => isReplaced(member) && !isOut(member));
  await cluster.run(500);
  expect(await cluster.read(member, 'paid')).toBe(value);
  expect(damageOf(member)).toBeUndefined();
}

async function leaveBehind(cluster: TestCluster, member: TestMember): Promise<void> {
  cluster.network.isolate(member.id);
  const { leader } = cluster;
  const puts = Array.from({ length: 1_500 }, (_, at) => cluster.put(leader, `filler${at}`));
  await cluster.until(() => puts.every(({ isDone }) => isDone));
  await cluster.run(3_000);
}

/** Changes one key, and then reads the damaged one. */
function readingWrite(member: TestMember): Call<pb.TxnResponse> {
  const fields = { value: Buffer.from('w'), prev_kv: true };
  return txn(member, operation('put', 'other', fields), operation('put', 'paid', fields));
}

function operation(kind: 'put' | 'range', key: string, fields: object = {}): object {
  return { request: { $case: `request_${kind}`, value: { key: Buffer.from(key), ...fields } } };
}

function txn(member: TestMember, ...success: object[]): Call<pb.TxnResponse> {
  return member.call('KV/Txn', pb.TxnRequest, pb.TxnRequest.fromPartial({ success }), pb.TxnResponse);
}

function watch(
  member: TestMember,
  key: string,
  fields: Partial<pb.WatchCreateRequest>,
): TestStream<pb.WatchResponse> {
  const stream = member.open('Watch/Watch', pb.WatchResponse);
  const value = pb.WatchCreateRequest.fromPartial({ key: Buffer.from(key), ...fields });
  stream.requests.message(
    pb.WatchRequest.encode({ request_union: { $case: 'create_request', value } }).finish(),
  );
  return stream;
}

function compact(member: TestMember, revision: bigint, physical = false): Call<pb.CompactionResponse> {
  return member.call('KV/Compact', pb.CompactionRequest, { revision, physical }, pb.CompactionResponse);
}

describe('the data check', () => {
  const hasPassed = ({ infos }: TestMember): boolean =>
    infos.some((line) => line.includes('passed the data'));

  it('passes only after a majority has confirmed the rows without a checksum', async () => {
    const cluster = await clusterOf(3, onlyAtStart);
    const [member] = cluster.followers;
    member.kill();
    member.infos.length = 0;
    cluster.network.isolate(member.id);
    await cluster.restart(member);
    await cluster.run(10_000);
    expect(hasPassed(member)).toBe(false);
    cluster.network.rejoin(member.id);
    await cluster.until(() => hasPassed(member));
  });

  it('passes on a lone member after its scan', async () => {
    expect(hasPassed((await clusterOf(1, onlyAtStart)).leader)).toBe(true);
  });
});

describe('one damaged member', () => {
  it.each([inValue, inKey, inMeta])('gives up leadership and is repaired: $table $part', async (flip) => {
    const cluster = await clusterOf(3, often);
    const { leader, followers } = cluster;
    await leader.flipBit(flip);
    await expectRepair(cluster, leader);
    expect(followers.filter(isReplaced)).toEqual([]);
  });

  it('gets one snapshot, although the installation takes several seconds', async () => {
    const cluster = await clusterOf(3, often);
    const [member] = cluster.followers;
    const { backend } = member.engine!.snapshotSource;
    const install = backend.install.bind(backend);
    backend.install = async (...args) => {
      await new Promise<void>((resolve) => cluster.clock.after(3_000, resolve));
      return install(...args);
    };
    await member.flipBit(inValue);
    await expectRepair(cluster, member);
    await cluster.run(5_000);
    expect(cluster.leader.infos.filter((line) => line.includes('sent the snapshot'))).toHaveLength(1);
  });

  it('is repaired after a read has met the damage', async () => {
    const cluster = await clusterOf(3, onlyAtStart);
    const [member] = cluster.followers;
    await member.flipBit(inValue);
    expect((await cluster.answered(cluster.get(member, 'paid'))).error).toMatch(namesRemedy);
    await expectRepair(cluster, member);
  });

  it('stops applying at the damaged row, and stores no part of that entry', async () => {
    const cluster = await clusterOf(3, onlyAtStart);
    const [member] = cluster.followers;
    const { transport } = cluster.leader;
    const send = transport!.sendSnapshot.bind(transport);
    transport!.sendSnapshot = () => Promise.reject(new Error('the network is down'));
    await member.flipBit(inValue);
    const { applied } = member.engine!.snapshotSource.backend;
    await cluster.answered(readingWrite(cluster.leader));
    await cluster.run(5_000);
    member.kill();
    await cluster.restart(member);
    await cluster.until(() => isOut(member));
    expect(member.engine!.snapshotSource.backend.applied).toEqual(applied);
    transport!.sendSnapshot = send;
    await expectRepair(cluster, member, 'w@2');
    expect(await cluster.read(member, 'other')).toBe('w@2');
  });

  it('is repaired although a membership change follows the entry that it cannot apply', async () => {
    const cluster = await clusterOf(3, onlyAtStart);
    const { leader, followers } = cluster;
    await cluster.run(6_000);
    const send = leader.transport!.sendSnapshot.bind(leader.transport);
    leader.transport!.sendSnapshot = () => Promise.reject(new Error('the network is down'));
    await followers[0].flipBit(inValue);
    await cluster.answered(readingWrite(leader));
    const learner = { peerURLs: ['http://peer-4:2380'], isLearner: true };
    const added = leader.call('Cluster/MemberAdd', pb.MemberAddRequest, learner, pb.MemberAddResponse);
    expect((await cluster.answered(added)).error).toBeUndefined();
    await cluster.run(3_000);
    leader.transport!.sendSnapshot = send;
    await cluster.run(5_000);
    expect(followers[0].failure).toBeUndefined();
    await expectRepair(cluster, followers[0], 'w@2');
    const [own, leaders] = [followers[0], leader].map(({ engine }) => engine!.snapshotSource.replica.status);
    expect(own.confState).toEqual(leaders.confState);
  });

  it('serves and campaigns again when it loses its source', async () => {
    const cluster = await clusterOf(3, often);
    const { leader, followers } = cluster;
    leader.transport!.sendSnapshot = () => Promise.reject(new Error('the network is down'));
    for (const member of followers) await member.flipBit(inValue);
    await cluster.until(() => followers.every(isOut));
    leader.kill();
    await cluster.run(10_000);
    for (const member of followers) expect(await cluster.read(member, 'other')).toBe('v@1');
  });

  it('keeps serving while no other member reports a passed scan', async () => {
    const cluster = await clusterOf(3, often);
    const [member, other] = cluster.followers;
    for (const { transport } of [other, cluster.leader]) transport!.condition = undefined;
    await member.flipBit(inKey);
    await cluster.run(6_000);
    expect(await cluster.read(member, 'other')).toBe('v@1');
    expect((await cluster.answered(cluster.get(member, 'paid'))).error).toMatch(namesRemedy);
  });

  it.each([inValue, inKey, inMeta])('sends no snapshot with unnoticed damage: $table $part', async (flip) => {
    const cluster = await clusterOf(3, onlyAtStart);
    const { leader, followers } = cluster;
    await leaveBehind(cluster, followers[0]);
    await leader.flipBit(flip);
    let sent = 0;
    leader.transport!.sendSnapshot = () => Promise.reject(new Error(`snapshot ${++sent}`));
    cluster.network.rejoin(followers[0].id);
    await cluster.until(() => damageOf(leader) !== undefined);
    await cluster.run(5_000);
    expect(sent).toBe(0);
    // Two members cannot decide which of them has the right row, so an operator stops one.
    if (flip === inMeta) leader.kill();
    await expectRepair(cluster, followers[0]);
  });

  it('cannot pass its damage on, even if it does not check its snapshots', async () => {
    const cluster = await clusterOf(3, onlyAtStart);
    const { leader, followers } = cluster;
    await leaveBehind(cluster, followers[0]);
    leader.engine!.snapshotSource.damage.stop();
    await leader.flipBit(inKey);
    cluster.network.rejoin(followers[0].id);
    await cluster.run(5_000);
    expect(isReplaced(followers[0])).toBe(false);
    leader.kill();
    await expectRepair(cluster, followers[0]);
  });
});

describe('damage without a sound source', () => {
  it.each([inValue, inKey])(
    'fails only the requests that meet it, also after an election: $table',
    async (flip) => {
      const cluster = await allDamaged(3, flip);
      const { leader, followers } = cluster;
      leader.kill();
      await cluster.run(4_000);
      for (const member of followers) {
        expect((await cluster.answered(cluster.get(member, 'paid'))).error).toMatch(namesRemedy);
        expect((await cluster.answered(readingWrite(member))).error).toMatch(namesRemedy);
        expect(await cluster.read(member, 'other')).toBe('v@1');
        expect(isReplaced(member)).toBe(false);
      }
    },
  );

  it('rejects a transaction that would keep the damaged value', async () => {
    const cluster = await allDamaged(3, inValue);
    const { leader } = cluster;
    const { error } = await cluster.answered(txn(leader, operation('put', 'paid', { ignore_value: true })));
    expect(error).toMatch(namesRemedy);
    expect(await cluster.read(leader, 'other')).toBe('v@1');
  });

  it('rejects a writing transaction that reads the damaged history', async () => {
    const cluster = await allDamaged(3, inValue);
    const { leader } = cluster;
    await cluster.answered(cluster.put(leader, 'paid'));
    await cluster.run(2 * often);
    const writeAndRead = (revision: bigint): Promise<Call<pb.TxnResponse>> =>
      cluster.answered(txn(leader, operation('put', 'new'), operation('range', 'paid', { revision })));
    expect((await writeAndRead(3n)).error).toMatch(namesRemedy);
    expect((await writeAndRead(0n)).error).toBeUndefined();
  });

  it.each([1, 3])('keeps a lease whose key is damaged, and serves on %i members', async (size) => {
    const cluster = await clusterOf(size, often);
    const { leader } = cluster;
    for (const [key, ID] of Object.entries({ paid: 1n, expiring: 2n })) {
      const grant = { ID, TTL: 8n };
      await cluster.answered(
        leader.call('Lease/LeaseGrant', pb.LeaseGrantRequest, grant, pb.LeaseGrantResponse),
      );
      await cluster.answered(cluster.put(leader, key, 'v', ID));
    }
    for (const member of cluster.members.values()) await member.flipBit({ ...inKey, part: 'value' });
    await cluster.run(12_000);
    expect(await cluster.read(leader, 'expiring')).toBeUndefined();
    const revoke = leader.call(
      'Lease/LeaseRevoke',
      pb.LeaseRevokeRequest,
      { ID: 1n },
      pb.LeaseRevokeResponse,
    );
    expect((await cluster.answered(revoke)).error).toMatch(namesRemedy);
    expect(await cluster.read(leader, 'other')).toBe('v@1');
  });

  it('does not keep a member with the same damage from catching up', async () => {
    const cluster = await allDamaged(3, inValue);
    const [member] = cluster.followers;
    await leaveBehind(cluster, member);
    cluster.network.rejoin(member.id);
    await cluster.until(() => isReplaced(member));
    await cluster.run(5_000);
    expect(await cluster.read(member, 'filler7')).toBe('v@1');
  });

  it('cancels only the watches that need the row', async () => {
    const cluster = await allDamaged(1, inValue);
    const { leader } = cluster;
    const failing = [watch(leader, 'paid', { start_revision: 2n }), watch(leader, 'paid', { prev_kv: true })];
    const working = [watch(leader, 'other', { start_revision: 3n }), watch(leader, 'paid', {})];
    await cluster.answered(cluster.put(leader, 'paid'));
    await cluster.run(4_000);
    for (const { answers } of failing) expect(answers[1].cancel_reason).toMatch(namesRemedy);
    for (const { answers } of working) expect(answers.map(({ events }) => events.length)).toEqual([0, 1]);
  });

  it('stops a compaction, but not the member', async () => {
    const cluster = await allDamaged(1, inValue);
    expect((await cluster.answered(compact(cluster.leader, 3n, true))).error).toMatch(namesRemedy);
    const defragment = cluster.leader.call(
      'Maintenance/Defragment',
      pb.DefragmentRequest,
      {},
      pb.DefragmentResponse,
    );
    expect((await cluster.answered(defragment)).error).toMatch(namesRemedy);
    expect(await cluster.read(cluster.leader, 'other')).toBe('v@1');
  });

  it('marks backups while a recent value stops the compaction, and ends with the remedy in its error', async () => {
    const cluster = await allDamaged(3, inValue);
    const { leader, members } = cluster;
    const damageInBackup = async (): Promise<string | undefined> => {
      let copy: CheckedCopy | undefined;
      const { disk, damage, spoolDirectory } = leader.engine!.snapshotSource;
      void disk
        .makeDirectory(spoolDirectory)
        .then(() => damage.copyTo(`${spoolDirectory}/backup-${cluster.clock.now()}`))
        .then((each) => (copy = each));
      await cluster.until(() => copy !== undefined);
      return copy!.damage;
    };
    const { error } = await cluster.answered(compact(leader, 3n, true));
    expect(error).toContain('overwrite or delete the keys that its log lists, and compact');
    expect(await damageInBackup()).toMatch(namesRemedy);
    await cluster.answered(cluster.put(leader, 'paid', 'w'));
    expect((await cluster.answered(compact(leader, 4n, true))).error).toBeUndefined();
    await cluster.until(() => [...members.values()].every((member) => damageOf(member) === undefined));
    expect(await damageInBackup()).toBeUndefined();
    for (const member of members.values()) expect(await cluster.read(member, 'paid')).toBe('w@2');
  });

  it('ends when a value from before the last compaction is overwritten and compacted', async () => {
    const cluster = await clusterOf(1, often);
    const { leader } = cluster;
    await cluster.answered(compact(leader, 3n));
    await cluster.run(100);
    await leader.flipBit(inValue);
    await cluster.until(() => damageOf(leader) !== undefined);
    await cluster.answered(cluster.put(leader, 'paid'));
    await cluster.answered(compact(leader, 4n));
    await cluster.until(() => damageOf(leader) === undefined);
  });
});
