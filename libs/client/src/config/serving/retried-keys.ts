import { defer, merge, NEVER, type Observable, retry, tap } from 'rxjs';
import { type OnConfigWarning } from '../../base/config-warning.js';
import { asConclaveError } from '../../base/error-mapping.js';
import { type ConclaveError } from '../../base/errors.js';
import { type Clock } from '../../base/runtime.js';
import { delayed$ } from '../../watch/delayed.js';
import { retryFailedMs } from '../receiving/namespace-watches.js';

export interface KeysDependencies {
  readonly clock: Clock;
  readonly warn: OnConfigWarning;
}

interface Retries {
  /** The key or prefix, for the warning. */
  readonly keys: string;
  readonly failed: (error: ConclaveError) => void;
  /** Ends the wait for the next attempt. */
  readonly retries$?: Observable<void>;
}

/** Opens a failed watch of plain keys again, because a permission can be granted later. It warns once for each denial. */
export function retriedKeys<T>(
  watch$: Observable<T>,
  { clock, warn }: KeysDependencies,
  { keys, failed, retries$ = NEVER }: Retries,
): Observable<T> {
  return defer(() => {
    let hasWarned = false;
    const delay = (cause: unknown): Observable<void> => {
      const error = asConclaveError(cause);
      const message = `'${keys}' cannot be read (${error.message}), so its values are missing or out of date; grant this client read permission for it`;
      if (!hasWarned) warn({ code: 'keys-unreadable', message });
      hasWarned = true;
      failed(error);
      return merge(delayed$(clock, retryFailedMs), retries$);
    };
    return watch$.pipe(
      tap(() => (hasWarned = false)),
      retry({ delay }),
    );
  });
}
