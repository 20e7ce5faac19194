import { etcdserverpb } from '@conclave/protocol';
import { beforeEach, describe, expect, it } from 'vitest';
import { CommandKind, commandKind } from '../apply/command.js';
import { TestCluster } from './testing/test-cluster.js';
import { type TestMember } from './testing/test-member.js';
import { delivered, lost } from './testing/test-network.js';

const {
  LeaseGrantRequest,
  LeaseGrantResponse,
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  LeaseTimeToLiveRequest,
  LeaseTimeToLiveResponse,
  MoveLeaderRequest,
  MoveLeaderResponse,
} = etcdserverpb;

describe('leases in a cluster', () => {
  let cluster: TestCluster;

  beforeEach(async () => {
    cluster = await TestCluster.found(3);
  });

  async function grant(member: TestMember, ID: bigint, TTL: bigint): Promise<void> {
    const call = member.call('Lease/LeaseGrant', LeaseGrantRequest, { ID, TTL }, LeaseGrantResponse);
    expect((await cluster.answered(call)).error).toBeUndefined();
  }

  async function remaining(member: TestMember, ID: bigint): Promise<number | string> {
    const request = { ID, keys: false };
    const call = member.call(
      'Lease/LeaseTimeToLive',
      LeaseTimeToLiveRequest,
      request,
      LeaseTimeToLiveResponse,
    );
    const { answer, error } = await cluster.answered(call);
    return error ?? Number(answer!.TTL);
  }

  /** The TTL in the answer to one renewal, or the reason why the stream ended. */
  async function renew(member: TestMember, ID: bigint): Promise<number | string> {
    const stream = member.open('Lease/LeaseKeepAlive', LeaseKeepAliveResponse);
    stream.requests.message(LeaseKeepAliveRequest.encode({ ID }).finish());
    await cluster.until(() => stream.answers.length > 0 || stream.ended !== undefined);
    stream.requests.cancel();
    return stream.ended ?? Number(stream.answers[0].TTL);
  }

  async function changeLeader(): Promise<void> {
    const { leader: old, followers } = cluster;
    cluster.network.isolate(old.id);
    await cluster.until(() => followers.some(({ engine }) => ![0n, old.id].includes(engine!.state.leader())));
    cluster.network.rejoin(old.id);
    await cluster.until(() => old.engine!.state.leader() !== old.id && old.engine!.state.leader() !== 0n);
  }

  function checkpointsSent(): number {
    const { id } = cluster.leader;
    const indexes = new Set<number>();
    for (const message of cluster.network.sent) {
      if (message.kind !== 'append' || message.from !== id) continue;
      for (const { kind, data, index } of message.entries) {
        if (kind === 'normal' && data.length > 0 && commandKind(data) === CommandKind.LeaseCheckpoint)
          indexes.add(index);
      }
    }
    return indexes.size;
  }

  it('are answered by a lagging member with a revision that is not older than the question', async () => {
    const [follower] = cluster.followers;
    await grant(cluster.leader, 7n, 10n);
    cluster.network.fateOf = ({ kind, to }) => (kind === 'append' && to === follower.id ? [200] : [1]);
    const { answer: put } = await cluster.answered(cluster.put(cluster.leader, 'k'));
    const request = { ID: 7n, keys: false };
    const path = 'Lease/LeaseTimeToLive';
    const { answer } = await cluster.answered(
      follower.call(path, LeaseTimeToLiveRequest, request, LeaseTimeToLiveResponse),
    );
    expect(answer!.header!.revision).toBe(put!.header!.revision);
    expect(answer!.header!.member_id).toBe(follower.id);
    expect(answer!.TTL).toBeGreaterThan(5n);
  });

  it('can be renewed and queried through any member', async () => {
    const [follower] = cluster.followers;
    await grant(follower, 7n, 10n);
    await cluster.run(4_000);
    expect(await remaining(follower, 7n)).toBeLessThan(7);
    expect(await renew(follower, 7n)).toBe(10);
    expect(await remaining(follower, 7n)).toBeGreaterThanOrEqual(9);
    expect(await renew(follower, 8n)).toBe(0);
    expect(await remaining(follower, 8n)).toBe(-1);
    await cluster.run(12_000);
    expect(await remaining(follower, 7n)).toBe(-1);
  });

  it('are renewed even if the request or the answer is lost, repeated or late', async () => {
    const [follower] = cluster.followers;
    await grant(follower, 7n, 60n);
    let questions = 0;
    cluster.network.fateOf = ({ kind }) => {
      if (kind === 'query') return questions++ === 0 ? lost : [1, 700];
      return kind === 'query-reply' ? [1, 300] : delivered;
    };
    expect(await renew(follower, 7n)).toBe(60);
    expect(questions).toBeGreaterThan(1);
  });

  it('are renewed through a follower whose round trip to the leader is longer than its retry interval', async () => {
    const [follower] = cluster.followers;
    await grant(follower, 7n, 60n);
    cluster.network.fateOf = ({ kind }) => (kind === 'query' || kind === 'query-reply' ? [400] : delivered);
    expect(await renew(follower, 7n)).toBe(60);
    expect(await remaining(follower, 7n)).toBeGreaterThan(57);
  });

  describe.each(['leader', 'follower'])(
    'with a renewal at the %s that cannot be confirmed for 3 s',
    (role) => {
      async function startRenewal() {
        const member = role === 'leader' ? cluster.leader : cluster.followers[0];
        await grant(member, 7n, 60n);
        await cluster.run(10_000);
        // The replies keep the leader in office, but confirm no read.
        cluster.network.fateOf = (message) => {
          if (message.kind === 'heartbeat-reply') Object.assign(message, { readSequence: 0 });
          return delivered;
        };
        const stream = member.open('Lease/LeaseKeepAlive', LeaseKeepAliveResponse);
        stream.requests.message(LeaseKeepAliveRequest.encode({ ID: 7n }).finish());
        await cluster.run(100);
        return stream;
      }

      async function confirmLate() {
        await cluster.run(2_900);
        cluster.network.fateOf = () => delivered;
        await cluster.run(1_000);
      }

      it('are renewed if the client still waits', async () => {
        const stream = await startRenewal();
        await confirmLate();
        expect(stream.answers.map(({ TTL }) => TTL)).toEqual([60n]);
        expect(await remaining(cluster.leader, 7n)).toBeGreaterThan(57);
      });

      it('are not renewed if the client has gone', async () => {
        const stream = await startRenewal();
        stream.requests.cancel();
        await confirmLate();
        expect(await remaining(cluster.leader, 7n)).toBeLessThan(47);
      });
    },
  );

  it('are renewed by a client that does not wait for the response', async () => {
    for (const [ID, member] of [
      [7n, cluster.leader],
      [8n, cluster.followers[0]],
    ] as const) {
      await grant(member, ID, 60n);
      await cluster.run(10_000);
      const stream = member.open('Lease/LeaseKeepAlive', LeaseKeepAliveResponse);
      stream.requests.message(LeaseKeepAliveRequest.encode({ ID }).finish());
      stream.requests.cancel();
      await cluster.run(100);
      expect(await remaining(member, ID)).toBeGreaterThan(57);
    }
  });

  it('are not renewed by a member that cannot confirm its leadership', async () => {
    await grant(cluster.leader, 7n, 60n);
    const old = cluster.leader;
    cluster.network.isolate(old.id);
    expect(await renew(old, 7n)).not.toBe(60);
  });

  it('cannot be renewed without a leader, after a wait', async () => {
    const [follower, other] = cluster.followers;
    cluster.leader.kill();
    other.kill();
    await cluster.until(() => follower.engine!.state.leader() === 0n);
    expect(await renew(follower, 7n)).toBe('NoLeader');
    expect(await remaining(follower, 7n)).toBe('NoLeader');
  });

  it('with a long TTL continue from their checkpoint under the next leader, and short ones start again', async () => {
    await grant(cluster.leader, 1n, 1_000n);
    await grant(cluster.leader, 2n, 300n);
    await cluster.run(290_000);
    expect(await renew(cluster.leader, 2n)).toBe(300);
    await cluster.run(20_000);
    await changeLeader();
    expect(await remaining(cluster.leader, 1n)).toBeLessThan(720);
    expect(await remaining(cluster.leader, 1n)).toBeGreaterThan(680);
    expect(await remaining(cluster.leader, 2n)).toBeGreaterThan(290);
  });

  it('lose their checkpoint before a renewal is answered', async () => {
    await grant(cluster.leader, 1n, 1_000n);
    await cluster.run(310_000);
    expect(checkpointsSent()).toBe(1);
    expect(await renew(cluster.followers[0], 1n)).toBe(1_000);
    expect(checkpointsSent()).toBe(2);
    await changeLeader();
    expect(await remaining(cluster.leader, 1n)).toBeGreaterThan(990);
    // Without a checkpoint, a renewal needs no entry in the log.
    const before = checkpointsSent();
    expect(await renew(cluster.leader, 1n)).toBe(1_000);
    expect(checkpointsSent()).toBe(before);
  });

  describe('that were renewed after a checkpoint', () => {
    beforeEach(async () => {
      cluster = await TestCluster.found(3, { leaseCheckpointIntervalSeconds: 20 });
      await grant(cluster.leader, 1n, 30n);
      await cluster.run(26_000);
      expect(checkpointsSent()).toBe(1);
    });

    it('keep their TTL if the leader crashes before the followers have applied the renewal', async () => {
      const { leader } = cluster;
      // The followers store the entry that deletes the checkpoint, but do not learn that it is committed.
      cluster.network.fateOf = ({ kind }) => (kind === 'committed' ? lost : delivered);
      expect(await renew(leader, 1n)).toBe(30);
      leader.kill();
      cluster.network.fateOf = undefined;
      await cluster.run(29_000);
      expect(await remaining(cluster.leader, 1n)).toBeGreaterThan(0);
      await cluster.run(6_000);
      expect(await remaining(cluster.leader, 1n)).toBe(-1);
    });

    it('keep their TTL if the next leader cannot commit until the checkpoint has run out', async () => {
      const { leader } = cluster;
      cluster.network.fateOf = ({ kind }) => (kind === 'committed' ? lost : delivered);
      expect(await renew(leader, 1n)).toBe(30);
      leader.kill();
      // Heartbeats still arrive, so the next leader keeps its leadership.
      cluster.network.fateOf = ({ kind }) => (kind === 'append' ? lost : delivered);
      await cluster.run(18_000);
      cluster.network.fateOf = undefined;
      await cluster.run(11_000);
      expect(await remaining(cluster.leader, 1n)).toBeGreaterThan(0);
      await cluster.run(6_000);
      expect(await remaining(cluster.leader, 1n)).toBe(-1);
    });

    it('keep their TTL if all members crash right after the renewal', async () => {
      const members = [...cluster.members.values()];
      for (const member of members) await member.flush();
      expect(await renew(cluster.leader, 1n)).toBe(30);
      for (const member of members) member.kill();
      for (const member of members) await cluster.restart(member);
      await cluster.run(29_000);
      expect(await remaining(cluster.leader, 1n)).toBeGreaterThan(0);
    });
  });

  it('that expire during a failing transfer of leadership are revoked right after it', async () => {
    const { leader, followers } = cluster;
    await grant(leader, 1n, 2n);
    await cluster.run(1_900);
    const [heir] = followers;
    cluster.network.isolate(heir.id);
    await cluster.answered(cluster.put(leader, 'what the heir lacks'));
    const request = { targetID: heir.id };
    leader.call('Maintenance/MoveLeader', MoveLeaderRequest, request, MoveLeaderResponse);
    await cluster.run(800);
    expect(await remaining(leader, 1n)).toBe(0);
    // This is an election timeout for the transfer, and half a second until expired leases are searched
    // again.
    await cluster.run(1_500);
    expect(await remaining(leader, 1n)).toBe(-1);
    expect(cluster.leader).toBe(leader);
  });
});
