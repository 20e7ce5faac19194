import { type SnapshotCopy } from '../backend/backend.js';
import { type MemberId } from '../raft/message.js';
import { type Answerer } from './leader-link.js';
import { type ReceivedSnapshot } from './peer-transport.js';

/** What a replica needs from ../damage. */
export interface DataChecks {
  /** Returns the steps that must run between a `MemberAttributes` entry and the next one. */
  marked(index: number): Iterator<void> | undefined;
  /** Compares this member's rows with the others'. It precedes the flush for a snapshot. */
  compare(receiver: MemberId): Promise<void>;
  /** Writes a snapshot for another member. @throws SnapshotError if it could spread damage */
  copyFor(receiver: MemberId, path: string): Promise<SnapshotCopy>;
  /** @throws SnapshotError if the snapshot has damage that this member does not have */
  admit(snapshot: ReceivedSnapshot): Promise<void>;
  /** A snapshot has replaced all rows. */
  replaced(): void;
}

/** The callbacks of a replica. */
export interface ReplicaListener {
  /** This member leads in this term. Undefined means that it no longer leads. */
  readonly leadershipChanged: (term: number | undefined) => void;
  /** A leader is known now. */
  readonly leaderKnown: () => void;
  /** A snapshot from the leader replaced this member's data. */
  readonly restored: () => void;
  /** This member's data is in doubt, so it must send its clients away and call `abandonRequests`. */
  readonly doubted: () => void;
  /** The disk has no room for the next log segment, for a flush, or for a snapshot from the leader. */
  readonly noSpace: () => void;
  readonly checks: () => DataChecks;
  /** Called at each tick. */
  readonly ticked: () => void;
  /** Called once when the member cannot continue. The process must end then. */
  readonly failed: (error: Error) => void;
  /** Answers questions of other members while this one leads. */
  readonly answer: Answerer;
  /** True for a learner that this member will promote once it has caught up. */
  readonly awaitsPromotion: (id: MemberId) => boolean;
}
