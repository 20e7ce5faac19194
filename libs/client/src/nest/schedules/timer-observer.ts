import { type Clock } from '../../base/runtime.js';
import { isRepeatedHour } from '../../services/jobs/next-due.js';
import { isStarted, timerSource } from './recorded-job.js';
import { type CronJobLike } from './scheduled-jobs.js';

/** A blocked event loop can delay a tick. */
const lateMaxMs = 60_000;

const pauses = new WeakMap<CronJobLike, number>();

/** The newest due time that has passed while the application had stopped the timer; infinite while it is stopped. */
export function pausedUntil(timer: CronJobLike | undefined): number {
  return timer === undefined ? Infinity : (pauses.get(timer) ?? 0);
}

/** Records the stops of a timer for {@link pausedUntil}. A disabled one counts as stopped since now. */
export function observeStops(timer: CronJobLike, clock: Clock, isDisabled: boolean): void {
  const [start, stop] = [timer.start.bind(timer), timer.stop.bind(timer)];
  const source = timerSource(() => timer);
  let stoppedAt: number | undefined;
  let lastSkipped = 0;
  const pause = (): void => {
    stoppedAt ??= clock.wall();
    pauses.set(timer, Infinity);
  };
  if (isDisabled) pause();
  timer.stop = () => {
    pause();
    return stop();
  };
  timer.start = () => {
    const nowMs = clock.wall();
    if (stoppedAt !== undefined && stoppedAt < nowMs)
      lastSkipped = source.own().latest(nowMs, nowMs - stoppedAt) ?? lastSkipped;
    stoppedAt = undefined;
    pauses.set(timer, lastSkipped);
    start();
  };
}

/**
 * Repeats a start that has left the timer stopped. cron 3 stops it for good if a due time passes while it computes the
 * delay, which it also does at every tick.
 */
export function repeatFailedStarts(timer: CronJobLike): void {
  const start = timer.start.bind(timer);
  timer.start = () => {
    start();
    if (!isStarted(timer)) start();
  };
}

/**
 * A timer that starts in the repeated hour at the end of daylight saving time fires at local times that have already had
 * their run. This drops those ticks, but no call of `fireOnTick()` by the application.
 */
export function dropRepeatedTicks(timer: CronJobLike, clock: Clock): void {
  const tick = timer.fireOnTick.bind(timer);
  const source = timerSource(() => timer);
  let lastDate = timer.lastDate();
  let lastDueMs: number | undefined;
  const isRepeated = (): boolean => {
    const [times, nowMs] = [source.own(), clock.wall()];
    if (!isRepeatedHour(nowMs, times.schedule.timeZone)) return false;
    const previousMs = lastDueMs;
    lastDueMs = times.latest(nowMs, lateMaxMs) ?? previousMs;
    return lastDueMs === previousMs;
  };
  timer.fireOnTick = () => {
    const isOwnTick = timer.lastDate() !== lastDate;
    lastDate = timer.lastDate();
    return isOwnTick && isRepeated() ? Promise.resolve() : tick();
  };
}
