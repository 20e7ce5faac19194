import { ProtocolError } from '@conclave/protocol';
import { type MemberId } from '../../raft/message.js';
import { type RaftStatus } from '../../raft/status.js';
import { type QueryDone } from '../../replica/queries.js';
import { asProtocolError } from '../decode.js';
import { type MemberComponents } from '../member-components.js';

/** How often a leader checks whether it has heard all voters. */
const lookEveryMs = 10;

/**
 * Calls `work` as soon as the leader knows which voters are connected. A new leader does not know that yet.
 * It waits until it has heard each voter, or until a silent one has been silent for long enough to count as
 * such.
 */
export function whenSettled(parts: MemberComponents, reply: QueryDone, work: () => void): void {
  const { replica, health, clock } = parts;
  const look = (): void => {
    if (!replica.leads) return reply(ProtocolError.of('NotLeader'), undefined);
    const { confState, progress, id } = replica.status;
    const others = [...confState.voters, ...confState.outgoing].filter((voter) => voter !== id);
    health.observe(progress, clock.now());
    if (!health.isSettled(others, clock.now())) return void clock.after(lookEveryMs, look);
    try {
      work();
    } catch (error) {
      reply(asProtocolError(error), undefined);
    }
  };
  look();
}

/**
 * Before a leader is removed, it hands leadership over, and its successor makes the change. The answer "not
 * leader" makes the caller ask the successor. Otherwise the removed member could be the last one to know that
 * the change is committed, and the others would wait for its vote. If no member can take over, the leader
 * makes the change itself. After a failed transfer, it does so only if the others can elect a leader without the
 * removed members.
 */
export function handOverFirst(
  { transfer, replica }: MemberComponents,
  reply: QueryDone,
  propose: () => void,
  /** Other members that are being removed, too. */
  leaving: readonly MemberId[] = [],
): void {
  const heir = transfer.candidate(leaving);
  if (heir === undefined) return propose();
  transfer.handOver(heir, (isDone) => {
    if (isDone) reply(ProtocolError.of('NotLeader'), undefined);
    else if (keepsQuorum(replica.status, leaving)) propose();
    else reply(ProtocolError.of('Unhealthy'), undefined);
  });
}

function keepsQuorum({ id, confState: { voters } }: RaftStatus, leaving: readonly MemberId[]): boolean {
  const remaining = voters.filter((voter) => voter !== id && !leaving.includes(voter));
  return 2 * remaining.length > voters.length;
}
