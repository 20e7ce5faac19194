/** The background jobs of a config center. Later versions may add jobs. */
export type JobName =
  | 'rollouts'
  | 'draft-restore'
  | 'trials'
  | 'webhooks'
  | 'purge'
  | 'token-grants'
  | 'access-changes'
  | 'build-retention'
  | 'message-retention'
  | 'fleet-journal'
  | 'release-failures'
  | 'verdicts'
  | 'scheduled-jobs'
  | 'search-index'
  | 'revision-samples'
  | 'watches';

export interface JobFailure {
  /** Milliseconds since the Unix epoch. */
  readonly at: number;
  /** `transient`: the store was unavailable. `permanent`: the job keeps failing until someone removes the cause. */
  readonly kind: 'transient' | 'unknown-outcome' | 'permanent';
  /** Only for root, because it can name any team's objects. */
  readonly message?: string;
}

/** A background job in one config center, since that center started. Members exchange this as JSON. */
export interface JobStatus {
  readonly name: JobName;
  /** The member whose center runs it. Absent for a standalone config center. */
  readonly member?: string;
  /**
   * `idle`: it has had no work, or it needs an election and has no work now. `standby`: another center was elected.
   * `failing`: some of its work has failed and is being retried.
   */
  readonly state: 'ok' | 'idle' | 'standby' | 'failing';
  /** Milliseconds since the Unix epoch. */
  readonly lastSuccessAt?: number;
  readonly lastFailure?: JobFailure;
}
