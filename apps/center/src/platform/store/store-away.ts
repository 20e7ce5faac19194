import { CenterError } from '@conclave/center-api';
import { isConclaveError } from '@conclave/client';

/** This message also covers members that answer, but are too few for a majority. */
export const storeAway =
  'the store is unavailable; nothing was changed; try again when a majority of its members is running';

/** True for an error of the store, after which background work retries without reporting an internal error. */
export function isOutage(error: unknown): boolean {
  return (error instanceof CenterError && error.code === 'unavailable') || isConclaveError(error);
}
