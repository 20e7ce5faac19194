import { authpb, etcdserverpb as pb, v3electionpb } from '@conclave/protocol';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { TestCluster } from '../../replica/testing/test-cluster.js';
import { type TestMember } from '../../replica/testing/test-member.js';
import { delivered, lost } from '../../replica/testing/test-network.js';
import { WatchHub } from '../../watch/watch-hub.js';
import { CallerStore } from './caller-store.js';
import { QueueCluster } from './testing/queue-cluster.js';

const expired = 'mutex: session is expired';
let cluster: TestCluster;
let job: QueueCluster;
let leader: TestMember;
let follower: TestMember;

beforeEach(async () => {
  cluster = await TestCluster.found(3, { retainedEntries: 0 });
  job = new QueueCluster(cluster);
  leader = cluster.leader;
  follower = cluster.followers[0]!;
  await job.grant(1n, 2n, 3n);
});

afterEach(() => {
  vi.restoreAllMocks();
});

const revoke = (ID: bigint) => job.must('Lease/LeaseRevoke', pb.LeaseRevokeRequest, { ID });

describe('a waiter', () => {
  it('is granted the lock in order, and a release wakes only the next one', async () => {
    const leases = Array.from({ length: 12 }, (_, at) => BigInt(40 - at));
    await job.grant(...leases);
    const opened = vi.spyOn(WatchHub.prototype, 'open');
    const waiters = [];
    for (const lease of leases) waiters.push(await job.join(lease % 2n === 0n ? leader : follower, lease));
    const reads = vi.spyOn(CallerStore.prototype, 'range');
    for (const [at, lease] of leases.entries()) {
      expect(waiters.map(({ outcome }) => outcome)).toEqual(
        leases.map((_, i) => (i <= at ? 'granted' : undefined)),
      );
      await job.unlock(lease);
      await job.settle();
    }
    expect(reads).toHaveBeenCalledTimes(leases.length - 1);
    expect(opened.mock.results.map(({ value }) => (value as { isClosed: boolean }).isClosed)).toEqual(
      leases.slice(1).map(() => true),
    );
  });

  it('keeps waiting when its predecessor gives up', async () => {
    await job.join(leader, 1n);
    const [second, third] = [await job.join(follower, 2n), await job.join(follower, 3n)];
    second.cancel();
    expect([await job.keys(), third.outcome]).toEqual([['job/1', 'job/3'], undefined]);
  });

  it.each([1n, 0n])('leaves no key when it is cancelled during its write, with lease %i', async (lease) => {
    job.start(follower, lease).cancel();
    expect(await job.keys()).toEqual([]);
  });

  it.each([
    ['lease is revoked', () => revoke(2n)],
    ['key is deleted', () => job.unlock(2n)],
  ])('fails as soon as its %s', async (_, lose) => {
    await job.join(leader, 1n);
    const waiter = await job.join(follower, 2n);
    await lose();
    await job.settle();
    expect(waiter.outcome).toBe(expired);
  });

  it('is not granted the lock by a member that has not applied the end of its lease yet', async () => {
    await job.join(leader, 1n);
    const waiter = await job.join(follower, 2n);
    const released = (await job.read()).revision + 1n;
    // The follower is cut off as soon as it has applied the release.
    const notify = WatchHub.prototype.notify;
    let applied = 0;
    vi.spyOn(WatchHub.prototype, 'notify').mockImplementation(function (this: WatchHub, changes) {
      if (BigInt(changes.revision) === released && ++applied === 3) cluster.network.isolate(follower.id);
      notify.call(this, changes);
    });
    await job.unlock(1n);
    await cluster.until(() => applied === 3);
    await revoke(2n);
    expect(waiter.outcome).toBeUndefined();
    await cluster.run(10_000);
    expect(waiter.outcome).toBeUndefined();
    cluster.network.rejoin(follower.id);
    await cluster.until(() => waiter.outcome !== undefined);
    expect(waiter.outcome).toBe(expired);
  });

  it.each([
    ['granted', () => Promise.resolve()],
    [expired, () => job.unlock(2n).then(() => job.join(leader, 2n))],
  ])(
    'ends as "%s" when its member missed the release and the history is compacted',
    async (outcome, meanwhile) => {
      await job.join(leader, 1n);
      const waiter = await job.join(follower, 2n);
      cluster.network.isolate(follower.id);
      await job.unlock(1n);
      await meanwhile();
      await job.compact();
      await cluster.run(3_000);
      cluster.network.rejoin(follower.id);
      await cluster.until(() => waiter.outcome !== undefined);
      expect(waiter.outcome).toBe(outcome);
    },
  );

  it('keeps its place during a failover', async () => {
    await job.join(leader, 1n);
    const waiter = await job.join(follower, 2n);
    leader.kill();
    await cluster.until(() => ![0n, leader.id].includes(follower.engine!.state.leader()));
    await cluster.untilLeader();
    await job.unlock(1n);
    await job.settle();
    expect(waiter.outcome).toBe('granted');
  });

  it('fails without a leader if it requires one, and its key is deleted after the partition', async () => {
    await job.join(leader, 1n);
    const waiter = await job.join(follower, 2n, { requireLeader: true });
    cluster.network.isolate(follower.id);
    await cluster.run(20_000);
    expect([waiter.outcome, await job.keys()]).toEqual(['NoLeader', ['job/1', 'job/2']]);
    cluster.network.rejoin(follower.id);
    await cluster.run(3_000);
    expect(await job.keys()).toEqual(['job/1']);
  });

  it('gets a lease that expires after 60 seconds if it has none', async () => {
    expect((await job.join(follower, 0n)).outcome).toBe('granted');
    cluster.clock.advance(58_000);
    expect(await job.keys()).toHaveLength(1);
    cluster.clock.advance(4_000);
    expect(await job.keys()).toEqual([]);
  });
});

