import { Observable, repeat } from 'rxjs';
import { type CenterClock } from './runtime.js';

/** Emits once after this time, and completes. Use it to limit a wait. */
export function after(clock: Pick<CenterClock, 'setTimer'>, ms: number): Observable<void> {
  return new Observable<void>((subscriber) => {
    const timer = clock.setTimer(ms, () => {
      subscriber.next();
      subscriber.complete();
    });
    return () => timer.cancel();
  });
}

/** Emits after each interval. Use it for a job's trigger. */
export function every(clock: Pick<CenterClock, 'setTimer'>, ms: number): Observable<void> {
  return after(clock, ms).pipe(repeat());
}
