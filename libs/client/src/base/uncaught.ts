import { throwError } from 'rxjs';

/** Reports the error of a callback as RxJS reports that of a subscriber: later, so that the caller goes on. */
export function throwUncaught(error: unknown): void {
  throwError(() => error).subscribe();
}
