import { settledWithin } from '../../base/cancellation.js';
import { HoldLimitError } from '../../base/errors.js';
import { type Clock } from '../../base/runtime.js';
import { defaultAbortGraceMs } from '../../concurrency/locks/hold-limit.js';
import { type JobRun } from './job-runner.js';

export type Work = (run: JobRun) => Promise<unknown>;

/**
 * Makes a run fail at its `maxHold`, so that the next one can start. It ends like any failed run, so its claim stays,
 * and no instance repeats its time.
 */
export function withRunLimit(clock: Clock, name: string, limitMs: number | undefined, work: Work): Work {
  if (limitMs === undefined) return work;
  return async (run) => {
    const limit = new AbortController();
    let isRunning = true;
    const signal = AbortSignal.any([run.signal, limit.signal]);
    const running = work({ ...run, signal }).finally(() => (isRunning = false));
    await settledWithin(clock, limitMs, running);
    if (!isRunning) return running;
    limit.abort(new HoldLimitError(`the job '${name}'`));
    await settledWithin(clock, defaultAbortGraceMs, running);
    throw new HoldLimitError(`the job '${name}'`, isRunning);
  };
}
