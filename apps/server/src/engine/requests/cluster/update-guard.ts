import { etcdserverpb, GrpcStatus, ProtocolError } from '@conclave/protocol';
import { asProtocolError, decodeRequest } from '../decode.js';
import { type MemberComponents } from '../member-components.js';
import { type UnaryMethod } from '../method.js';
import { unary } from '../unary.js';
import { isQuorum, votersOf } from './membership.js';
import { normalisedUrls } from './peer-urls.js';

const responseTimeoutMs = 2_000;

/**
 * Extends `MemberUpdate`: if the caller requests it, an update that would end the quorum is rejected, because it
 * could not be undone. The server checks this, because only members have the certificates for peer URLs.
 */
export function withQuorumGuard(parts: MemberComponents, memberUpdate: UnaryMethod): UnaryMethod {
  return unary((bytes, reply, context) => {
    if (context.keepsQuorum !== true) return memberUpdate.call(bytes, context, reply);
    const { ID, peerURLs } = decodeRequest(etcdserverpb.MemberUpdateRequest, bytes);
    const update = { ID, peerURLs: normalisedUrls(peerURLs) };
    let isCanceled = false;
    context.onCancel = () => (isCanceled = true);
    void endsQuorum(parts, update).then((isHarmful) => {
      try {
        if (isCanceled) throw ProtocolError.of('Canceled');
        if (isHarmful) throw quorumNeeds(update);
        memberUpdate.call(etcdserverpb.MemberUpdateRequest.encode(update).finish(), context, reply);
      } catch (rejection) {
        reply(asProtocolError(rejection), undefined);
      }
    });
  });
}

/** One of two voters can only be moved by updating it while it runs, so smaller clusters are not checked. */
async function endsQuorum(
  parts: MemberComponents,
  { ID, peerURLs }: etcdserverpb.MemberUpdateRequest,
): Promise<boolean> {
  const voters = votersOf(parts).map((voter) => voter.ID);
  if (voters.length < 3 || !voters.includes(ID)) return false;
  const states = await Promise.all(voters.map((voter) => stateOf(parts, voter)));
  // A silent voter may only be paused, so the others must be a quorum even then. Impaired ones count in that case,
  // because they may be waiting for a new leader.
  const isSilent = states[voters.indexOf(ID)] === 'silent';
  const others = states.filter(
    (state, at) => voters[at] !== ID && (state === 'working' || (isSilent && state === 'impaired')),
  );
  if (isQuorum(others.length, voters.length)) return false;
  return (await parts.peers.respondsAt?.(ID, peerURLs, responseTimeoutMs)) !== true;
}

async function stateOf(
  { identity, peers }: MemberComponents,
  member: bigint,
): Promise<'working' | 'impaired' | 'silent'> {
  if (member === identity.memberId) return 'working';
  try {
    const condition = await peers.requestCondition(member, responseTimeoutMs);
    return condition.isWorking ? 'working' : 'impaired';
  } catch {
    return 'silent';
  }
}

function quorumNeeds({ ID, peerURLs }: etcdserverpb.MemberUpdateRequest): ProtocolError {
  return ProtocolError.unnamed(
    GrpcStatus.FailedPrecondition,
    `conclave: the quorum needs member ${ID.toString(16)}, which does not respond at ` +
      `${peerURLs.join(',')} (a clone does not count); nothing was changed; check the member and the URL, ` +
      'start the other voters first, or pass --force to stop all writes until it runs at that URL',
  );
}
