import { type MemberProcess } from '../../members/member-process.js';
import { canInject, injectIntoSyncs } from '../storage-faults/tracer.js';
import { type Fault, type FaultScene } from './fault.js';

/**
 * Lets a member's disk fail. The member must end by itself, because nobody knows what a failed sync left on
 * the disk.
 */
async function failDiskOf({ cluster, traffic, chance }: FaultScene, member: MemberProcess): Promise<void> {
  const { pid } = member;
  const ended = cluster.endsByItself(member, `the end of ${member.name} after a failed sync`);
  await injectIntoSyncs(pid, `error=EIO:when=${1 + chance.below(30)}+`);
  const end = await ended;
  const isFatal = cluster.kind === 'etcd' || (end === 1 && member.output.includes('"level":"fatal"'));
  if (!isFatal)
    traffic.violations.push(`${member.name} ended with ${end} after a failed sync:\n${member.output}`);
}

/** Faults of failing disks, made with strace. */
export const syncFaults: readonly Fault[] = [
  {
    name: 'fsync fails at the leader',
    keepsMajority: true,
    isPossible: canInject,
    strike: async (scene) => failDiskOf(scene, await scene.cluster.leader()),
  },
  {
    name: 'fsync fails at a follower',
    keepsMajority: true,
    isPossible: canInject,
    strike: async (scene) => failDiskOf(scene, scene.chance.pick(await scene.cluster.followers())),
  },
];
