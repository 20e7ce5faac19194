import { type MemberProcess } from '../../members/member-process.js';
import { delay } from '../traffic/within.js';
import { type Fault, type FaultScene } from './fault.js';

/** Every write of this size makes the store grow, once the space freed by a compaction is used up. */
const padding = 256 * 1024;
const writesMax = 600;

/** Writes through the others until the member has left service. @throws Error when that never happens. */
async function writeUntilOut({ cluster, traffic }: FaultScene, full: MemberProcess): Promise<void> {
  const others = cluster.running.filter((member) => member !== full);
  for (let write = 0; write < writesMax; write++) {
    const client = cluster.client(others[write % others.length]);
    await traffic.putThrough(client, padding);
    await client.close();
    const status = await cluster.status(full).catch(() => undefined);
    if (status?.errors.some((error) => error.includes('out of service (full)'))) return;
    // Leaving takes seconds, in which unpaced writes would fill the other disks too.
    await delay(100);
  }
  throw new Error(`${full.name} still serves after ${writesMax} writes, although its disk is full`);
}

/** Fills the disk of one member. The others must accept writes, and it must return once it has space. */
async function fillDiskOf(scene: FaultScene, member: MemberProcess): Promise<void> {
  const { cluster, chance, traffic } = scene;
  const { disk } = cluster.machineOf(member);
  if (disk === undefined) throw new Error(`${member.name} has no disk of its own`);
  await disk.fill(member.pid);
  await writeUntilOut(scene, member);
  const isKilled = chance.chance(0.5);
  if (isKilled) {
    await cluster.kill(member, chance.chance(0.5) ? 'SIGKILL' : 'SIGTERM');
    const refusal = await cluster.tryStart(member);
    if (refusal !== undefined)
      traffic.violations.push(`${member.name} did not start on a full disk: ${refusal}`);
  }
  await traffic.progress(20, 'writes while one disk is full');
  await delay(chance.below(1_000));
  await disk.clear(cluster.isDown(member) ? undefined : member.pid);
}

/** Faults of disks without free space. Each member has a small file system of its own, which is filled. */
export const diskFaults: readonly Fault[] = [
  {
    name: 'the disk of the leader is full',
    keepsMajority: true,
    needs: 'small disks',
    strike: async (scene) => fillDiskOf(scene, await scene.cluster.leader()),
  },
  {
    name: 'the disk of a follower is full',
    keepsMajority: true,
    needs: 'small disks',
    strike: async (scene) => fillDiskOf(scene, scene.chance.pick(await scene.cluster.followers())),
  },
];
