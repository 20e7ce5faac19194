// What jobs need from @nestjs/schedule and its package cron, beyond their documented use.
import { type DynamicModule, type ValueProvider } from '@nestjs/common';
import { checkPrivateParts, missingMembers, requirePrivateParts } from '../../base/private-parts.js';
import { optionalPeer } from '../module/optional-peer.js';

export const scheduler = '@nestjs/schedule';

export interface SchedulerOptions {
  readonly cronJobs?: boolean;
}

interface ScheduleModule {
  forRoot(options: SchedulerOptions): DynamicModule;
}

export function schedulePackage<T>(): T {
  return optionalPeer<T>(scheduler, '@LeaderCron and @CronOnce');
}

function scheduleModule(): ScheduleModule {
  return schedulePackage<{ readonly ScheduleModule: ScheduleModule }>().ScheduleModule;
}

/** False for the early versions, which may have no options, and drop the `context` of a job. */
export function isRecentScheduler(): boolean {
  return 'forRootAsync' in scheduleModule();
}

/** The token of the options of `ScheduleModule.forRoot()`. The package does not export it. */
export function schedulerOptionsToken(): unknown {
  const { providers = [] } = scheduleModule().forRoot({ cronJobs: false });
  const token = (providers as readonly Partial<ValueProvider<SchedulerOptions>>[]).find(
    ({ useValue }) => useValue?.cronJobs === false,
  )?.provide;
  checkPrivateParts(
    scheduler,
    token === undefined && isRecentScheduler() ? ['the options of ScheduleModule'] : [],
    'a process with cronJobs: false can lead an election without running its @LeaderCron jobs',
  );
  return token;
}

/** @throws InvalidArgumentError if the SDK could not read or control the timer. */
export function requireTimerParts(timer: { readonly cronTime?: unknown }): void {
  const missing = [
    ...missingMembers(timer, 'cronTime', 'fireOnTick', 'lastDate', 'setTime', 'start', 'stop'),
    ...('running' in timer ? [] : missingMembers(timer, 'isActive')),
    ...missingMembers(timer.cronTime, 'source', 'getNextDateFrom'),
  ];
  requirePrivateParts('cron', missing, 'jobs would not run');
}
