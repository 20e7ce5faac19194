import { merge, NEVER, type Observable, retry } from 'rxjs';
import { asConclaveError } from '../../base/error-mapping.js';
import { type ConclaveError } from '../../base/errors.js';
import { type Clock } from '../../base/runtime.js';
import { delayed$ } from '../../watch/delayed.js';

/** A watch that the store has denied is opened again after this time. */
export const retryFailedMs = 30_000;

/**
 * Opens a failed watch again, because a permission can be granted later. Never errors.
 *
 * @param retries$ ends the wait for the next attempt.
 */
export function retriedWatch<T>(
  watch$: Observable<T>,
  clock: Clock,
  failed?: (error: ConclaveError) => void,
  retries$: Observable<void> = NEVER,
): Observable<T> {
  const delay = (cause: unknown): Observable<void> => {
    failed?.(asConclaveError(cause));
    return merge(delayed$(clock, retryFailedMs), retries$);
  };
  return watch$.pipe(retry({ delay }));
}
