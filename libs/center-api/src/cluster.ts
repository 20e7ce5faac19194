import { type JobStatus } from './jobs.js';

// Times are milliseconds since the Unix epoch. An absent value is unknown.

/** A member's scheduled backups. */
export interface MemberBackup {
  readonly isEnabled: boolean;
  /** Absent if the member has no backup. */
  readonly lastSuccessAt?: number;
  /** True if the member has missed two backups in a row. */
  readonly isOverdue: boolean;
}

/** Why a member redirects its clients to other members. */
export type OutOfServiceCause = 'stalled' | 'lagging' | 'full' | 'damaged';

/** What the tokens of one app use in one environment. */
export interface AppUsage {
  readonly env: string;
  readonly app: string;
  /** The approximate size of its keys and their history. */
  readonly bytes: number;
  /** Rates cover ten seconds. */
  readonly writesPerSecond: number;
  readonly bytesPerSecond: number;
  readonly connections: number;
  readonly watches: number;
  /** True if a write was rejected in the last minute because the store is nearly full, and it still is. */
  readonly isLimited: boolean;
}

/** Keys under a granted prefix whose writer is unknown, for example after a restart. They count for no app. */
export interface PrefixUsage {
  readonly prefix: string;
  /** The approximate size of those keys and their history. */
  readonly bytes: number;
  /** True if a write was rejected in the last minute because this prefix fills the store. No app is marked for that. */
  readonly isLimited?: boolean;
}

/** The storage usage by app. */
export interface StoreUsage {
  /** The apps that the caller can view, largest first. */
  readonly apps: readonly AppUsage[];
  /** The ten largest, in that order. Only for administrators. */
  readonly prefixes?: readonly PrefixUsage[];
  /** False while the bytes are being counted after a restart. */
  readonly isComplete: boolean;
  /** True if history within the retention was compacted in the last ten minutes, and the store is still nearly full. */
  readonly compactsEarly: boolean;
  /** True if a retention is set. */
  readonly hasRetention?: boolean;
  /** The net growth over the last hour, but at most the last minute's growth. Absent for an hour after a start. */
  readonly growthBytesPerSecond?: number;
  /** The time until that growth reaches the quota. Absent without growth or a quota, and while early compaction keeps up. */
  readonly fullInSeconds?: number;
}

/** What a member reports about itself. Members exchange this as JSON, so new fields must be optional. */
export interface MemberReport {
  /** The Conclave version. A standalone config center sees only the etcd API version. */
  readonly version: string;
  /** The hexadecimal id of the leader that the member knows. */
  readonly leaderId?: string;
  /** Absent while the member serves clients. */
  readonly outOfService?: OutOfServiceCause;
  /** Present while the member has damaged data. Without a source for a repair, it keeps serving. */
  readonly isDamaged?: boolean;
  /** Present while other machines have full access without credentials, unless `--require-auth=false` is given. */
  readonly isOpen?: boolean;
  /** Present if the member takes backups, and its keyring is the default file in its data directory. */
  readonly hasKeyringOnDataDisk?: boolean;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  /** The bytes that count against the quota. */
  readonly databaseBytes: number;
  /** 0 if the quota is disabled. */
  readonly quotaBytes?: number;
  /** The 99th percentile of WAL sync latency. Absent if there was no sync in the last five minutes. */
  readonly syncP99Ms?: number;
  readonly backup?: MemberBackup;
  /** The days until the first of its certificates expires, rounded up; 0 or less after that. Absent above 14. */
  readonly certificateDaysLeft?: number;
  /** The jobs of the member's config center, while it runs. The API moves them to {@link ClusterStatus.jobs}. */
  readonly jobs?: readonly JobStatus[];
  /** Has all apps, with encoded names. The API merges it into {@link ClusterStatus.usage}. */
  readonly usage?: StoreUsage;
}

export interface ClusterMember {
  /** Hexadecimal. */
  readonly id: string;
  /** The id, if the member has never started. */
  readonly name: string;
  readonly clientUrls: readonly string[];
  readonly role: 'leader' | 'follower' | 'learner';
  readonly isReachable: boolean;
  /** The member has been unreachable at least since this time. */
  readonly unreachableSince?: number;
  /** Absent if the member is unreachable, or denies access to its status. */
  readonly report?: MemberReport;
  /** The number of committed entries that the member has not applied. */
  readonly lag?: number;
}

/** Learners do not vote, so they are not counted. */
export interface Quorum {
  readonly voters: number;
  readonly reachable: number;
  /** How many of the reachable voters are out of service. Absent if none is. */
  readonly outOfService?: number;
  readonly required: number;
  readonly hasLeader: boolean;
}

/** The newest scheduled backup of any member that reported one. */
export type ClusterBackup =
  | { readonly state: 'completed'; readonly at: number; readonly member: string }
  | { readonly state: 'never' | 'not-configured' | 'unknown' };

/** A condition that needs an operator. `member` is a member's name. */
export type ClusterProblem =
  | { readonly kind: 'no-leader' }
  | { readonly kind: 'corrupt' | 'no-space' | 'unreachable' | 'backup-overdue'; readonly member: string }
  | { readonly kind: 'damaged-data'; readonly member: string }
  | { readonly kind: 'open-access' | 'keyring-on-data-disk'; readonly member: string }
  | { readonly kind: 'all-damaged' }
  | { readonly kind: 'out-of-service'; readonly member: string; readonly cause: OutOfServiceCause }
  | { readonly kind: 'clock-skew'; readonly member: string; readonly seconds: number }
  | { readonly kind: 'certificate-expired'; readonly member: string }
  | { readonly kind: 'certificate-expiring'; readonly member: string; readonly days: number }
  | { readonly kind: 'app-limited'; readonly env: string; readonly app: string }
  | { readonly kind: 'early-compaction' }
  | {
      readonly kind: 'quota';
      readonly member: string;
      readonly percent: number;
      readonly hasRetention?: boolean;
    };

export interface ClusterStatus {
  /** The id of the member that serves this config center. Absent for a standalone config center. */
  readonly connectedId?: string;
  readonly members: readonly ClusterMember[];
  readonly quorum: Quorum;
  readonly backup: ClusterBackup;
  /** The most severe problem comes first. */
  readonly problems: readonly ClusterProblem[];
  /** Absent for a standalone config center. */
  readonly usage?: StoreUsage;
  /** The background jobs of all running config centers. A standalone center lists only its own. */
  readonly jobs?: readonly JobStatus[];
}

/** Rates and percentiles cover the time since the previous sample. */
export interface MetricsSample {
  readonly at: number;
  /** Key-value and lease requests of gRPC clients. */
  readonly requestsPerSecond?: number;
  /** Absent if there was no request. */
  readonly latencyP50Ms?: number;
  readonly latencyP99Ms?: number;
  readonly watchers: number;
  readonly leases: number;
  readonly databaseBytes: number;
  /** Absent if the quota is disabled. */
  readonly quotaBytes?: number;
}

/** The connected member's metrics over the last hour. A standalone config center has no samples. */
export interface ClusterMetrics {
  readonly from: number;
  readonly to: number;
  readonly samples: readonly MetricsSample[];
}
