import { etcdserverpb, joined } from '@conclave/protocol';
import { type Engine } from '../engine/engine.js';
import { type ClusterView } from '../peer/member-list.js';

const memberList = '/etcdserverpb.Cluster/MemberList';

/**
 * Returns the members that this one knows, encoded as the answer to MemberList; undefined when it knows none.
 * This needs no quorum. So a member can join a cluster that has no quorum without it.
 */
export function listMembers(engine: Pick<Engine, 'methods'>): Promise<Uint8Array | undefined> {
  const method = engine.methods.get(memberList);
  if (method?.kind !== 'unary') return Promise.resolve(undefined);
  // A joining member has no user. The peer port is protected by peer certificates instead.
  const context = { token: undefined, isOwn: true, requireLeader: false, onCancel: undefined };
  return new Promise((resolve) => {
    method.call(new Uint8Array(0), context, (error, pieces) => {
      const response = pieces && joined(pieces);
      const isKnown = error === undefined && response !== undefined && decode(response).members.length > 0;
      resolve(isKnown ? response : undefined);
    });
  });
}

export async function viewMembers(engine: Pick<Engine, 'methods'>): Promise<ClusterView | undefined> {
  const response = await listMembers(engine);
  if (response === undefined) return undefined;
  const { header, members } = decode(response);
  return { clusterId: header?.cluster_id ?? 0n, memberId: header?.member_id ?? 0n, members };
}

export async function memberNames(engine: Pick<Engine, 'methods'>): Promise<readonly string[]> {
  return (await viewMembers(engine))?.members.map(({ name }) => name) ?? [];
}

function decode(response: Uint8Array): etcdserverpb.MemberListResponse {
  return etcdserverpb.MemberListResponse.decode(response);
}