describe('calls with the same lease', () => {
  it('a late withdrawal of the first does not release the lock of its retry', async () => {
    await job.join(leader, 1n);
    const first = await job.join(follower, 2n);
    // The withdrawal must be forwarded, so it follows the retry's write in the log.
    const retry = job.start(leader, 2n);
    first.cancel();
    // It is proposed before the clock runs, while the follower does not know that write.
    await new Promise((resolve) => setImmediate(resolve));
    await job.unlock(1n);
    await job.settle();
    expect([retry.outcome, await job.keys()]).toEqual(['granted', ['job/2']]);
  });

  it('a cancelled second call does not release the lock of the first', async () => {
    await job.join(leader, 1n);
    job.start(follower, 1n).cancel();
    expect(await job.keys()).toEqual(['job/1']);
  });

  it('a cancelled retry leaves the queue', async () => {
    await job.join(leader, 1n);
    const calls = [await job.join(follower, 2n), await job.join(leader, 2n)];
    for (const call of calls) call.cancel();
    expect(await job.keys()).toEqual(['job/1']);
  });
});

describe('a member that stops', () => {
  it.each(['leader', 'follower'])(
    'ends its calls and deletes only the keys of waiters, as %s',
    async (role) => {
      const member = role === 'leader' ? leader : follower;
      await job.join(member, 1n);
      const [waiter, observer] = [await job.join(member, 2n), await job.observe(member)];
      let isDrained = false;
      void member.engine!.drain().then(() => (isDrained = true));
      await cluster.until(() => isDrained);
      const late = job.start(member, 3n);
      member.kill();
      await cluster.untilLeader();
      expect([waiter.outcome, observer.error, late.outcome]).toEqual(['Stopped', 'Stopped', 'Stopped']);
      expect(await job.keys()).toEqual(['job/1']);
    },
  );

  it('does not wait long for a quorum', async () => {
    await job.join(leader, 1n);
    await job.join(follower, 2n);
    cluster.network.isolate(follower.id);
    let isDrained = false;
    void follower.engine!.drain().then(() => (isDrained = true));
    await cluster.run(2_100);
    expect(isDrained).toBe(true);
  });
});

