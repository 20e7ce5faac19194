import { etcdserverpb } from '@conclave/protocol';
import { describe, expect, it } from 'vitest';
import { TestCluster } from '../../replica/testing/test-cluster.js';
import { type TestMember } from '../../replica/testing/test-member.js';

const { MemberUpdateRequest, MemberUpdateResponse } = etcdserverpb;
const moved = 'http://moved:2380';

async function update(
  cluster: TestCluster,
  { id }: TestMember,
  keepsQuorum = true,
): Promise<string | undefined> {
  const request = { ID: id, peerURLs: [moved] };
  const call = cluster.leader.call(
    'Cluster/MemberUpdate',
    MemberUpdateRequest,
    request,
    MemberUpdateResponse,
    undefined,
    { keepsQuorum },
  );
  return (await cluster.answered(call)).error;
}

describe('a member with another peer URL in its settings', () => {
  const warningsOf = ({ warnings }: TestMember): string[] =>
    warnings.filter((text) => text.includes('is registered at'));

  it('warns once with both URLs and the remedy, also without a quorum', async () => {
    const cluster = await TestCluster.found(3);
    const member = cluster.member(1n);
    for (const each of cluster.members.values()) each.kill();
    await cluster.restart(member, { peerUrls: [moved] });
    await cluster.run(10_000);
    expect(warningsOf(member)).toEqual([
      expect.stringMatching(`registered at http://peer-1,.*conclave member update 1 --peer-urls=${moved}`),
    ]);
  });

  it('does not warn if the URL was updated while it was stopped', async () => {
    const cluster = await TestCluster.found(3);
    const [member] = cluster.followers;
    member.kill();
    expect(await update(cluster, member)).toBeUndefined();
    await cluster.restart(member, { peerUrls: [moved] });
    await cluster.run(7_000);
    expect(warningsOf(member)).toEqual([]);
  });
});

describe('an update that must keep the quorum', () => {
  it('rejects a running voter that the quorum needs, but the etcd API does not', async () => {
    const cluster = await TestCluster.found(3);
    const [down, running] = cluster.followers;
    down.kill();
    for (const needed of [running, cluster.leader])
      expect(await update(cluster, needed)).toMatch(
        /the quorum needs member .* nothing was changed.*--force/,
      );
    expect(await update(cluster, running, false)).toBeUndefined();
  });

  it('rejects a needed voter that is only unreachable for a moment', async () => {
    const cluster = await TestCluster.found(3, { electionMs: 3_000 });
    const [down, paused] = cluster.followers;
    down.kill();
    cluster.network.isolate(paused.id);
    cluster.clock.after(2_100, () => cluster.network.rejoin(paused.id));
    expect(await update(cluster, paused)).toMatch(/the quorum needs member .* nothing was changed/);
  });

  it('accepts a stopped voter although another one is impaired', async () => {
    const cluster = await TestCluster.found(3);
    const [down, impaired] = cluster.followers;
    down.kill();
    const condition = { ...impaired.transport!.condition!(), isWorking: false };
    impaired.transport!.condition = () => condition;
    expect(await update(cluster, down)).toBeUndefined();
  });

  it.each([2, 3])('accepts a running voter among %i that all run', async (size) => {
    const cluster = await TestCluster.found(size);
    expect(await update(cluster, cluster.followers[0])).toBeUndefined();
  });
});
