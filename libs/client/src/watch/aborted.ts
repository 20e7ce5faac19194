import { Observable } from 'rxjs';
import { type StopSignal, whenAborted } from '../base/stop.js';

/** Emits once when the signal aborts, or at once when it has already aborted. */
export function aborted$(signal: StopSignal): Observable<void> {
  return new Observable((subscriber) => {
    const onAbort = (): void => subscriber.next();
    if (signal.aborted) return onAbort();
    return whenAborted(signal, onAbort);
  });
}
