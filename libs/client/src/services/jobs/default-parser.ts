import { createRequire } from 'node:module';
import { type CronParser } from './timetable.js';

/**
 * Loads `CronTime` of the package cron on first use, because most processes have no job. It is synchronous, so that
 * `schedules.job` can throw for an invalid schedule.
 *
 * Its version must be that of `@nestjs/schedule`. Versions differ at daylight saving changes, so a job that a worker
 * shares with a decorator would otherwise run twice.
 *
 * The published package replaces this module; see `scripts/pack-cron.mjs`.
 */
export function defaultParser(): CronParser {
  const require = createRequire(import.meta.url);
  return (require('cron') as { readonly CronTime: CronParser }).CronTime;
}