describe('an observer', () => {
  const put = (value: string) =>
    job.must('KV/Put', pb.PutRequest, { key: Buffer.from('job/1'), value: Buffer.from(value), lease: 1n });

  it.each([
    [false, ['a', 'b', 'c', 'd', 'next']],
    [true, ['a', 'b', 'd', 'next']],
  ])('that reads slowly continues from the history (compacted: %s)', async (isCompacted, values) => {
    await job.join(leader, 1n, {}, 'a');
    await job.join(leader, 2n, {}, 'next');
    const observer = await job.observe(follower);
    observer.isSlow = true;
    for (const value of ['b', 'c', 'd']) await put(value);
    if (isCompacted) await job.compact();
    await job.settle();
    expect(observer.values).toEqual(['a', 'b']);
    observer.isSlow = false;
    observer.responses.onDrain!();
    await job.settle();
    await job.unlock(1n);
    await job.settle();
    expect(observer.values).toEqual(values);
  });
});

describe('with authentication', () => {
  const span = { key: Buffer.from('job/'), range_end: Buffer.from('job0') };
  const allow = (permType: authpb.Permission_Type) =>
    job.must('Auth/RoleGrantPermission', pb.AuthRoleGrantPermissionRequest, {
      name: 'jobs',
      perm: { permType, ...span },
    });

  async function logIn(name: string): Promise<string> {
    const call = leader.call(
      'Auth/Authenticate',
      pb.AuthenticateRequest,
      { name, password: name },
      pb.AuthenticateResponse,
    );
    return (await cluster.answered(call)).answer!.token;
  }

  /** Returns the token of a user who may use the queue. */
  async function enable(): Promise<string> {
    await job.must('Auth/RoleAdd', pb.AuthRoleAddRequest, { name: 'jobs' });
    await allow(authpb.Permission_Type.READWRITE);
    for (const [user, role] of [
      ['root', 'root'],
      ['ann', 'jobs'],
    ]) {
      await job.must('Auth/UserAdd', pb.AuthUserAddRequest, { name: user, password: user });
      await job.must('Auth/UserGrantRole', pb.AuthUserGrantRoleRequest, { user, role });
    }
    await job.must('Auth/AuthEnable', pb.AuthEnableRequest, {});
    job.token = await logIn('root');
    return logIn('ann');
  }

  it('a waiter and an observer end when their permission is revoked, and the holder keeps its key', async () => {
    const token = await enable();
    await job.join(follower, 1n, { token });
    const [waiter, observer] = [await job.join(follower, 2n, { token }), await job.observe(follower, token)];
    await job.must('Auth/RoleAdd', pb.AuthRoleAddRequest, { name: 'unrelated' });
    expect([await job.keys(), waiter.outcome]).toEqual([['job/1', 'job/2'], undefined]);
    await job.must('Auth/UserRevokeRole', pb.AuthUserRevokeRoleRequest, { name: 'ann', role: 'jobs' });
    expect(await job.keys()).toEqual(['job/1']);
    expect([waiter.outcome, observer.error]).toEqual(['PermissionDenied', 'PermissionDenied']);
  });

  it('an anonymous waiter ends when authentication is enabled', async () => {
    await job.join(leader, 1n);
    const waiter = await job.join(follower, 2n);
    await enable();
    expect([await job.keys(), waiter.outcome]).toEqual([['job/1'], 'UserEmpty']);
  });

  it.each([authpb.Permission_Type.READ, authpb.Permission_Type.WRITE])(
    'permission type %i alone does not suffice',
    async (type) => {
      const token = await enable();
      await allow(type);
      const calls = [await job.join(follower, 1n, { token }), await job.join(follower, 0n, { token }, 'v')];
      const request = { leader: v3electionpb.LeaderKey.fromPartial({ key: Buffer.from('job/1'), rev: 2n }) };
      const resign = leader.call(
        '/v3electionpb.Election/Resign',
        v3electionpb.ResignRequest,
        request,
        v3electionpb.ResignResponse,
        token,
      );
      const outcomes = [...calls.map(({ outcome }) => outcome), (await cluster.answered(resign)).error];
      expect([new Set(outcomes), await job.keys()]).toEqual([new Set(['PermissionDenied']), []]);
    },
  );

  it('a call that is cancelled while its member catches up with a new token acquires nothing', async () => {
    await enable();
    cluster.network.fateOf = ({ to }) => (to === follower.id ? lost : delivered);
    const waiter = job.start(follower, 1n, { token: await logIn('ann') });
    waiter.cancel();
    cluster.network.fateOf = undefined;
    await cluster.run(3_000);
    expect([waiter.outcome, await job.keys()]).toEqual([undefined, []]);
  });
});
