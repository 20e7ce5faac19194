import { Buffer } from 'node:buffer';
import { etcdserverpb, type ProtocolError, v3lockpb } from '@conclave/protocol';
import { describe, expect, it } from 'vitest';
import { type StreamMethod, type UnaryMethod } from '../requests/method.js';
import { type ServiceCause } from './service-cause.js';
import { TestCluster } from './testing/test-cluster.js';
import { type TestMember } from './testing/test-member.js';
import { delivered, lost } from './testing/test-network.js';

function causeOf({ engine }: TestMember): ServiceCause | undefined {
  return engine?.state.outOfServiceCause();
}

/** Writes for this long, and returns the members that were out of service at any time. */
async function departuresWithin(cluster: TestCluster, via: TestMember, ms: number): Promise<bigint[]> {
  const departed = new Set<bigint>();
  for (let passed = 0; passed < ms; passed += 200) {
    cluster.put(via, 'traffic');
    await cluster.run(200);
    for (const member of cluster.members.values()) if (causeOf(member) !== undefined) departed.add(member.id);
  }
  return [...departed];
}

/** Returns the function that ends the stall. */
async function stallUntilOut(cluster: TestCluster, member: TestMember): Promise<() => void> {
  const resume = member.stallDisk();
  cluster.put(cluster.leader, 'k');
  await cluster.until(() => causeOf(member) === 'stalled', 4_000);
  return resume;
}

function blockFlush({ engine }: TestMember): void {
  const { backend } = engine!.snapshotSource;
  const [stats, flushed] = [{ ...backend.stats, mustPushBack: true }, backend.flushed];
  Object.defineProperties(backend, { stats: { value: stats }, flushed: { value: flushed } });
}

/** The members find no space for their next log segment, and still have some in the current one. */
async function fill(cluster: TestCluster, members: readonly TestMember[]): Promise<void> {
  for (const member of members) member.leaveRoom(0);
  for (let n = 0; n < 18; n++) await cluster.answered(cluster.put(cluster.leader, 'k', 'v'.repeat(4_000)));
}

