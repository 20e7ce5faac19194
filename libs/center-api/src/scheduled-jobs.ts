import { type JobSchedule, type JobState } from '@conclave/config-model';
import { type CoordinationRequests, type NamePage, type NameQuery, type NameScope } from './coordination.js';

/** Why a scheduled job needs attention. Later versions may add kinds. */
export const jobProblemKinds = ['failed', 'lost', 'missed', 'overdue', 'long-running'] as const;

export type JobProblemKind = (typeof jobProblemKinds)[number];

export interface JobProblem {
  /** `overdue`: no instance has recorded a time that was due. The first three are the job's last outcome. */
  readonly kind: JobProblemKind;
  /** The start of the run, or the scheduled time if it had none. */
  readonly at: number;
  /** Set for a `long-running` run because of which later times were skipped. */
  readonly isBlocking?: true;
}

/** One run, or consecutive times that were all skipped, missed or unknown. Times are Unix milliseconds. */
export interface RecordedRun {
  readonly state: JobState;
  /** The scheduled time, the first one of several, or the time of a user's request. */
  readonly at: number;
  /** The last of several times. */
  readonly until?: number;
  /** The number of those times. Absent when there were too many to count. */
  readonly count?: number;
  readonly id?: string;
  readonly startedAt?: number;
  readonly durationMs?: number;
  readonly instance?: string;
  /** The releases that the instance had. `name` is `app/namespace`. */
  readonly releases?: readonly { readonly name: string; readonly release: string; readonly isGray?: true }[];
  /** The name and code of the error, never its message. */
  readonly error?: string;
  /** Absent for a run on time. */
  readonly trigger?: 'catch-up' | 'request';
  /** The user who requested the run. */
  readonly by?: string;
}

/** An application's job, as its instances have recorded it. */
export interface ScheduledJob {
  /** The key prefix without its final slash. */
  readonly id: string;
  readonly name: string;
  readonly scope: NameScope;
  /** Set for a malformed record or a newer format. The fields below are then absent. */
  readonly isUnreadable?: true;
  /** `once`: `@CronOnce`. `leader`: `@LeaderCron`. */
  readonly kind?: 'once' | 'leader';
  readonly schedule?: JobSchedule;
  /** The first time without a record. It is in the past for an overdue job, and absent for a disabled one. */
  readonly nextAt?: number;
  /** The oldest run in progress, or else the newest entry. */
  readonly lastRun?: RecordedRun;
  readonly lastSuccess?: RecordedRun;
  readonly lastFailure?: RecordedRun;
  readonly problem?: JobProblem;
}

/** A request to run a job now. It expires after 30 seconds unless an instance starts the run. */
export interface JobRunRequest {
  /** Becomes the `id` of the run. */
  readonly id: string;
  readonly at: number;
  readonly by: string;
}

export interface ScheduledJobDetail extends ScheduledJob {
  /** About the last 20, newest first. */
  readonly runs: readonly RecordedRun[];
  /** Set until an instance starts the run, or the request expires. */
  readonly request?: JobRunRequest;
}

export interface ScheduledJobQuery extends NameQuery {
  /** Lists only jobs that need attention. */
  readonly problems?: boolean;
}

/** Jobs of one scope that began to have the same problem, or recovered, at the same time. */
export interface JobEvent {
  readonly at: number;
  readonly kind: JobProblemKind | 'recovered';
  /** The first five. */
  readonly names: readonly string[];
  readonly count: number;
}

/**
 * Returns the status of a request to run a job. `absent` means that it expired, unless you have seen its run before:
 * then later runs have displaced it from the record.
 */
export function requestedRun(job: ScheduledJobDetail, requestId: string): RecordedRun | 'pending' | 'absent' {
  const run = [...job.runs, job.lastSuccess, job.lastFailure].find((each) => each?.id === requestId);
  return run ?? (job.request?.id === requestId ? 'pending' : 'absent');
}

/** Inspects and runs the scheduled jobs of applications. */
export class ScheduledJobClient {
  constructor(private readonly requests: CoordinationRequests) {}

  list(query: ScheduledJobQuery): Promise<NamePage<ScheduledJob>> {
    return this.requests.get('/scheduled-jobs', { ...query });
  }

  /** Returns a job with its runs. */
  job(id: string): Promise<ScheduledJobDetail> {
    return this.requests.get('/scheduled-jobs/runs', { id });
  }

  /** Requests a run, also of a disabled job. Follow it with `job` and {@link requestedRun}. */
  run(id: string): Promise<JobRunRequest> {
    return this.requests.send('POST', '/scheduled-jobs/runs', { id });
  }

  /** Deletes the record of a job. An instance that still has the job creates it again. */
  async remove(id: string): Promise<void> {
    await this.requests.send('DELETE', '/scheduled-jobs', { id });
  }
}
