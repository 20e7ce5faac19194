import { Worker } from 'node:worker_threads';
import { type Environment } from '../process/marks.js';

/** The thread receives leases, and renews them while the main thread is blocked. */
export interface StandbyTask {
  readonly kind: 'standby';
  readonly endsAt: number;
}

export interface SchemaFile {
  readonly path: string;
  readonly exported: string | undefined;
  /** False for a match of a pattern, which may export something else. */
  readonly isNamed: boolean;
}

/** The thread receives variables, and responds to each set with a {@link SchemaResult}. */
export interface SchemaTask {
  readonly kind: 'schema';
  readonly files: readonly SchemaFile[];
}

export interface SchemaResult {
  readonly violations: readonly string[];
  /** What a schema among the files has returned, as far as it can be copied between threads. */
  readonly values?: Readonly<Record<string, unknown>> | undefined;
  /** True when `values` lacks a result that cannot be copied. */
  readonly isPartial?: boolean;
  /** The variables that the files and their imports have read while they loaded. */
  readonly reads?: readonly string[];
  /** Why the files cannot be used, which no release could correct. */
  readonly failure?: string;
  /** False when a module cannot be loaded again, so that it would keep these variables. */
  readonly isReusable: boolean;
}

export interface ThreadData {
  readonly conclaveTask: SchemaTask | StandbyTask;
}

/** Runs a task of `thread-tasks.ts` with its own copy of the variables. Its output is discarded, as it can quote secrets. */
export function startThread(task: ThreadData['conclaveTask'], environment: Readonly<Environment>): Worker {
  // The application's own preloads must not run again.
  const { NODE_OPTIONS: _flags, ...env } = environment;
  const workerData: ThreadData = { conclaveTask: task };
  const entry = new URL('./register.js', import.meta.url);
  return new Worker(entry, { workerData, env, execArgv: [], stdout: true, stderr: true });
}
