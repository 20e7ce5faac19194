import { afterEach, describe, expect, it } from 'vitest';
import { type MemberProcess } from '../../members/member-process.js';
import { type Condition } from './link.js';
import { LoadedCluster, untilWarned } from './loaded-cluster.js';

/** More bytes than the entries that are sent at once, but fewer than the snapshot has. */
const afterBytes = 700_000;
/** A transfer resumes after its last intact chunk, so only damage to the first chunk of each connection stops it. */
const withinFirstChunk = 200_000;

let loaded: LoadedCluster | undefined;
afterEach(async () => {
  await loaded?.end();
});

/** A cluster without load. One member is down, and can come back only with a snapshot of some megabytes. */
async function withOneBehind(seed: number): Promise<{ loaded: LoadedCluster; behind: MemberProcess }> {
  loaded = await LoadedCluster.start(seed);
  const { cluster, traffic } = loaded;
  const [behind, other] = await cluster.followers();
  await cluster.kill(behind);
  await traffic.flood([await cluster.leader(), other], 3_000);
  const client = cluster.client(other);
  for (let i = 0; i < 60; i++) await traffic.putThrough(client, 64 * 1024);
  await client.close();
  await traffic.stop();
  return { loaded, behind };
}

/** Sets the condition of all links from the other members to this one. */
function setWaysTo({ cluster }: LoadedCluster, member: MemberProcess, condition: Condition): void {
  for (const { name } of cluster.members)
    if (name !== member.name) cluster.network.way(name, member.name).condition = condition;
}

/**
 * Only in full runs, because a store of some megabytes must be made first. `peer/snapshot-transfer.spec`
 * flips bits of small snapshots in every run.
 */
describe('a snapshot that a member needs', () => {
  it('is rejected while it arrives damaged, and installed when it arrives intact', async () => {
    const { loaded, behind } = await withOneBehind(21);
    const leader = await loaded.cluster.leader();
    setWaysTo(loaded, behind, { kind: 'damaged', afterBytes: withinFirstChunk });
    const starting = loaded.cluster.start(behind);
    await untilWarned(
      leader,
      /the snapshot could not be sent to a member; retrying: .*(DATA_LOSS|checksum)/i,
    );
    expect(behind.output).not.toContain('installing a snapshot from the leader');
    loaded.cluster.network.heal();
    await starting;
    expect(behind.output).toContain('installed a snapshot from the leader');
    loaded.traffic.go();
    expect(await loaded.findings()).toEqual([]);
  }, 180_000);

  it('is completed over connections that break again and again', async () => {
    const { loaded, behind } = await withOneBehind(22);
    setWaysTo(loaded, behind, { kind: 'torn', afterBytes });
    await loaded.cluster.start(behind);
    expect(behind.output).toContain('installed a snapshot from the leader');
    loaded.traffic.go();
    expect(await loaded.findings()).toEqual([]);
  }, 180_000);
});
