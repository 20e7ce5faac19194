import { presumedStartMs } from '@conclave/client/internal';

/** The times of a process's lifecycle. */
export const timeouts = {
  /** A report's lease lasts 15 s and is renewed every 5 s. So it expires at least this long after its process ends. */
  earliestExpiryMs: 9_000,
  /** It expires at most this long afterwards, which includes time for the store. */
  latestExpiryMs: 17_000,
  /** For a verdict, a silent process has crashed when its expired report has not returned, as it does after an outage. */
  expiredReturnMs: 20_000,
  /** A report that another process has overwritten returns sooner, under an alias. */
  replacedReturnMs: 3_000,
  /** For a rollout, a canary has crashed when it has had no report for this long. */
  canaryAbsenceMs: 30_000,
  /** A start that nothing confirms has succeeded after this time. */
  presumedStartMs,
  /** A process that has closed its client can still report a crash. */
  exitMs: 5_000,
  /** A process that has run for longer is no task. */
  taskMaxMs: 5 * 60_000,
  /** How long a center remembers every end. Longer than a canary's absence and a rollout's hold together. */
  endMemoryMs: 2 * 60_000,
  /** How long it remembers the latest crashes and tasks. Longer than Kubernetes waits before it restarts a container. */
  recentMs: 6 * 60_000,
  /** How long it remembers that a build runs tasks. */
  taskMemoryMs: 60 * 60_000,
} as const;