describe('a member with a stalled disk', () => {
  it('ends streams and new requests with "no leader", and proposed writes with "timed out"', async () => {
    const cluster = await TestCluster.found(3);
    const [member] = cluster.followers;
    const watch = member.open('Watch/Watch', etcdserverpb.WatchResponse);
    const renewals = member.open('Lease/LeaseKeepAlive', etcdserverpb.LeaseKeepAliveResponse);
    const request = { name: Buffer.from('lock'), lease: 0n };
    const lock = () =>
      member.call('/v3lockpb.Lock/Lock', v3lockpb.LockRequest, request, v3lockpb.LockResponse);
    await cluster.answered(lock());
    const waiter = lock();
    await cluster.run(100);
    const proposed = [cluster.put(member, 'proposed'), lock()];
    await stallUntilOut(cluster, member);
    await cluster.run(10);
    expect([watch.ended, renewals.ended, waiter.error]).toEqual(['NoLeader', 'NoLeader', 'NoLeader']);
    expect(proposed.map(({ error }) => error)).toEqual(['Timeout', 'Timeout']);
    expect([cluster.put(member, 'new').error, cluster.get(member, 'k', true).error]).toEqual([
      'NoLeader',
      'NoLeader',
    ]);
    expect(await cluster.read(cluster.leader, 'proposed')).toBe('v@1');
    expect(await cluster.read(cluster.leader, 'new')).toBeUndefined();
  });

  it('reports the cause and no leader in its status, and still lists the members', async () => {
    const cluster = await TestCluster.found(3);
    const [member] = cluster.followers;
    await stallUntilOut(cluster, member);
    const { StatusRequest, StatusResponse, MemberListRequest, MemberListResponse } = etcdserverpb;
    expect(member.call('Maintenance/Status', StatusRequest, {}, StatusResponse).answer).toMatchObject({
      leader: 0n,
      errors: [expect.stringContaining(`member m${member.id} is out of service (stalled)`)],
    });
    const [local, linearizable] = [false, true].map((each) =>
      member.call('Cluster/MemberList', MemberListRequest, { linearizable: each }, MemberListResponse),
    );
    expect([local.answer?.members.length, linearizable.error]).toEqual([3, 'NoLeader']);
  });

  it.each([
    [true, undefined],
    [false, 'NoLeader'],
  ])('lets its own center read locally (serializable: %s)', async (serializable, expected) => {
    const cluster = await TestCluster.found(3);
    const [member] = cluster.followers;
    await stallUntilOut(cluster, member);
    const { RangeRequest } = etcdserverpb;
    const request = RangeRequest.encode(
      RangeRequest.fromPartial({ key: Buffer.from('k'), serializable }),
    ).finish();
    const range = member.engine!.methods.get('/etcdserverpb.KV/Range') as UnaryMethod;
    const outcomes: (string | undefined)[] = [];
    range.call(
      request,
      { token: undefined, isOwn: true, requireLeader: false, onCancel: undefined },
      (error) => outcomes.push(error?.reason),
    );
    expect(outcomes).toEqual([expected]);
  });

  it('keeps its own center from renewing a lease and from campaigning, so that another takes its jobs', async () => {
    const cluster = await TestCluster.found(3);
    const { leader, followers } = cluster;
    const { LeaseGrantRequest, LeaseGrantResponse, PutRequest, TxnRequest } = etcdserverpb;
    const grant = { ID: 1n, TTL: 10n };
    await cluster.answered(leader.call('Lease/LeaseGrant', LeaseGrantRequest, grant, LeaseGrantResponse));
    await cluster.answered(cluster.put(leader, 'elected', 'v', grant.ID));
    await stallUntilOut(cluster, followers[0]);
    const method = (name: string): unknown => followers[0].engine!.methods.get(`/etcdserverpb.${name}`);
    const center = { token: undefined, isOwn: true, requireLeader: false, onCancel: undefined };
    const outcomes: (string | undefined)[] = [];
    const end = (error: ProtocolError | undefined): void => void outcomes.push(error?.reason);
    const value = PutRequest.fromPartial({ key: Buffer.from('candidate'), lease: grant.ID });
    const campaign = TxnRequest.fromPartial({ success: [{ request: { $case: 'request_put', value } }] });
    const session = LeaseGrantRequest.encode({ ID: 2n, TTL: 10n }).finish();
    (method('Lease/LeaseGrant') as UnaryMethod).call(session, center, end);
    (method('KV/Txn') as UnaryMethod).call(TxnRequest.encode(campaign).finish(), center, end);
    (method('Lease/LeaseKeepAlive') as StreamMethod).open(center, {
      send: () => true,
      end,
      onDrain: undefined,
    });
    await cluster.run(100);
    expect(outcomes).toEqual(['NoLeader', 'NoLeader', 'NoLeader']);
    expect(await cluster.read(leader, 'candidate')).toBeUndefined();
    await cluster.run(10_000);
    expect(await cluster.read(leader, 'elected')).toBeUndefined();
  });

  it('returns by itself, and later after each relapse', async () => {
    const cluster = await TestCluster.found(3);
    const member = cluster.leader;
    for (const probationSeconds of [3, 6, 12]) {
      (await stallUntilOut(cluster, member))();
      const resumedAt = cluster.clock.now();
      await cluster.until(() => causeOf(member) === undefined);
      expect(Math.round((cluster.clock.now() - resumedAt) / 1_000)).toBe(probationSeconds);
    }
    expect(await cluster.read(member, 'k')).toBe('v@3');
  });

  it.each(['kill', 'stallDisk'] as const)('returns when a second member fails: %s', async (failure) => {
    const cluster = await TestCluster.found(3);
    const { leader } = cluster;
    const [member, second] = cluster.followers;
    await stallUntilOut(cluster, member);
    second[failure]();
    expect(await departuresWithin(cluster, leader, 8_000)).toEqual([member.id]);
    expect(await departuresWithin(cluster, leader, 10_000)).toEqual([]);
  });

  it('stays out during an election among the others', async () => {
    const cluster = await TestCluster.found(5);
    const [member] = cluster.followers;
    await stallUntilOut(cluster, member);
    cluster.leader.kill();
    for (let tick = 0; tick < 100; tick++) {
      await cluster.run(100);
      expect(causeOf(member)).toBe('stalled');
    }
  });
});

