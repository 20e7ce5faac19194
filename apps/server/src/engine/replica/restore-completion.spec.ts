import { Buffer } from 'node:buffer';
import { etcdserverpb } from '@conclave/protocol';
import { describe, expect, it } from 'vitest';
import { type EngineOptions } from '../engine-options.js';
import { raisedRevision } from './restore-completion.js';
import { TestCluster } from './testing/test-cluster.js';
import { type TestMember, type TestStream } from './testing/test-member.js';

const { LeaseGrantRequest, LeaseGrantResponse, LeaseKeepAliveRequest, LeaseKeepAliveResponse } = etcdserverpb;
const graceMs = 15_000;

async function grant(cluster: TestCluster, ID: bigint, TTL: bigint): Promise<void> {
  const call = cluster.leader.call('Lease/LeaseGrant', LeaseGrantRequest, { ID, TTL }, LeaseGrantResponse);
  expect((await cluster.answered(call)).error).toBeUndefined();
}

async function renew(cluster: TestCluster, member: TestMember, ID: bigint): Promise<bigint> {
  const stream = member.open('Lease/LeaseKeepAlive', LeaseKeepAliveResponse);
  stream.requests.message(LeaseKeepAliveRequest.encode({ ID }).finish());
  await cluster.until(() => stream.answers.length > 0);
  return stream.answers[0].TTL;
}

function watch(member: TestMember, key: string, from: bigint): TestStream<etcdserverpb.WatchResponse> {
  const stream = member.open('Watch/Watch', etcdserverpb.WatchResponse);
  const value = { key: Buffer.from(key), start_revision: from };
  const request = etcdserverpb.WatchRequest.fromPartial({
    request_union: { $case: 'create_request', value },
  });
  stream.requests.message(etcdserverpb.WatchRequest.encode(request).finish());
  return stream;
}

async function revisionAt(cluster: TestCluster, member: TestMember): Promise<number> {
  const call = cluster.get(member, 'a', true);
  await cluster.until(() => call.isDone, 60_000);
  return Number(call.answer!.header!.revision);
}

/** A cluster at revision 3 with the keys `a` and `lock`, and lease 7 on the latter. Its members are stopped. */
async function restoredCluster(bump?: number, options: Partial<EngineOptions> = {}): Promise<TestCluster> {
  const cluster = await TestCluster.found(3, { restore: { graceMs }, ...options });
  await grant(cluster, 7n, 30n);
  await cluster.answered(cluster.put(cluster.leader, 'a'));
  await cluster.answered(cluster.put(cluster.leader, 'lock', 'v', 7n));
  await cluster.run(500);
  const members = [...cluster.members.values()];
  let marked = 0;
  for (const member of members) void member.markRestored({ bump }).then(() => marked++);
  await cluster.until(() => marked === members.length);
  for (const member of members) member.kill();
  return cluster;
}

async function start(cluster: TestCluster, ids = [1n, 2n, 3n]): Promise<void> {
  for (const id of ids) await cluster.restart(cluster.member(id));
}

