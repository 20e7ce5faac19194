import { type Clock } from '../../base/runtime.js';
import { latestDue } from '../../services/jobs/due-time.js';
import { type FeatureTarget } from '../module/explorer.js';
import { zoneOf } from './cron-options.js';
import { isStarted } from './recorded-job.js';
import { type CronJobLike } from './scheduled-jobs.js';

/** The timers of one due time fire together, unless the first run blocks the event loop. */
const lateMaxMs = 60_000;

/** The newest run of a job, and the number of duplicate ticks that it still expects. */
interface Run {
  readonly dueMs: number;
  readonly result: Promise<unknown>;
  duplicates: number;
}

/** One logical job. Several instances have one when several modules provide their class. */
interface Job {
  readonly targets: FeatureTarget[];
  run?: Run;
}

/**
 * Makes one decorated method run once per due time in an application that registers it more than once: each
 * `ScheduleModule.forRoot()` schedules every provider and alias that has the method.
 *
 * The scheduler calls the method like any other caller. So only as many calls are merged as there are duplicate
 * timers, and without duplicates none is.
 */
export class DuplicateTicks {
  private readonly jobs: Job[] = [];

  /** @param timers returns the scheduler's jobs for this method. */
  constructor(private readonly timers: () => readonly CronJobLike[]) {}

  add(target: FeatureTarget): void {
    const job = this.jobs.find(({ targets }) => targets.every((known) => isCopy(known, target)));
    if (job === undefined) this.jobs.push({ targets: [target] });
    else job.targets.push(target);
  }

  /** A duplicate tick settles with the run, so that `waitForCompletion` holds back its timer too. */
  once(instance: object, clock: Clock, start: () => Promise<unknown>): Promise<unknown> {
    const job = this.jobs.find(({ targets }) => targets.some((target) => target.instance === instance));
    const timers = this.timers().filter(isStarted);
    const [first] = timers;
    const duplicates = Math.ceil(timers.length / this.jobs.length) - 1;
    if (job === undefined || first === undefined || duplicates === 0) return start();
    const dueMs = latestDue(first.cronTime, clock.wall(), lateMaxMs, zoneOf(first.cronTime));
    if (dueMs === undefined) return start();
    if (job.run?.dueMs !== dueMs) {
      job.run = { dueMs, duplicates, result: start() };
      return job.run.result;
    }
    if (job.run.duplicates === 0) return start();
    job.run.duplicates -= 1;
    // The first timer reports a failure.
    return job.run.result.catch(() => undefined);
  }
}

/**
 * True when two modules list the same provider. Subclasses, other tokens and a dynamic module that is
 * registered twice usually differ in their dependencies, so those are separate jobs.
 */
function isCopy(a: FeatureTarget, b: FeatureTarget): boolean {
  return a.instance.constructor === b.instance.constructor && a.token === b.token && a.module !== b.module;
}
