import { Observable } from 'rxjs';
import { type Clock } from '../base/runtime.js';

/** Emits once after a delay on the injected clock, which RxJS's `timer` would not use. */
export function delayed$(clock: Clock, delayMs: number): Observable<void> {
  return new Observable<void>((subscriber) => {
    const timer = clock.setTimer(delayMs, () => subscriber.next());
    return () => timer.cancel();
  });
}
