import { etcdserverpb } from '@conclave/protocol';
import { CommandKind } from '../../apply/command.js';
import { ownMember } from '../../auth/caller.js';
import { isLearnerReady } from './membership.js';
import { type MemberComponents } from '../member-components.js';

const lookEveryMs = 1_000;

/** Promotes a learner to voter as soon as it is in sync with the leader, without a request. */
export class AutoPromotion {
  private nextLookMs = 0;
  private isUnderway = false;

  constructor(private readonly parts: MemberComponents) {}

  /** Must be called only on the leader. */
  tick(): void {
    const { machine, replica, clock } = this.parts;
    const now = clock.now();
    if (this.isUnderway || now < this.nextLookMs) return;
    this.nextLookMs = now + lookEveryMs;
    const learner = machine.cluster.members.find(
      ({ ID, isLearner }) => isLearner && isLearnerReady(this.parts, ID),
    );
    // A learner that has not published its name may not be running yet.
    if (learner === undefined || learner.name === '') return;
    this.isUnderway = true;
    const member = etcdserverpb.Member.fromPartial({ ID: learner.ID });
    replica.proposeChange(
      ownMember,
      { kind: CommandKind.MemberPromote, member },
      () => (this.isUnderway = false),
    );
  }
}
