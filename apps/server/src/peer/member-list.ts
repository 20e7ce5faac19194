import { etcdserverpb } from '@conclave/protocol';
import { peerPaths } from './introduction.js';
import { openPeerChannel, type PeerDependencies } from './peer-dependencies.js';

/** A member's answer about its cluster. */
export interface ClusterView {
  readonly clusterId: bigint;
  /** The member that responded. */
  readonly memberId: bigint;
  readonly members: readonly etcdserverpb.Member[];
}

/**
 * Asks the member at a peer URL for the members of its cluster. The member answers from its own state,
 * without a quorum. Otherwise a cluster of one could never grow: once a second member is added, there is no
 * quorum until that member runs.
 *
 * @throws GrpcError when nobody answers in time, or when the answering process is no member yet.
 */
export async function askMembers(
  context: Pick<PeerDependencies, 'runtime' | 'limits' | 'tls' | 'onDefect'>,
  url: string,
  timeoutMs: number,
): Promise<ClusterView> {
  const channel = openPeerChannel(context, url);
  try {
    const { message } = await channel.unary(peerPaths.members, new Uint8Array(0), { timeoutMs });
    const { header, members } = etcdserverpb.MemberListResponse.decode(message);
    return { clusterId: header?.cluster_id ?? 0n, memberId: header?.member_id ?? 0n, members };
  } finally {
    void channel.close();
  }
}

/**
 * Encodes the members as etcd's peer port does for GET /members: a list of JSON objects with ids as plain
 * numbers.
 */
export function membersAsJson(members: readonly etcdserverpb.Member[]): string {
  const texts = members.map(({ ID, peerURLs, name, clientURLs, isLearner }) => {
    const rest = JSON.stringify({ peerURLs, name, clientURLs, ...(isLearner ? { isLearner } : {}) });
    return `{"id":${ID},${rest.slice(1)}`;
  });
  return `[${texts.join(',')}]\n`;
}
