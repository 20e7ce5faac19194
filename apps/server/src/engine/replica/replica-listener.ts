import { type Answerer } from './leader-link.js';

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
  /** Called at each tick. */
  readonly ticked: () => void;
  /** Called once when the member cannot continue. The process must end then. */
  readonly failed: (error: Error) => void;
  /** Answers questions of other members while this one leads. */
  readonly answer: Answerer;
}
