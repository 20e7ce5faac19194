import { isObservable, Observable, retry, tap } from 'rxjs';
import { type ConnectionWarning } from '../../base/host.js';
import { type Clock } from '../../base/runtime.js';

const retryMs = 5_000;

/** Subscribes to a changing list of endpoints again after an error, so that one failed lookup does not end the updates. */
export function retriedList(
  source: readonly string[] | Observable<readonly string[]>,
  clock: Clock,
  warn: (warning: ConnectionWarning) => void,
): readonly string[] | Observable<readonly string[]> {
  if (!isObservable(source)) return source;
  let hasWarned = false;
  const delay = (error: unknown): Observable<void> => {
    const reason = error instanceof Error ? error.message : String(error);
    const message = `the Observable in endpoints has failed (${reason}); the client keeps its last list, and subscribes again every ${retryMs} ms`;
    if (!hasWarned) warn({ code: 'endpoints-failed', message });
    hasWarned = true;
    return new Observable((subscriber) => {
      const timer = clock.setTimer(retryMs, () => subscriber.next());
      return () => timer.cancel();
    });
  };
  return source.pipe(
    tap(() => (hasWarned = false)),
    retry({ delay }),
  );
}
