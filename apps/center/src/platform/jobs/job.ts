import { type JobName } from '@conclave/center-api';
import { type Comparison } from '@conclave/client';
import { type Observable } from 'rxjs';

/** One period in which this center runs a job. Without an election, it lasts until the center stops. */
export interface Term {
  /** Aborts when the leadership is lost, the job is no longer needed, or the center stops. */
  readonly signal: AbortSignal;
  /** Add it to every commit. The store then rejects the writes of a center whose term has ended. */
  readonly fence: readonly Comparison[];
  /** Check it before an effect outside the store. After a freeze it is false at once, while `signal` waits for a timer. */
  readonly isHeld: () => boolean;
}

/** Background work. A job handles no errors and sets no timers: `Jobs` retries, logs and reports. */
export interface Job<Task = void> {
  readonly name: JobName;
  /**
   * Elects one center to run the job, while this emits true. At other times, the center holds no lease and writes
   * nothing. Without it, every center runs the job, so its commits must be conditional.
   */
  readonly electedWhile$?: Observable<boolean>;
  /**
   * Emits the tasks that are due, which may be none. After an error, it is subscribed again, and the job is failing
   * until it emits. So a trigger that can fail must not wait before its first emission.
   */
  trigger(term: Term): Observable<readonly Task[]>;
  /** Tasks with the same key run one at a time, and the newest replaces those that wait. Default: one key for all. */
  keyOf?(task: Task): string;
  /**
   * Performs a task, and is called again after an error. Absent if following the trigger is the whole job.
   *
   * @returns the milliseconds after which the task is due again, if it is (resolves).
   */
  run?(task: Task, term: Term): Promise<number | void>;
}

/** The name of a job's election, as `conclave elect` and `etcdctl elect` take it. */
export function electionOf(job: JobName): string {
  return `/conclave/drivers/${job}`;
}
