import { CenterError, type FailureCode } from '@conclave/center-api';
import { type ConclaveError, isConclaveError } from '@conclave/client';
import { ConfigModelError } from '@conclave/config-model';
import { ReleaseConflictError, ReleaseRefusedError } from '../pipeline/publishing/release-request.js';
import { storeAway } from '../platform/store/store-away.js';

const unchanged = 'nothing was changed';

/** Converts any error into one for callers of the API. Unknown errors are reported as defects. */
export function failureOf(error: unknown): CenterError {
  if (error instanceof CenterError) return error;
  const told = (code: FailureCode, message: string): CenterError =>
    new CenterError({ code, message }, { cause: error });
  if (error instanceof ReleaseConflictError) return told('conflict', error.message);
  if (error instanceof ReleaseRefusedError || error instanceof ConfigModelError) {
    const { message } = error;
    return told('invalid', message.includes(unchanged) ? message : `${message}; ${unchanged}`);
  }
  if (!isConclaveError(error)) {
    return told(
      'defect',
      'internal error in the config center; see its log, and check whether your change was applied',
    );
  }
  switch (error.code) {
    case 'unauthorized':
      return told(
        'forbidden',
        `the store denied the config center access: ${error.message}${remedyOf(error)}`,
      );
    case 'maybe-applied':
      return told('unknown-outcome', "the store's response was lost; check whether your change was applied");
    case 'invalid-argument':
    case 'resource-exhausted': {
      const message = `${error.message}; ${unchanged}`;
      if (error.reason !== 'NoSpace') return told('invalid', message);
      return new CenterError({ code: 'invalid', reason: 'store-full', message }, { cause: error });
    }
    case 'timeout':
    case 'unavailable':
      return told('unavailable', storeAway);
    default:
      return told(
        'unavailable',
        `the store request failed (${error.message}); nothing was changed; try again`,
      );
  }
}

/** The remedy for a missing permission. Wrong credentials need another one. */
function remedyOf({ reason }: ConclaveError): string {
  const right = 'conclave role grant-permission ROLE readwrite --prefix /conclave/';
  return reason === 'PermissionDenied' ? `; grant its user's role the permission: ${right}` : '';
}
