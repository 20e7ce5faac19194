import { assert } from '../platform/assert.js';
import { type ConfState, type Entry, type HardState, type MemberId, noMember } from './message.js';

/**
 * The only source of chance in the core. It decides election timeouts and the first number of forwarded
 * reads.
 */
export interface RaftRandom {
  /**
   * A whole number in [0, bound). `bound` is between 1 and 2^48. Two starts of one member must not draw the
   * same sequence.
   */
  below(bound: number): number;
}

/** How one member behaves. Times are counted in calls of `tick()`; the host decides how long a tick is. */
export interface RaftConfig {
  /** This member; never 0n. */
  readonly id: MemberId;
  /**
   * The election timeout. A follower campaigns after hearing no leader for one to two of these. A voter that
   * heard its leader within one refuses its vote to others. A leader that heard no quorum within one steps
   * down. Must be above `heartbeatTicks`.
   */
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
  readonly random: RaftRandom;
  /**
   * The window of unacknowledged appends to one member: the number of messages, and the bytes of their
   * entries.
   */
  readonly maxInflightMessages: number;
  readonly maxInflightBytes: number;
  /** The limit for the entries of one append, in bytes. A single entry is sent however large it is. */
  readonly maxMessageBytes: number;
  /**
   * The limit for proposed data that is not committed yet, in bytes. Proposals above it are dropped, but a
   * single proposal is always taken.
   */
  readonly maxUncommittedBytes: number;
  /**
   * How many applied entries `compact` keeps for members that lag, as long as they total at most
   * `maxRetainedBytes`.
   */
  readonly retainedEntries: number;
  /** A leader keeps up to so many for a member that it replicates to, while that member lacks them. Default: no more. */
  readonly maxRetainedEntries?: number;
  readonly maxRetainedBytes: number;
}

/**
 * What the host read from its disk at the start. A fresh member has term 0, an empty log and its initial
 * configuration.
 */
export interface RecoveredState {
  readonly hardState: HardState;
  /**
   * The configuration in force at `applied`. It is empty on a member that joins a running cluster and has not
   * installed its first snapshot. Such a member takes a snapshot from any leader, and never campaigns.
   */
  readonly confState: ConfState;
  /** The last entry that is only in the snapshot: `entries` begin at `snapshotIndex + 1`. */
  readonly snapshotIndex: number;
  readonly snapshotTerm: number;
  readonly entries: readonly Entry[];
  /**
   * The last entry that the state machine has applied; at least `snapshotIndex`. It may exceed
   * `hardState.commit`, which is written late.
   */
  readonly applied: number;
}

/**
 * @throws AssertionError when a value is out of range. The host checks its options before, so this is a bug.
 */
export function assertConfig(config: RaftConfig): void {
  assert(config.id > noMember, 'the member id is above 0');
  assert(config.heartbeatTicks >= 1, 'heartbeatTicks is at least 1');
  assert(config.electionTicks > config.heartbeatTicks, 'electionTicks exceeds heartbeatTicks');
  assert(config.maxInflightMessages >= 1, 'maxInflightMessages is at least 1');
  assert(config.maxInflightBytes >= 1, 'maxInflightBytes is at least 1');
  assert(config.maxMessageBytes >= 1, 'maxMessageBytes is at least 1');
  assert(config.maxUncommittedBytes >= 1, 'maxUncommittedBytes is at least 1');
  assert(config.retainedEntries >= 0, 'retainedEntries is not negative');
  assert(config.maxRetainedBytes >= 0, 'maxRetainedBytes is not negative');
}
