import { type etcdserverpb } from '@conclave/protocol';
import { type PendingRestore } from './apply/restore-state.js';
import { type AutoCompactionOptions, type CompactionClock } from './replica/auto-compaction.js';
import { type RestoreOptions } from './replica/restore-completion.js';
import { type RequestLimits } from './requests/member-components.js';

/** A member of a cluster that is being founded. */
export interface FoundingMember {
  readonly id: bigint;
  readonly name: string;
  readonly peerUrls: readonly string[];
}

/** The cluster as of the store's last flush, before a start changes it. */
export interface StoredCluster {
  readonly members: readonly etcdserverpb.Member[];
  readonly pendingRestore: PendingRestore | undefined;
  /** True if this start is about to remove the other members. */
  readonly forcesNewCluster: boolean;
}

/** The options of a member's engine. The caller has validated them. */
export interface EngineOptions {
  /**
   * The directory for this member's log (`wal`), snapshots (`snap`), store (`db`) and compaction
   * schedule. It must hold nothing else.
   */
  readonly directory: string;
  /** Another directory for the log, for example on a disk of its own. */
  readonly walDirectory?: string;
  readonly name: string;
  readonly clusterId: bigint;
  readonly memberId: bigint;
  /**
   * All members of a new cluster, including this one. Every founder must get the same list. It is empty when
   * this member joins a running cluster. The member then starts without a configuration and follows the
   * leader. Used only on the first start.
   */
  readonly foundingMembers: readonly FoundingMember[];
  /**
   * True when this member is the survivor of its cluster and must continue alone. Refused when it has no
   * data.
   */
  readonly forcesNewCluster?: boolean | undefined;
  /** Makes a forced new cluster raise its revision, as after a restore: by an amount, or to the time. */
  readonly forcedBump?: number | 'time' | undefined;
  /** Makes a forced new cluster register `peerUrls`, because the survivor may have moved. */
  readonly adoptsPeerUrls?: boolean | undefined;
  /** Where the member records that its data must not rejoin the cluster. Without it, a restart forgets that. */
  readonly quarantineFile?: string | undefined;
  /** Rejects to prevent the start. It runs before the log is opened, so no data has changed then. */
  readonly checkCluster?: ((stored: StoredCluster) => Promise<void>) | undefined;
  /** Default: no grace period and no changes. */
  readonly restore?: RestoreOptions | undefined;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  /** The length of a Raft tick, and the interval of a leader's heartbeats. */
  readonly heartbeatMs: number;
  readonly electionMs: number;
  readonly limits: RequestLimits;
  /** The clock of automatic compaction, which starts once that is checked. Default: the platform's. */
  readonly retentionClock?: CompactionClock & { readonly checked: Promise<void> };
  readonly autoCompaction: AutoCompactionOptions;
  /** Where the alarm marker and the samples for early compaction are saved. Without it, a restart loses both. */
  readonly spaceDirectory?: string | undefined;
  /** The number of log rows that a compaction processes between two turns. Default 2,000. */
  readonly compactionRowsPerSlice?: number | undefined;
  /**
   * True when learners become voters automatically as soon as they are in sync. By default an operator must
   * promote them.
   */
  readonly promotesLearners?: boolean | undefined;
  /** Where the ID of a learner that was added as a second voter is saved. Without it, a restart loses the ID. */
  readonly promotionFile?: string | undefined;
  /** True to serve nobody while the store has no authentication. */
  readonly requiresAuth?: boolean | undefined;
  /** The pause between two scans for damage. Default: the member checks neither its rows nor its snapshots. */
  readonly scanIntervalMs?: number | undefined;
  readonly watchProgressIntervalMs: number;
  /**
   * The interval at which the leader stores the remaining time of long leases. Leases with shorter TTLs start
   * again with every new leader. Default 300 s.
   */
  readonly leaseCheckpointIntervalSeconds?: number | undefined;
  /** How long a login is valid after its last use. Default 300 s. */
  readonly authTokenTtlSeconds?: number | undefined;
  /** The size of a log segment. */
  readonly walSegmentBytes: number;
  /** The size of each of the two batches of the log, at least 4 KiB. Default 4 MiB. */
  readonly walBatchBytes?: number | undefined;
  /**
   * The number of applied entries that are kept for members that lag. A member that lags further gets a
   * snapshot. Default 5,000.
   */
  readonly retainedEntries?: number | undefined;
  /** The same for a member whose connection has not failed. Default 100,000. */
  readonly maxRetainedEntries?: number | undefined;
}
