/** Identity of a member: the full unsigned 64 bits. 0n means "none". */
export type MemberId = bigint;

/** No member: the vote is not given, or no leader is known. */
export const noMember: MemberId = 0n;

export type EntryKind = 'normal' | 'config';

/**
 * One entry of the replicated log. Indexes and terms are counters from 1, held as safe integers; only
 * identities are bigint.
 */
export interface Entry {
  readonly index: number;
  readonly term: number;
  /**
   * `normal`: a command for the state machine (empty data: a new leader's first entry). `config`: a
   * membership change.
   */
  readonly kind: EntryKind;
  readonly data: Uint8Array;
}

/** What a member must not forget. It is durable before any message leaves that implies it (Raft figure 2). */
export interface HardState {
  readonly term: number;
  readonly vote: MemberId;
  readonly commit: number;
}

/**
 * The members of a configuration. `outgoing` is non-empty only while a joint configuration is in force. All
 * lists are empty on a member that is joining a cluster and has not installed its first snapshot.
 */
export interface ConfState {
  readonly voters: readonly MemberId[];
  readonly learners: readonly MemberId[];
  readonly outgoing: readonly MemberId[];
  readonly learnersNext: readonly MemberId[];
  readonly autoLeave: boolean;
}

/** The fields of every message. `term` is the sender's, except where a kind of message says otherwise. */
export interface Envelope {
  readonly from: MemberId;
  readonly to: MemberId;
  readonly term: number;
}

/**
 * Asks whether the receiver would vote for the sender (thesis 9.6). It changes no one's term. `term` is the
 * term in which the sender would campaign, one above its own.
 */
export interface PreVote extends Envelope {
  readonly kind: 'pre-vote';
  readonly lastIndex: number;
  readonly lastTerm: number;
}

/** When granted, `term` is the one of the request. When refused, it is the sender's own. */
export interface PreVoteReply extends Envelope {
  readonly kind: 'pre-vote-reply';
  readonly granted: boolean;
}

/**
 * RequestVote (Raft figure 2). `transfer` is true when the leader itself asked the sender to campaign.
 * Members that heard the leader a moment ago may then vote all the same (thesis 4.2.3).
 */
export interface Vote extends Envelope {
  readonly kind: 'vote';
  readonly lastIndex: number;
  readonly lastTerm: number;
  readonly transfer: boolean;
}

export interface VoteReply extends Envelope {
  readonly kind: 'vote-reply';
  readonly granted: boolean;
}

/**
 * AppendEntries (Raft figure 2), with or without entries. Their indexes begin at `previousIndex + 1`, without
 * a gap.
 */
export interface Append extends Envelope {
  readonly kind: 'append';
  readonly previousIndex: number;
  readonly previousTerm: number;
  readonly entries: readonly Entry[];
  readonly commit: number;
}

/** The sender's log equals the leader's up to `index`, and is durable up to there. */
export interface AppendReply extends Envelope {
  readonly kind: 'append-reply';
  readonly index: number;
}

/**
 * The sender's log lacks the leader's entry at `previousIndex`. `hintIndex` is the last index at or below it
 * at which both logs can still agree, and `hintTerm` is the term there in the sender's log. With both, the
 * leader skips whole terms (Raft 5.3).
 */
export interface AppendRejection extends Envelope {
  readonly kind: 'append-rejection';
  readonly previousIndex: number;
  readonly hintIndex: number;
  readonly hintTerm: number;
  /**
   * The sender is joining: it has neither log nor configuration, and needs a snapshot. The log alone, even
   * from its first entry on, would not do, because no entry holds what the cluster was founded with.
   */
  readonly needsSnapshot: boolean;
}

/**
 * `commit` never exceeds what the receiver has acknowledged. `readSequence` names the newest read round (see
 * {@link ReadIndexReply}); 0 when no read waits.
 */
export interface Heartbeat extends Envelope {
  readonly kind: 'heartbeat';
  readonly commit: number;
  readonly readSequence: number;
}

/** `readSequence` is that of the heartbeat that this message answers. */
export interface HeartbeatReply extends Envelope {
  readonly kind: 'heartbeat-reply';
  readonly readSequence: number;
}

/**
 * A follower asks its leader for a read index. `request` is a number that the follower never uses twice; the
 * leader only sends it back.
 */
export interface ReadIndexRequest extends Envelope {
  readonly kind: 'read-index';
  readonly request: number;
}

/**
 * The answer to a read request. A quorum confirmed the leader in round (`term`, `sequence`), which began
 * after the request had arrived. `index` was the commit index when the round began. The leader never uses a
 * sequence twice. Sequence 0 means that no round was needed, because the leader and the sender of the request
 * are a quorum.
 */
export interface ReadIndexReply extends Envelope {
  readonly kind: 'read-index-reply';
  readonly request: number;
  readonly sequence: number;
  readonly index: number;
}

/** The receiver of the read request does not lead, or lost its leadership while the request waited. */
export interface ReadIndexRefusal extends Envelope {
  readonly kind: 'read-index-refusal';
  readonly request: number;
}

/**
 * The answer to every request of a lower term. It makes a leader step down after a quorum went on to a later
 * term. It also helps a member whose own term is ahead of the leader's: the leader learns of that term
 * (thesis 9.6 with check-quorum).
 */
export interface StaleTerm extends Envelope {
  readonly kind: 'stale-term';
}

/**
 * The entry at `index` with term `entryTerm` is committed. A leader sends this when it has no entries to send.
 *
 * It also accompanies a rejected vote, because the candidate may still use an outdated configuration. Former
 * members have longer logs, so they would reject it for ever. With this message it applies the change instead.
 */
export interface Committed extends Envelope {
  readonly kind: 'committed';
  readonly index: number;
  readonly entryTerm: number;
}

/** The leader hands over to the receiver, which holds the whole log and campaigns at once (thesis 3.10). */
export interface TimeoutNow extends Envelope {
  readonly kind: 'timeout-now';
}

/**
 * A snapshot has arrived and is intact on this member's disk. The host of the receiver makes this message; it
 * never travels. A `snapshot` message that came over the network must not be stepped. The sender of the
 * snapshot led when it was asked for it, and `term` is a term in which it was since.
 */
export interface Snapshot extends Envelope {
  readonly kind: 'snapshot';
  /** The last entry that the snapshot holds, and its term. */
  readonly index: number;
  readonly snapshotTerm: number;
  /** The configuration in force at `index`. */
  readonly confState: ConfState;
}

/**
 * Everything that members say to each other, and {@link Snapshot}, which the receiving host makes itself.
 * Messages are plain data and never change.
 */
export type Message =
  | PreVote
  | PreVoteReply
  | Vote
  | VoteReply
  | Append
  | AppendReply
  | AppendRejection
  | Heartbeat
  | HeartbeatReply
  | ReadIndexRequest
  | ReadIndexReply
  | ReadIndexRefusal
  | StaleTerm
  | Committed
  | TimeoutNow
  | Snapshot;

/** The overhead that is counted for an entry beside its data, in messages and in memory. */
const entryOverheadBytes = 32;

/** The size of an entry as message limits, the window of appends and the retained log count it. */
export function entryBytes(entry: Entry): number {
  return entry.data.byteLength + entryOverheadBytes;
}
