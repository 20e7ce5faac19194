/** The token of the application's {@link JobQueue}. */
export const jobQueue = 'job queue';

export interface JobQueue {
  /** Resolves when the jobs have ended. */
  runJobs(): Promise<void>;
  /** Resolves when the job has begun. It takes its lock while the shutdown waits for the queue. */
  startLastJob(): Promise<void>;
}
