import { defer, type Observable, tap } from 'rxjs';
import { type OnConfigWarning } from '../../base/config-warning.js';
import { type ConclaveError } from '../../base/errors.js';
import { type Clock } from '../../base/runtime.js';
import { retriedWatch } from '../receiving/retried-watch.js';

export interface KeysDependencies {
  readonly clock: Clock;
  readonly warn: OnConfigWarning;
}

interface Retries {
  /** The key or prefix, for the warning. */
  readonly keys: string;
  readonly failed?: (error: ConclaveError) => void;
  /** Ends the wait for the next attempt. */
  readonly retries$?: Observable<void>;
}

/** Retries a failed watch of plain keys, and warns once for each denial. */
export function retriedKeys<T>(
  watch$: Observable<T>,
  { clock, warn }: KeysDependencies,
  { keys, failed, retries$ }: Retries,
): Observable<T> {
  return defer(() => {
    let hasWarned = false;
    const onFailure = (error: ConclaveError): void => {
      const message = `'${keys}' cannot be read (${error.message}), so its values are missing or out of date; grant this client read permission for it`;
      if (!hasWarned) warn({ code: 'keys-unreadable', message });
      hasWarned = true;
      failed?.(error);
    };
    return retriedWatch(watch$.pipe(tap(() => (hasWarned = false))), clock, onFailure, retries$);
  });
}