describe('no member leaves', () => {
  it.each([
    [1, 1],
    [1, 2],
    [2, 3],
    [3, 3],
  ])('while %i of %i disks stall, or when they resume one by one', async (stalled, size) => {
    const cluster = await TestCluster.found(size);
    const { leader, followers } = cluster;
    const resumptions = [...followers, leader].slice(0, stalled).map((member) => member.stallDisk());
    expect(await departuresWithin(cluster, leader, 10_000)).toEqual([]);
    for (const resume of resumptions) {
      resume();
      expect(await departuresWithin(cluster, leader, 4_000)).toEqual([]);
    }
  });

  it('when all flushes block writes, one shortly after another', async () => {
    const cluster = await TestCluster.found(3);
    const { leader, followers } = cluster;
    for (const member of [...followers, leader]) {
      blockFlush(member);
      await cluster.run(500);
    }
    expect(await departuresWithin(cluster, leader, 40_000)).toEqual([]);
  });

  it.each([[[250, 250, 250]], [[400, 400, 1_800]], [[2_000, 2_500, 3_000]]])(
    'when all disks are slow: %j ms',
    async (delays) => {
      const cluster = await TestCluster.found(3);
      const { leader, followers } = cluster;
      for (const [at, member] of [leader, ...followers].entries()) member.diskMs = delays[at];
      expect(await departuresWithin(cluster, leader, 40_000)).toEqual([]);
    },
  );
});

it('a member leaves as stalled when only its own flush blocks writes', async () => {
  const cluster = await TestCluster.found(3);
  const [member] = cluster.followers;
  blockFlush(member);
  await cluster.until(() => causeOf(member) === 'stalled', 35_000);
});

it('a member that gets heartbeats but no entries leaves as lagging, until it has caught up', async () => {
  const cluster = await TestCluster.found(3);
  const [member] = cluster.followers;
  cluster.network.fateOf = ({ kind, to }) => (kind === 'append' && to === member.id ? lost : delivered);
  cluster.put(cluster.leader, 'k');
  await cluster.until(() => causeOf(member) === 'lagging', 7_000);
  cluster.network.fateOf = undefined;
  await cluster.until(() => causeOf(member) === undefined);
  expect(cluster.get(member, 'k', true).answer?.kvs).toHaveLength(1);
});

describe('a member with a full disk', () => {
  it('hands over and leaves without an alarm, and returns when it has space', async () => {
    const cluster = await TestCluster.found(3);
    const member = cluster.leader;
    await fill(cluster, [member]);
    await cluster.until(() => causeOf(member) === 'full', 5_000);
    expect(await cluster.untilLeader()).not.toBe(member);
    expect((await cluster.answered(cluster.put(cluster.leader, 'during'))).error).toBeUndefined();
    member.leaveRoom(10_000_000);
    await cluster.until(() => causeOf(member) === undefined);
    expect(await cluster.read(member, 'during')).toBe('v@1');
  });

  it('still votes and appends, and serves again when the leader dies', async () => {
    const cluster = await TestCluster.found(3);
    const [member, other] = cluster.followers;
    await fill(cluster, [member]);
    await cluster.until(() => causeOf(member) === 'full');
    cluster.leader.kill();
    expect((await cluster.answered(cluster.put(other, 'a'))).error).toBeUndefined();
    await cluster.until(() => causeOf(member) === undefined);
    expect((await cluster.answered(cluster.put(member, 'b'))).error).toBeUndefined();
  });

  it.each([
    ['a majority is full', 2],
    ['all are full', 3],
  ])('raises NOSPACE and stays when %s', async (_, count) => {
    const cluster = await TestCluster.found(3);
    const { leader, followers } = cluster;
    await fill(cluster, [...followers, leader].slice(0, count));
    expect(await departuresWithin(cluster, leader, 10_000)).toEqual([]);
    expect(leader.engine!.state.alarms()).toEqual(['NOSPACE']);
  });
});

it.each(['stalled', 'damaged'])('a %s member revokes the leases that it abandons', async (cause) => {
  const cluster = await TestCluster.found(3, { scanIntervalMs: 2_000 });
  const { leader } = cluster;
  const [member] = cluster.followers;
  const { LeaseGrantRequest, LeaseGrantResponse } = etcdserverpb;
  await cluster.answered(
    member.call('Lease/LeaseGrant', LeaseGrantRequest, { ID: 7n, TTL: 600n }, LeaseGrantResponse),
  );
  await cluster.answered(cluster.put(member, 'job', 'v', 7n));
  if (cause === 'stalled') await stallUntilOut(cluster, member);
  else await member.flipBit({ table: 'log', key: 'job', part: 'value' });
  await cluster.until(() => causeOf(member) === cause);
  member.engine!.abandonLeases([7n]);
  await cluster.run(100);
  expect(await cluster.read(leader, 'job')).toBeUndefined();
});
