import { type CronTimes } from '@conclave/client';
import { CronTime } from 'cron';

const resultsMax = 100_000;
const results = new Map<string, number>();

/** The parser of the package cron with a cache, without which it takes most of a run's time. */
export class CachedParser implements CronTimes {
  private readonly times: CronTime;

  constructor(
    private readonly expression: string,
    timeZone: string,
  ) {
    this.times = new CronTime(expression, timeZone);
  }

  getNextDateFrom(start: Date, timeZone?: string): { toMillis(): number } {
    // The parser ignores milliseconds.
    const key = `${this.expression} ${timeZone} ${Math.floor(start.getTime() / 1_000)}`;
    const next = results.get(key) ?? this.times.getNextDateFrom(start, timeZone).toMillis();
    if (results.size === resultsMax) results.clear();
    results.set(key, next);
    return { toMillis: () => next };
  }
}
