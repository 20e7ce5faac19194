import { throwError } from 'rxjs';

/** Reports the error of a callback as RxJS reports that of a subscriber: later, so that the caller goes on. */
export function throwUncaught(error: unknown): void {
  throwError(() => error).subscribe();
}

/** Calls a function of the application. If it throws, the error is reported as uncaught, and the result is undefined. */
export function reportingUncaught<T>(callback: () => T): T | undefined {
  try {
    return callback();
  } catch (error) {
    throwUncaught(error);
    return undefined;
  }
}
