import { type MemberId } from '../../../apps/server/src/engine/raft/message.js';
import { type PeerMessage } from '../../../apps/server/src/engine/replica/peer-message.js';
import { type CommittedLog } from '../checks/committed-log.js';

/** The end of a candidate's log. */
export interface LogEnd {
  readonly lastTerm: number;
  readonly lastIndex: number;
}

/** What one member has promised in its messages: its term, its votes and its entries. */
export class Promises {
  private term = 0;
  private readonly votes = new Map<number, MemberId>();
  /** By term, the index up to which the member has the log of that term's leader. */
  private readonly acknowledged = new Map<number, number>();
  /** By term, the last index that it has sent as the leader, which it may do before the entry is durable. */
  private readonly replicated = new Map<number, number>();

  get highestIndex(): number {
    return Math.max(0, ...this.acknowledged.values(), ...this.replicated.values());
  }

  record(message: PeerMessage): void {
    if (message.kind === 'pre-vote' || message.kind === 'pre-vote-reply') return;
    const { term } = message;
    const raise = (indexes: Map<number, number>, index: number): void =>
      void indexes.set(term, Math.max(indexes.get(term) ?? 0, index));
    this.term = Math.max(this.term, term);
    const candidate = candidateOf(message);
    if (candidate !== undefined) this.votes.set(term, candidate);
    if (message.kind === 'append-reply') raise(this.acknowledged, message.index);
    if (message.kind === 'append') raise(this.replicated, message.previousIndex + message.entries.length);
  }

  /** The last committed entry that the member has certainly acknowledged. */
  lastCommitted({ entries }: CommittedLog): number {
    const isAcknowledged = ({ term }: { readonly term: number }, index: number): boolean =>
      index <= (this.acknowledged.get(term) ?? 0);
    return entries.findLastIndex(isAcknowledged);
  }

  /** True if a member that remembered these promises would not send this message. */
  areBrokenBy(message: PeerMessage, logEndOf: (candidate: MemberId, term: number) => LogEnd): boolean {
    const { kind, term } = message;
    if (kind === 'append-reply' || kind === 'heartbeat-reply' || kind === 'read-index')
      return term < this.term;
    const candidate = candidateOf(message);
    if (candidate === undefined) return false;
    if (term < this.term || (this.votes.get(term) ?? candidate) !== candidate) return true;
    const { lastTerm, lastIndex } = logEndOf(candidate, term);
    return [...this.acknowledged, ...this.replicated].some(
      ([heldTerm, index]) => lastTerm < heldTerm || (lastTerm === heldTerm && lastIndex < index),
    );
  }
}

/** The member for which the sender votes with this message. */
function candidateOf(message: PeerMessage): MemberId | undefined {
  if (message.kind === 'vote') return message.from;
  return message.kind === 'vote-reply' && message.granted ? message.to : undefined;
}
