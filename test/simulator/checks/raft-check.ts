import { type Append, type Entry, type Message } from '../../../apps/server/src/engine/raft/message.js';
import { Violation } from '../world/violation.js';
import { type CommittedLog } from './committed-log.js';

/** What is known about the entry with one index and one term. */
interface KnownEntry {
  readonly previousTerm: number;
  readonly data: Uint8Array;
}

const isRaft: ReadonlySet<string> = new Set<Message['kind']>([
  'pre-vote',
  'pre-vote-reply',
  'vote',
  'vote-reply',
  'append',
  'append-reply',
  'append-rejection',
  'heartbeat',
  'heartbeat-reply',
  'read-index',
  'read-index-reply',
  'read-index-refusal',
  'stale-term',
]);

/**
 * Checks the properties of Raft in the messages alone, not in the state of the engine. A message binds its
 * sender even after a crash.
 */
export class RaftCheck {
  /** The member that claimed the newest term; 0 before the first claim. */
  leader = 0;
  term = 0;
  /** Called when a member leads a new term. */
  onLeader: (() => void) | undefined;
  /** Returns the last entry that a member has applied. */
  appliedBy: (member: number) => number = () => 0;
  private readonly leaders = new Map<number, number>();
  private readonly votes = new Map<string, bigint>();
  private readonly terms = new Map<number, number>();
  private readonly known = new Map<string, KnownEntry>();
  /** The terms of the entries that the present leader has sent, by index. */
  private readonly sentTerms = new Map<number, number>();
  /** The indexes of the membership changes that the present leader has sent. */
  private sentChanges: number[] = [];
  /** The highest commit index in any message so far. */
  private commit = 0;

  constructor(private readonly log: CommittedLog) {}

  /** The number of terms that had a leader. */
  get leaderTerms(): number {
    return this.leaders.size;
  }

  /** The member's disk has returned to an earlier state, and with it its term. */
  forgetTerm(member: number): void {
    this.terms.delete(member);
  }

  /** A forced recovery begins another history, which can reuse the terms and indexes of the old one. */
  reset(): void {
    this.leader = this.term = this.commit = 0;
    for (const known of [this.leaders, this.votes, this.terms, this.known, this.sentTerms]) known.clear();
    this.sentChanges = [];
  }

  /** A message leaves member `from`. */
  sent(from: number, message: { readonly kind: string; readonly term: number }): void {
    if (!isRaft.has(message.kind)) return;
    const raft = message as Message;
    this.checkTerm(from, raft);
    switch (raft.kind) {
      case 'heartbeat':
        this.claims(from, raft.term, raft.from);
        this.commits(from, raft.term, raft.commit);
        break;
      case 'append':
        this.claims(from, raft.term, raft.from);
        this.appends(raft);
        this.commits(from, raft.term, raft.commit);
        break;
      case 'vote':
        this.votesFor(from, raft.term, raft.from);
        break;
      case 'vote-reply':
        if (raft.granted) this.votesFor(from, raft.term, raft.to);
        break;
      default:
        break;
    }
  }

  /**
   * Checks R6: a member's term never decreases. A pre-vote and its grant are exceptions, because they name a
   * term that nobody is in yet.
   */
  private checkTerm(from: number, { kind, term }: Message): void {
    if (kind === 'pre-vote' || kind === 'pre-vote-reply') return;
    const before = this.terms.get(from) ?? 0;
    if (term < before)
      throw new Violation('R6', `member ${from} is back in term ${term} after term ${before}`);
    this.terms.set(from, term);
  }

  /**
   * Checks R1 (one leader per term) and R13: a member does not lead if it never had a vote, or if it knew
   * that it was removed before this term. It may not know of its removal yet.
   */
  private claims(member: number, term: number, id: bigint): void {
    const other = this.leaders.get(term);
    if (other === member) return;
    if (other !== undefined) throw new Violation('R1', `members ${other} and ${member} lead term ${term}`);
    const { configuration } = this.log;
    const removedIn = configuration.removed.get(id);
    if (removedIn === undefined && !configuration.mayLead(id))
      throw new Violation('R13', `member ${member} leads term ${term} without ever having had a vote`);
    if (removedIn !== undefined && removedIn <= this.appliedBy(member))
      throw new Violation(
        'R13',
        `member ${member} leads term ${term}, and knows that entry ${removedIn} removed it`,
      );
    this.leaders.set(term, member);
    if (term < this.term) return;
    this.term = term;
    this.leader = member;
    this.sentTerms.clear();
    this.sentChanges = [];
    this.onLeader?.();
  }

  /** Checks R6: a member votes once per term. */
  private votesFor(voter: number, term: number, candidate: bigint): void {
    const key = `${voter}@${term}`;
    const before = this.votes.get(key);
    if (before !== undefined && before !== candidate) {
      throw new Violation('R6', `member ${voter} votes for two members in term ${term}`);
    }
    this.votes.set(key, candidate);
  }

  private appends({ entries, previousTerm, term, commit }: Append): void {
    let before = previousTerm;
    for (const entry of entries) {
      this.checkMatching(entry, before);
      this.checkComplete(entry, term);
      before = entry.term;
      if (term !== this.term) continue;
      this.sentTerms.set(entry.index, entry.term);
      if (entry.kind === 'config') this.changes(entry, term, commit);
    }
  }

  /** Checks R9: a leader begins a membership change only when the one before is committed. */
  private changes({ index, term: entryTerm }: Entry, term: number, commit: number): void {
    const pending = this.sentChanges.filter(
      (other) => other < index && other > Math.max(commit, this.log.last),
    );
    this.sentChanges.push(index);
    if (entryTerm !== term || pending.length === 0) return;
    throw new Violation(
      'R9',
      `the members change at entry ${index}, and at ${pending[0]}, which is not committed`,
    );
  }

  /**
   * Checks Raft 5.4.2: a leader commits entries of earlier terms only together with one of its own. A former
   * leader may know of a commit that it told nobody. All other members know only what was told.
   */
  private commits(leader: number, term: number, commit: number): void {
    if (commit <= Math.max(this.commit, this.log.last)) return;
    this.commit = commit;
    const entryTerm = this.sentTerms.get(commit);
    if (term !== this.term || entryTerm === undefined || entryTerm === term) return;
    for (let led = entryTerm; led < term; led++) if (this.leaders.get(led) === leader) return;
    throw new Violation(
      'R4',
      `the leader of term ${term} commits entry ${commit} of term ${entryTerm} by counting`,
    );
  }

  /** Checks R3: an index and a term identify one entry, and all entries before it. */
  private checkMatching({ index, term, data }: Entry, previousTerm: number): void {
    const key = `${index}@${term}`;
    const known = this.known.get(key);
    if (known === undefined) {
      this.known.set(key, { previousTerm, data: data.slice() });
    } else if (known.previousTerm !== previousTerm || Buffer.compare(known.data, data) !== 0) {
      throw new Violation('R3', `there are two entries ${key}`);
    }
  }

  /** Checks R4: every later leader has the committed entries. */
  private checkComplete({ index, term, data }: Entry, leaderTerm: number): void {
    const committed = this.log.entries[index];
    if (index > this.log.last || leaderTerm <= committed.seenInTerm) return;
    if (committed.term === term && committed.data.equals(data)) return;
    throw new Violation(
      'R4',
      `the leader of term ${leaderTerm} has another entry ${index} than was committed`,
    );
  }
}
