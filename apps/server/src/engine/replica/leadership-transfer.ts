import { type Clock } from '../platform/clock.js';
import { type MemberId } from '../raft/message.js';
import { type RaftStatus } from '../raft/raw-node.js';
import { type Replica } from './replica.js';

/** How often to check whether another member leads. */
const lookEveryMs = 10;

/** True when this member alone is a quorum. */
export function isSoleVoter({ id, confState: { voters, outgoing } }: RaftStatus): boolean {
  return voters.length === 1 && voters[0] === id && outgoing.length === 0;
}

/**
 * The voter with the longest log that was heard from recently, except the leader itself. Undefined when there
 * is none.
 *
 * Each quorum check marks all members inactive until their next response. If no candidate has responded yet,
 * the period before the check decides.
 */
export function heirOf(
  { id, confState, progress }: RaftStatus,
  leaving: readonly MemberId[] = [],
): MemberId | undefined {
  const voters = progress
    .filter(({ member }) => member !== id && confState.voters.includes(member) && !leaving.includes(member))
    .sort((a, b) => b.match - a.match);
  const heir = voters.find((voter) => voter.recentActive) ?? voters.find((voter) => voter.previouslyActive);
  return heir?.member;
}

/** Hands leadership to another member and waits until that one leads. */
export class LeadershipTransfer {
  constructor(
    private readonly replica: Replica,
    private readonly clock: Clock,
    private readonly electionMs: number,
  ) {}

  /** The best successor, except those that are leaving. Undefined when there is none. */
  candidate(leaving: readonly MemberId[] = []): MemberId | undefined {
    return heirOf(this.replica.status, leaving);
  }

  /** True when leadership can be handed to this member. */
  isVoter(member: MemberId): boolean {
    return this.replica.status.confState.voters.includes(member);
  }

  /**
   * Hands leadership over before this member is removed or stops. Like `transfer`, with a limit of two
   * election timeouts.
   */
  handOver(to: MemberId, done: (isDone: boolean) => void): void {
    this.transfer(to, 2 * this.electionMs, done);
  }

  /** Calls back with true when `to` leads, or with false when it does not lead within `withinMs`. */
  transfer(to: MemberId, withinMs: number, done: (isDone: boolean) => void): void {
    if (this.replica.leader === to) return done(true);
    const until = this.clock.now() + withinMs;
    let isBegun = this.replica.transferLeadership(to);
    const look = (): void => {
      if (this.replica.leader === to) return done(true);
      if (this.clock.now() >= until) return done(false);
      // The consensus core gives an attempt up after an election timeout. If this member still leads then, it
      // tries again.
      if (!isBegun && this.replica.leads) isBegun = this.replica.transferLeadership(to);
      this.clock.after(lookEveryMs, look);
    };
    look();
  }
}
