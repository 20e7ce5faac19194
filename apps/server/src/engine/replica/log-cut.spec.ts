import { describe, expect, it, vi } from 'vitest';
import { TestCluster } from './testing/test-cluster.js';

describe('a member that has missed more entries than are always kept', () => {
  it.each([
    { how: 'from the log after a pause', missed: 40, hasFailed: false, snapshots: 0 },
    { how: 'by a snapshot after a long pause', missed: 60, hasFailed: false, snapshots: 1 },
    { how: 'by a snapshot after its connection has failed', missed: 40, hasFailed: true, snapshots: 1 },
  ])('catches up $how', async ({ missed, hasFailed, snapshots }) => {
    const cluster = await TestCluster.found(3, { retainedEntries: 10, maxRetainedEntries: 50 });
    const { leader, network } = cluster;
    const [member] = cluster.followers;
    const carried = vi.spyOn(network, 'carrySnapshot');
    await cluster.run(200);
    network.isolate(member.id);
    if (hasFailed) leader.transport!.onSendFailed!(member.id);
    for (let put = 0; put < missed; put++) await cluster.answered(cluster.put(leader, 'key'));
    // The store is flushed meanwhile, and the log is cut.
    await cluster.run(4_000);
    network.rejoin(member.id);
    await cluster.run(1_000);
    expect(await cluster.read(member, 'key')).toBe(`v@${missed}`);
    expect(carried).toHaveBeenCalledTimes(snapshots);
  });
});
