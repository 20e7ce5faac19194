import { filter, Observable, startWith, switchMap, take } from 'rxjs';
import { pause } from '../../base/cancellation.js';
import { type Timer } from '../../base/runtime.js';
import { type ServiceContext } from '../context.js';
import { type Timetable } from './timetable.js';

/** The offset and the schedule can change during a wait. */
const timerMaxMs = 10_000;

export interface DelayedJob {
  readonly graceMs: number;
  readonly times: () => Timetable;
  /** Called once, before the first time. */
  readonly onAhead: (problem: string) => void;
}

/**
 * Emits a job's times when the members reach them, once this instance is found to be ahead. It continues after the
 * clock is corrected, because the job's own timer may have been set by the wrong one.
 *
 * @param context has the clock of `StoreTime.delayed`.
 */
export function delayedTimes$({ clock, time }: ServiceContext, job: DelayedJob): Observable<number> {
  const startedAt = clock.monotonic();
  const times$ = new Observable<number>((subscriber) => {
    let lastMs = clock.wall() - (clock.monotonic() - startedAt);
    let timer: Timer | undefined;
    const check = (): void => {
      const [times, nowMs] = [job.times(), clock.wall()];
      timer = clock.setTimer(Math.min((times.after(nowMs) ?? Infinity) - nowMs, timerMaxMs), check);
      const dueMs = times.schedule.isEnabled ? times.latest(nowMs, job.graceMs) : undefined;
      if (dueMs !== undefined && dueMs > lastMs) subscriber.next((lastMs = dueMs));
    };
    job.onAhead(aheadText(time.aheadMs()));
    timer = clock.setTimer(0, check);
    return () => timer?.cancel();
  });
  return time.measured$.pipe(
    startWith(undefined),
    filter(() => !time.isUnconfirmed && time.aheadMs() > 0),
    take(1),
    switchMap(() => times$),
  );
}

/** Waits while a time has come only on this instance's clock. @throws any ConclaveError of the store (rejects). */
export async function untilMembersReach(context: ServiceContext, name: string, dueMs: number): Promise<void> {
  const { clock, time, host, closing } = context;
  if (time.isUnconfirmed) await time.measure();
  if (time.aheadMs() === 0) return;
  const untilMs = Math.min(dueMs, clock.wall());
  const leftMs = (): number => untilMs - clock.wall() + time.aheadMs();
  if (leftMs() > 0)
    host.warn({ code: 'job-problem', name, message: `the job '${name}' ${aheadText(time.aheadMs())}` });
  while (leftMs() > 0) await pause(clock, Math.min(leftMs(), timerMaxMs), closing);
}

function aheadText(aheadMs: number): string {
  return `waits for the store's time, because this instance's clock is ${Math.round(aheadMs / 1_000)} s ahead of it; synchronize the clocks with NTP`;
}
