import { etcdserverpb, GrpcStatus, ProtocolError } from '@conclave/protocol';
import { CommandKind } from '../../apply/command.js';
import { nobody } from '../../auth/caller.js';
import { asProtocolError, decodeRequest } from '../decode.js';
import { type MemberComponents } from '../member-components.js';
import { type UnaryMethod } from '../method.js';
import { unary } from '../unary.js';
import { addedMemberId, startedOf, votersOf } from './membership.js';
import { normalisedUrls } from './peer-urls.js';

/** How long an addition waits for the previous one, because a script may just have started that member. */
const waitMaxMs = 5_000;
const retryMs = 50;

/**
 * Extends `MemberAdd`: if the caller allows it, a second voter joins as a learner, so that the first one keeps its
 * quorum. `--max-learners` does not apply, because the caller requested a voter.
 */
export function withLearnerFirst(parts: MemberComponents, memberAdd: UnaryMethod): UnaryMethod {
  const { replica, machine, pendingPromotion, clock, header } = parts;
  return unary((bytes, reply, context) => {
    if (context.allowsLearnerFirst !== true) return memberAdd.call(bytes, context, reply);
    const request = decodeRequest(etcdserverpb.MemberAddRequest, bytes);
    if (request.isLearner) return memberAdd.call(bytes, context, reply);
    const peerURLs = normalisedUrls(request.peerURLs);
    const deadline = clock.now() + waitMaxMs;
    let isCanceled = false;
    context.onCancel = () => (isCanceled = true);

    const retryLater = (): void => void clock.after(retryMs, attempt);

    const decide = (): void => {
      if (isCanceled) throw ProtocolError.of('Canceled');
      const voters = votersOf(parts);
      const mayWait = clock.now() < deadline;
      // The second voter counts as started only a moment after its promotion.
      if (mayWait && voters.length === 2 && startedOf(voters).length < 2) return retryLater();
      if (voters.length > 1)
        return memberAdd.call(etcdserverpb.MemberAddRequest.encode(request).finish(), context, reply);
      const ID = addedMemberId(peerURLs, clock.wall());
      const member = etcdserverpb.Member.fromPartial({ ID, peerURLs, isLearner: true });
      machine.membership.check(CommandKind.MemberAdd, member);
      if (pendingPromotion.isBusy) {
        if (mayWait) return retryLater();
        throw stillJoining(pendingPromotion.learner);
      }
      context.wasPassedOn = true;
      pendingPromotion.add(context.caller ?? nobody, member, (error, body) =>
        reply(error, body && header.response(0, body)),
      );
    };

    // A stale member list could show a voter that has been removed.
    const attempt = (): void =>
      replica.linearizable((error) => {
        if (error !== undefined) return reply(error, undefined);
        try {
          decide();
        } catch (rejection) {
          reply(asProtocolError(rejection), undefined);
        }
      });

    void pendingPromotion.idle().then(attempt);
  });
}

function stillJoining(learner: etcdserverpb.Member | undefined): ProtocolError {
  const id = learner?.ID.toString(16);
  const message =
    id === undefined
      ? 'another member is being added; nothing was changed; check `conclave member list`, and retry'
      : `member ${id} was added earlier and has not caught up; nothing was changed; ` +
        `start it and retry, or run \`conclave member remove ${id}\``;
  return ProtocolError.unnamed(GrpcStatus.FailedPrecondition, `conclave: ${message}`);
}
