import { type ConfState, type Entry, type HardState, type MemberId, type Message } from './message.js';

export type RoleName = 'follower' | 'pre-candidate' | 'candidate' | 'leader';

/**
 * A batch for the disk. The host writes batches in the order in which it took them. Several may be under way.
 * The host calls `RawNode.persisted(id)` in the same order, each time when the whole batch is durable.
 */
export interface PersistBatch {
  /** Counts from 1 since the start of the member. */
  readonly id: number;
  /**
   * The new hard state, or undefined when it did not change. It is written after the entries, so that a crash
   * in the middle of the batch never leaves a commit index beyond the last entry.
   */
  readonly hardState: HardState | undefined;
  /**
   * The entries to append. If the first index is not above the last one written, they replace everything from
   * that index on. The disk must drop the old entries together with this append.
   */
  readonly entries: readonly Entry[];
  /** Messages that may leave only when this batch, and so every earlier one, is durable. */
  readonly messages: readonly Message[];
  /**
   * False when this batch needs no sync of its own: only the commit index moved, past no membership change, or
   * `messages` wait for earlier batches.
   */
  readonly mustSync: boolean;
}

/** The answer to one `readIndex` call. Every call gets exactly one. */
export type ReadResult =
  | {
      readonly kind: 'index';
      readonly request: bigint | number;
      /** When this index is applied, the read sees every write that was acknowledged before the call. */
      readonly index: number;
    }
  | { readonly kind: 'rejected'; readonly request: bigint | number; readonly reason: ReadRejection };

/**
 * Why a read was rejected.
 *
 * - `no-leader`: this member knows no leader to ask.
 * - `leader-changed`: the leader or the term changed while the read waited.
 * - `timeout`: the leader did not answer within an election timeout, so the request or the reply was lost.
 */
export type ReadRejection = 'no-leader' | 'leader-changed' | 'timeout';

/**
 * The present role, sent after one or more changes. Compare the term to notice that leadership was lost and
 * won again since the last `takeWork`.
 */
export interface RoleChange {
  readonly role: RoleName;
  readonly term: number;
  /** 0n when no leader is known. */
  readonly leader: MemberId;
}

/** A member needs a snapshot, because the log no longer holds what it lacks. */
export interface SnapshotRequest {
  readonly to: MemberId;
}

/**
 * A received snapshot replaces everything that this member has. The host makes the snapshot the state machine
 * and restarts the log behind `index`, both durably, and then calls `RawNode.installed(index)`.
 */
export interface SnapshotInstall {
  readonly index: number;
  readonly term: number;
  readonly confState: ConfState;
}

/**
 * Everything that the host has to do since it last asked. The parts of one Work can be done in any order,
 * except as {@link PersistBatch.messages} says.
 */
export interface Work {
  readonly persist: PersistBatch | undefined;
  /**
   * Messages that may leave at once. What they imply is durable already, or they carry a leader's entries,
   * which may travel while the leader writes them.
   */
  readonly messages: readonly Message[];
  /**
   * Committed entries, which are also durable on this member. The host applies them in this order and then
   * calls `RawNode.applied`. For each entry of kind `config` it first calls `RawNode.applyConfChange`.
   */
  readonly committed: readonly Entry[];
  readonly reads: readonly ReadResult[];
  readonly roleChange: RoleChange | undefined;
  /**
   * The members that need a snapshot. The host sends one to each and calls `RawNode.snapshotSent`. A member
   * is not listed again before that.
   */
  readonly snapshots: readonly SnapshotRequest[];
  /**
   * A received snapshot to install. The host first writes and acknowledges the batches taken earlier, and
   * finishes or gives up what it was applying. Then it installs the snapshot and calls `RawNode.installed`.
   * Until then no Work holds anything to persist or to apply, and the member does not campaign.
   */
  readonly install: SnapshotInstall | undefined;
}

/**
 * Why a proposal was dropped. A dropped proposal never takes effect.
 *
 * - `not-leader`: this member does not lead, or is about to stop leading because it was removed.
 * - `too-many-uncommitted`: see `RaftConfig.maxUncommittedBytes`. The caller may try again later.
 * - `config-change-pending`: a membership change is uncommitted or unapplied, a joint configuration is in
 *   force, or no entry of this leader's term is committed yet. The caller may try again later.
 * - `transferring`: leadership is being handed over.
 */
export type DropReason = 'not-leader' | 'too-many-uncommitted' | 'config-change-pending' | 'transferring';

/**
 * The place of the proposal in the log, or why it was dropped. Another leader may still overwrite the entry.
 */
export type ProposeResult =
  | { readonly index: number; readonly term: number; readonly dropped?: undefined }
  | { readonly dropped: DropReason; readonly leader: MemberId };