describe('a restored cluster', () => {
  it('serves nothing during the grace period, and then has the same raised revision everywhere', async () => {
    const cluster = await restoredCluster();
    await start(cluster);
    await cluster.untilLeader();
    const [follower] = cluster.followers;
    const calls = [cluster.get(follower, 'a', true), cluster.get(cluster.leader, 'a')];
    const watched = watch(follower, 'a', 40n);
    let isReady = false;
    void follower.engine!.ready.then(() => (isReady = true));
    await cluster.run(graceMs - 200);
    expect([isReady, watched.answers, ...calls.map(({ isDone }) => isDone)]).toEqual([
      false,
      [],
      false,
      false,
    ]);
    const earliest = cluster.clock.wall() * 1000;
    await cluster.until(() => isReady && calls.every(({ isDone }) => isDone), 1_000);
    const revisions = new Set<number>();
    for (const member of cluster.members.values()) revisions.add(await revisionAt(cluster, member));
    const [revision] = revisions;
    expect(revisions.size).toBe(1);
    expect(revision).toBeGreaterThan(earliest);
    expect(revision).toBeLessThan(cluster.clock.wall() * 1000);
    expect(watched.answers.at(-1)).toMatchObject({ canceled: true, compact_revision: BigInt(revision) });
  });

  it('starts the grace period when it has a quorum, not when a member starts', async () => {
    const cluster = await restoredCluster();
    await start(cluster, [1n]);
    await cluster.run(graceMs);
    await start(cluster, [2n]);
    await cluster.run(graceMs - 200);
    expect(cluster.member(1n).engine!.state.isRestoring()).toBe(true);
  });

  it('raises the revision once across a failover, a late member and restarts', async () => {
    const cluster = await restoredCluster(1_000);
    await start(cluster);
    const first = await cluster.untilLeader();
    await cluster.run(graceMs / 2);
    first.kill();
    await cluster.run(3_000);
    expect(await revisionAt(cluster, await cluster.untilLeader())).toBe(1_003);
    await cluster.restart(first);
    expect(await revisionAt(cluster, first)).toBe(1_003);
    let isReady = false;
    void first.engine!.ready.then(() => (isReady = true));
    await cluster.until(() => isReady);
    for (const member of cluster.members.values()) member.kill();
    await start(cluster);
    await cluster.untilLeader();
    for (const member of cluster.members.values()) expect(await revisionAt(cluster, member)).toBe(1_003);
  });

  it('lets restored leases expire, also under a later leader, and renews new ones', async () => {
    const cluster = await restoredCluster(undefined, { restore: { graceMs: 0 } });
    await start(cluster);
    const first = await cluster.untilLeader();
    expect(await renew(cluster, first, 7n)).toBe(0n);
    first.kill();
    await cluster.run(3_000);
    await cluster.untilLeader();
    expect(await renew(cluster, cluster.followers[0], 7n)).toBe(0n);
    expect(await cluster.read(cluster.leader, 'lock')).toBe('v@1');
    await cluster.run(32_000);
    expect(await cluster.read(cluster.leader, 'lock')).toBeUndefined();
    await grant(cluster, 7n, 30n);
    expect(await renew(cluster, cluster.leader, 7n)).toBe(30n);
  });

  it('writes, watches and reads history at revisions near 1.8e15', async () => {
    const raised = 1_800_000_000_000_003n;
    const cluster = await restoredCluster(1.8e15, { restore: { graceMs: 0 } });
    await start(cluster);
    const leader = await cluster.untilLeader();
    const live = watch(leader, 'a', 0n);
    await cluster.until(() => live.answers.length > 0);
    for (const value of ['x', 'y']) await cluster.answered(cluster.put(leader, 'a', value));
    const late = watch(cluster.followers[0], 'a', raised + 1n);
    await cluster.run(500);
    for (const { answers } of [live, late]) {
      const revisions = answers.flatMap(({ events }) => events.map(({ kv }) => kv!.mod_revision));
      expect(revisions).toEqual([raised + 1n, raised + 2n]);
    }
    const { RangeRequest, RangeResponse } = etcdserverpb;
    const at = async (revision: bigint): Promise<unknown> => {
      const request = RangeRequest.fromPartial({ key: Buffer.from('a'), revision });
      const { answer, error } = await cluster.answered(
        leader.call('KV/Range', RangeRequest, request, RangeResponse),
      );
      return error ?? answer!.kvs[0].value.toString();
    };
    expect([await at(3n), await at(raised), await at(raised + 1n)]).toEqual(['Compacted', 'v', 'x']);
  });

  it('stops instead of serving when the revision cannot be raised', async () => {
    const cluster = await restoredCluster(8e15, { restore: { graceMs: 0 } });
    await start(cluster);
    const failures = (): Error[] => [...cluster.members.values()].flatMap(({ failure }) => failure ?? []);
    await cluster.until(() => failures().length > 0);
    expect(failures()[0].message).toMatch(/cannot raise revision 3 .*--bump-revision/);
    expect(() => raisedRevision(2e15, undefined, 1.8e12)).toThrow(/Correct this machine's clock/);
  });
});

describe('a forced new cluster with a raised revision', () => {
  it.each([1, 3])('continues above the lost revisions of %i members', async (size) => {
    const cluster = await TestCluster.found(size, { restore: { graceMs: 2_000 } });
    const survivor = cluster.leader;
    await grant(cluster, 7n, 600n);
    await cluster.answered(cluster.put(survivor, 'a'));
    for (const member of cluster.members.values()) member.kill();
    // The second start replays the first one's entry while its own restore is pending.
    for (const expected of [1_002, 2_002]) {
      await cluster.restart(survivor, { forcesNewCluster: true, forcedBump: 1_000 });
      await cluster.run(1_500);
      expect(survivor.engine!.state.isRestoring()).toBe(true);
      expect(await revisionAt(cluster, survivor)).toBe(expected);
      expect(await renew(cluster, survivor, 7n)).toBe(0n);
      survivor.kill();
    }
    await cluster.restart(survivor);
    await cluster.run(500);
    expect(await revisionAt(cluster, survivor)).toBe(2_002);
  });
});
