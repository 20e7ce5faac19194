import { CenterError } from '@conclave/center-api';

/** True if a request has named an environment or app that does not exist, which the user can then confirm. */
export function isUnknownName(error: unknown): boolean {
  return error instanceof CenterError && error.reason === 'unknown-name';
}
