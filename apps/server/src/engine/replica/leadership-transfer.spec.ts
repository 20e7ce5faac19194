import { membershippb } from '@conclave/protocol';
import { describe, expect, it } from 'vitest';
import { TestCluster } from './testing/test-cluster.js';
import { type TestMember } from './testing/test-member.js';
import { delivered } from './testing/test-network.js';

const { ChangeMembersRequest, ChangeMembersResponse } = membershippb;

/** One offset for each tick of an election timeout. One of these ticks runs the quorum check. */
const offsetsMs = Array.from({ length: 10 }, (_, tick) => 100 * tick);

/** Returns just after a tick of the leader, while the responses to its heartbeats are in flight. */
async function clusterAfterTick(offsetMs: number): Promise<TestCluster> {
  const cluster = await TestCluster.found(3);
  const { network } = cluster;
  network.fateOf = ({ kind }) => (kind === 'heartbeat-reply' ? [50] : delivered);
  await cluster.run(1_000 + offsetMs);
  const before = network.sent.length;
  await cluster.until(() => network.sent.slice(before).some(({ kind }) => kind === 'heartbeat'));
  return cluster;
}

function hasTransferred({ network }: TestCluster, { id }: TestMember): boolean {
  return network.sent.some(({ kind, from }) => kind === 'timeout-now' && from === id);
}

describe.each(offsetsMs)('a leader with slow followers transfers leadership, offset %i ms', (offsetMs) => {
  it('before a change removes it', async () => {
    const cluster = await clusterAfterTick(offsetMs);
    const { leader, followers } = cluster;
    const request = ChangeMembersRequest.fromPartial({ remove: [leader.id, followers[1].id] });
    const path = '/conclave.v1.Membership/ChangeMembers';
    const call = followers[0].call(path, ChangeMembersRequest, request, ChangeMembersResponse);
    expect((await cluster.answered(call)).error).toBeUndefined();
    expect(hasTransferred(cluster, leader)).toBe(true);
  });

  it('before it shuts down', async () => {
    const cluster = await clusterAfterTick(offsetMs);
    const { leader } = cluster;
    await Promise.all([leader.engine!.drain(), cluster.run(500)]);
    expect(hasTransferred(cluster, leader)).toBe(true);
  });

  it('when its disk stalls', async () => {
    const cluster = await clusterAfterTick(offsetMs);
    const { leader } = cluster;
    leader.diskMs = 60_000;
    cluster.put(leader, 'k');
    await cluster.run(1_500);
    expect(hasTransferred(cluster, leader)).toBe(true);
  });
});
