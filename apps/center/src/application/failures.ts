import { CenterError, type Failure, type FailureCode } from '@conclave/center-api';
import { ConfigModelError } from '@conclave/config-model';
import { ReleaseConflictError, ReleaseRefusedError } from '../pipeline/publishing/release-request.js';
import { storeFailure } from '../platform/store/store-errors.js';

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
  const defect =
    'internal error in the config center; see its log, and check whether your change was applied';
  return storeFailure(error) ?? told('defect', defect);
}

/** The body of the response for an error. */
export function failureBody({ code, message, field, reason, approval, paths }: CenterError): Failure {
  return {
    code,
    message,
    ...(field === undefined ? {} : { field }),
    ...(reason === undefined ? {} : { reason }),
    ...(approval === undefined ? {} : { approval }),
    ...(paths === undefined ? {} : { paths }),
  };
}
