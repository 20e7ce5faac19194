import { type JobLog } from '../../services/jobs/job-context.js';
import { type JobLedger } from '../../services/jobs/job-ledger.js';
import { type ScheduleSource } from '../../services/jobs/schedule-source.js';
import { machineZone } from '../../services/jobs/time-zones.js';
import { type CronParser, Timetable } from '../../services/jobs/timetable.js';
import { logFailure } from '../methods/log-failure.js';
import { logger } from '../module/logger.js';
import { type CronOptions, zoneOf } from './cron-options.js';
import { type CronJobLike } from './scheduled-jobs.js';

/** A job whose runs are recorded in the store, where its client can do that. */
export interface RecordedJob {
  readonly ledger: JobLedger | undefined;
}

export const toLogger: JobLog = (level, message, error) =>
  error === undefined ? logger[level](message) : logFailure(message, error);

export function isStarted(timer: CronJobLike | undefined): boolean {
  return (timer?.isActive ?? timer?.running) === true;
}

/**
 * The schedule of a timer, which `setTime()` can change. The last one remains when the timer has been deleted.
 *
 * @param find throws when there is no timer.
 * @param options those of the decorator.
 */
export function timerSource(find: () => CronJobLike, options: CronOptions = {}): ScheduleSource {
  let { cronTime } = find();
  let times: Timetable | undefined;
  const own = (): Timetable => {
    try {
      if (find().cronTime !== cronTime) [cronTime, times] = [find().cronTime, undefined];
    } catch {
      // A shutdown deletes the timers before the last runs have ended.
    }
    const expression = String(cronTime.source);
    return (times ??= new Timetable({ expression, timeZone: zoneOf(cronTime), isEnabled: true }, cronTime));
  };
  // The package cron fills in the machine's zone, so the timer does not show whether it was set.
  const hasDefaultZone = (): boolean =>
    (options.timeZone ?? options.utcOffset) === undefined && own().schedule.timeZone === machineZone();
  // The package cron may not be resolvable from here, because it is a dependency of @nestjs/schedule.
  return { own, hasDefaultZone, parser: cronTime.constructor as CronParser };
}
