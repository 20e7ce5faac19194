/** The possible states of a scheduled run. */
export const jobStates = ['running', 'succeeded', 'failed', 'lost', 'skipped', 'missed', 'unknown'] as const;

/**
 * `lost`: the instance exited or lost its connection during the run. `skipped`: an earlier run was in progress.
 * `missed`: no instance ran it. `unknown`: it was claimed without a record, or a restore of the store has undone its record.
 */
export type JobState = (typeof jobStates)[number];

/** A record keeps this many entries. Older runs stay while they are in progress, up to the same number again. */
export const jobEntriesMax = 20;

/** A release that an instance had when a run began. */
export interface JobRelease {
  /** `app/namespace`. */
  readonly name: string;
  readonly release: string;
  /** A prefix of its SHA-256, which stays the same when a rollout is promoted. */
  readonly hash: string;
  readonly isGray?: true;
}

/** One run, or one gap: consecutive times that were all skipped, missed or unknown. Times are Unix milliseconds. */
export interface JobEntry {
  readonly state: JobState;
  /** The scheduled time, the first one of a gap, or the time of a user's request. */
  readonly at: number;
  /** The last time of a gap. Absent when it has only one. */
  readonly until?: number;
  /** The number of times in a gap with `until`. Absent when there were too many to count. */
  readonly count?: number;
  /** Identifies a run. This and the following fields are absent for a gap. */
  readonly id?: string;
  readonly startedAt?: number;
  readonly durationMs?: number;
  readonly instance?: string;
  readonly releases?: readonly JobRelease[];
  /** The name and code of the error, never its message. */
  readonly error?: string;
  /** Absent for a run on time. `catch-up`: the time was missed at first. */
  readonly trigger?: 'catch-up' | 'request';
  /** The user who requested the run. */
  readonly by?: string;
}

export interface JobSchedule {
  readonly expression: string;
  /** An IANA name, or an offset such as `UTC+02:00`. */
  readonly timeZone: string;
  readonly isEnabled: boolean;
}

/** The history of one job. Instances write it, so it is untrusted input. */
export interface JobRecord {
  /** `once`: each time is claimed. `leader`: the leader of an election runs it. */
  readonly kind: 'once' | 'leader';
  /** Those of the last writer, if it has them. */
  readonly app?: string;
  readonly env?: string;
  readonly schedule: JobSchedule;
  /** For a schedule from configuration, the revision of the releases that have set it. */
  readonly configRevision?: bigint;
  /** When the schedule was stored. */
  readonly since: number;
  /** Every scheduled time after `since`, and up to this one, has had an entry. */
  readonly through: number;
  /** The first scheduled time after `through`. Absent when the job is disabled. */
  readonly nextAt?: number;
  /** How late a run may begin. */
  readonly graceMs: number;
  /** Only times after this one are caught up. Absent for a job without `catchUp`. */
  readonly catchUpSince?: number;
  /** When an instance last wrote the record, which it does at least daily. */
  readonly seenAt: number;
  /** A restore changes it. */
  readonly clusterId: bigint;
  /** Oldest first, in the order of their first write. */
  readonly entries: readonly JobEntry[];
  readonly lastSuccess?: JobEntry;
  readonly lastFailure?: JobEntry;
}

const retentionMs = 30 * 86_400_000;

/** When the record of a job that no instance has any more is deleted. */
export function jobExpiresAt({ seenAt, nextAt = 0 }: JobRecord): number {
  return Math.max(seenAt, nextAt) + retentionMs;
}

/** No store reaches this revision by writes: at a million per second, that takes 31 years. */
const restoredRevisionMin = 10n ** 15n;

/**
 * The time of the newest snapshot restore, which sets the revision to the time in microseconds. A thousand later
 * writes add a millisecond. It is 0 for a store that was never restored in that way.
 */
export function lastRestoreAt(revision: bigint): number {
  return revision < restoredRevisionMin ? 0 : Number(revision / 1_000n);
}

/**
 * Ends the runs whose instances are gone. A result that such an instance writes later takes precedence.
 *
 * @param active the IDs of the `active` rows, at the same revision as the record.
 * @param restoredAt a run that began before it may have ended after the snapshot.
 */
export function withEndedRuns(record: JobRecord, active: ReadonlySet<string>, restoredAt: number): JobRecord {
  const stateOf = ({ id = '', startedAt = 0 }: JobEntry): JobState => {
    if (active.has(id)) return 'running';
    return startedAt <= restoredAt ? 'unknown' : 'lost';
  };
  const entries = record.entries.map((entry) =>
    entry.state === 'running' ? { ...entry, state: stateOf(entry) } : entry,
  );
  return { ...record, entries };
}
