import { type Shape } from './choices.js';

/** The argument of an application's process, as JSON. */
export interface Setup {
  readonly shape: Shape;
  /** Separates the locks and queues of the processes. */
  readonly id: string;
  readonly endpoint: string;
  readonly redisPort: number;
  readonly httpPort: number;
  readonly messagePort: number;
  /** The port of the test's mock for Sentry and OpenTelemetry. */
  readonly collectorPort: number;
}

/** A JSON line in an application's output. */
export interface JournalEntry {
  /**
   * A `step` is a hook or a step of main.ts. `drained` is work that the application does not await, so that it may be
   * cut off without Conclave.
   */
  readonly type: 'step' | 'finished' | 'drained' | 'failed' | 'disposed' | 'deposed' | 'counted';
  readonly text: string;
}

/** The value of `MODE` in every namespace. */
export const releasedMode = 'released';

/** The span that each monitored application exports. */
export const servingSpan = 'serve each handler';

/** The test holds this lock all the time. */
export const busyLock = 'busy';
