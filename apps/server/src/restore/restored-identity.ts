import {
  deriveClusterId,
  deriveFoundingIdentity,
  deriveMemberId,
  type FoundingIdentity,
} from '../options/identity.js';
import { type RestorePlan } from './restore-plan.js';
import { type SnapshotContents } from './snapshot-contents.js';

/** Where the cluster id is from. Only `flags` is a guess. */
export type ClusterIdSource = 'snapshot' | 'members' | 'option' | 'new' | 'flags';

export interface RestoredIdentity extends FoundingIdentity {
  readonly clusterIdSource: ClusterIdSource;
}

/**
 * Derives the same ids on every member. Member ids depend on the file, the revision options and the member
 * list, so an old disk, or a member that was restored differently, is not a member of this cluster.
 */
export function restoredIdentity(
  plan: RestorePlan,
  digest: string,
  contents: SnapshotContents,
): RestoredIdentity {
  const derive = (token: string): FoundingIdentity => deriveFoundingIdentity(plan.members, plan.name, token);
  const token = `${plan.token}/${digest}/${plan.revision}`;
  const list = [...plan.members].flatMap(([name, urls]) => urls.map((url) => `${name}=${url}`)).sort();
  const [clusterId, clusterIdSource] =
    plan.clusterId === 'new' ? [derive(token).clusterId, 'new' as const] : keptClusterId(plan, contents);
  return { ...derive(`${token}/${list.join()}`), clusterId, clusterIdSource };
}

function keptClusterId(plan: RestorePlan, contents: SnapshotContents): readonly [bigint, ClusterIdSource] {
  const { origin, members, hasRemovedMembers } = contents;
  if (typeof plan.clusterId === 'bigint') return [plan.clusterId, 'option'];
  if (origin !== undefined) return [origin.clusterId, 'snapshot'];
  // The id is a hash of the founders' ids, and only a founder's id derives from its URLs and the token.
  const areFounders = members.every(({ ID, peerURLs }) => ID === deriveMemberId(peerURLs, plan.token));
  if (members.length > 0 && areFounders && !hasRemovedMembers)
    return [deriveClusterId(members.map(({ ID }) => ID)), 'members'];
  return [deriveFoundingIdentity(plan.members, plan.name, plan.token).clusterId, 'flags'];
}
