import { watch } from 'node:fs';
import { catchError, debounce, EMPTY, interval, merge, Observable, throttle, timer } from 'rxjs';

/**
 * Changes within this time count as one: files that are saved together, and an editor that replaces a file in
 * several steps.
 */
const settleMs = 100;
/**
 * Some file systems do not report changes (network drives, mounted volumes), and watching can fail. So the folder is
 * also checked at this interval.
 */
const lookEveryMs = 1_000;

/**
 * Calls `look` after changes in a folder, one call at a time. A change during a call leads to another call after it.
 *
 * @param look must never reject.
 * @returns a function that stops watching, and waits for the running call.
 */
export function watchFolder(folder: string, look: () => Promise<void>): () => Promise<void> {
  const changes$ = new Observable<void>((subscriber) => {
    const watcher = watch(folder, { recursive: true }, () => subscriber.next());
    watcher.on('error', (error) => subscriber.error(error));
    return () => watcher.close();
  }).pipe(
    debounce(() => timer(settleMs)),
    catchError(() => EMPTY),
  );
  let running = Promise.resolve();
  const subscription = merge(changes$, interval(lookEveryMs))
    .pipe(throttle(() => (running = look()), { leading: true, trailing: true }))
    .subscribe();
  return () => {
    subscription.unsubscribe();
    return running;
  };
}
