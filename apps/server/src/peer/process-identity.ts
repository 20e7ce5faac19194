import { etcdserverpb } from '@conclave/protocol';
import { type MemberId } from '../engine/raft/message.js';
import { peerPaths, processIdIn } from './introduction.js';
import { openPeerChannel, type PeerDependencies } from './peer-dependencies.js';

export interface ProcessIdentity {
  readonly clusterId: bigint | undefined;
  readonly memberId: MemberId | undefined;
  readonly processId: bigint;
}

/**
 * Identifies the process at a peer URL. Both requests use one connection, so that one process responds to them.
 *
 * @throws GrpcError when no running member responds in time; MalformedMessageError when it names no process.
 */
export async function requestIdentity(
  context: PeerDependencies,
  url: string,
  timeoutMs: number,
): Promise<ProcessIdentity> {
  const channel = openPeerChannel(context, url);
  const request = async (path: string): Promise<Uint8Array> =>
    (await channel.unary(path, new Uint8Array(0), { timeoutMs })).message;
  try {
    const [members, probe] = await Promise.all([request(peerPaths.members), request(peerPaths.probe)]);
    const { header } = etcdserverpb.MemberListResponse.decode(members);
    return { clusterId: header?.cluster_id, memberId: header?.member_id, processId: processIdIn(probe) };
  } finally {
    void channel.close();
  }
}
