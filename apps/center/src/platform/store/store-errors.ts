// The only place that interprets the store's errors. It has no Nest import, because `conclave dev` also writes.
import { CenterError, type FailureCode, type JobFailure } from '@conclave/center-api';
import { type ConclaveError, isConclaveError } from '@conclave/client';
import { protocolErrorNamed, type ProtocolErrorName } from '@conclave/protocol';

/**
 * `transient`: nothing was written, and the same call can succeed later. `unknown-outcome`: a write was sent, and its
 * response was lost. `permanent`: it fails until someone removes the cause.
 */
export type ErrorKind = JobFailure['kind'];

const unchanged = 'nothing was changed';

/** The SDK does not call these retryable, but work that starts again from its reads overcomes them. */
const restartable: readonly ConclaveError['code'][] = [
  'cancelled',
  'closed',
  'compacted',
  'leadership-lost',
  'lease-not-found',
];

/** The store has rejected a call about users or roles, and would reject it again. */
export class RejectedCallError extends CenterError {
  readonly storeReason: ProtocolErrorName | undefined;

  constructor(error: Pick<Error, 'message'>, storeReason = protocolErrorNamed(error.message)) {
    const text = error.message.replace(/^(?:etcdserver|conclave): /, '');
    super({ code: 'invalid', message: `the store rejected the request: ${text}` }, { cause: error });
    this.storeReason = storeReason;
  }
}

/** Other writers came first until the deadline. */
export class ContentionError extends CenterError {
  constructor(subject: string) {
    super({
      code: 'conflict',
      message: `concurrent changes to ${subject} kept interfering; ${unchanged}; retry`,
    });
  }
}

export function classify(error: unknown): ErrorKind {
  if (error instanceof ContentionError) return 'transient';
  if (error instanceof CenterError) {
    if (error.code === 'unknown-outcome') return 'unknown-outcome';
    return error.code === 'unavailable' ? 'transient' : 'permanent';
  }
  if (!isConclaveError(error)) return 'permanent';
  if (error.code === 'maybe-applied') return 'unknown-outcome';
  // gRPC uses this code for an oversized message too.
  if (error.code === 'resource-exhausted')
    return error.reason === 'RequestTooManyRequests' ? 'transient' : 'permanent';
  return error.retryable || restartable.includes(error.code) ? 'transient' : 'permanent';
}

/** True when the store failed or rejected a call, as opposed to an invalid request or an internal error. */
export function isStoreError(error: unknown): boolean {
  return isConclaveError(error) || classify(error) !== 'permanent';
}

/** True when the store rejected a call for one of these reasons. */
export function isRejection(error: unknown, ...reasons: readonly ProtocolErrorName[]): boolean {
  if (error instanceof RejectedCallError) return reasons.some((each) => each === error.storeReason);
  return isConclaveError(error) && reasons.some((each) => each === error.reason);
}

/** For `.catch`: the rejection means that the goal is already reached. */
export function tolerate(...reasons: readonly ProtocolErrorName[]): (error: unknown) => undefined {
  return (error) => {
    if (!isRejection(error, ...reasons)) throw error;
  };
}

export function isCompacted(error: unknown): boolean {
  return isConclaveError(error) && error.code === 'compacted';
}

export function isUnauthorized(error: unknown): boolean {
  return isConclaveError(error) && error.code === 'unauthorized';
}

/** True after the center's own client has been closed. */
export function isClosed(error: unknown): boolean {
  return isConclaveError(error) && error.code === 'closed';
}

/** etcd has no named error for a method that its version lacks. */
export function isUnknownMethod(error: unknown): boolean {
  return isConclaveError(error) && /unknown method/i.test(error.message);
}

/** This also covers members that respond, but are too few for a quorum. */
export function storeUnavailable(cause?: unknown): CenterError {
  const message = `the store is unavailable; ${unchanged}; try again when a majority of its members is running`;
  return new CenterError({ code: 'unavailable', message }, { cause });
}

/** The center has stopped waiting. That shows nothing about the quorum, because the center or its member may be busy. */
export function storeTimeout(cause?: unknown): CenterError {
  const message = `the config center timed out waiting for the store; ${unchanged}; try again, and check the Cluster page if it keeps failing`;
  return new CenterError({ code: 'unavailable', message }, { cause });
}

/**
 * Describes an error of the store for users. Undefined for any other error.
 *
 * @param effect what a permanent error has left behind.
 */
export function storeFailure(error: unknown, effect = unchanged): CenterError | undefined {
  const failure = (code: FailureCode, message: string): CenterError =>
    new CenterError({ code, message }, { cause: error });
  if (error instanceof RejectedCallError) return failure(error.code, `${error.message}; ${effect}`);
  if (!isConclaveError(error)) return undefined;
  const kind = classify(error);
  if (kind === 'unknown-outcome')
    return failure(kind, "the store's response was lost; check whether your change was applied");
  if (error.code === 'timeout') return storeTimeout(error);
  if (error.code === 'unavailable') return storeUnavailable(error);
  if (error.code === 'unauthorized') {
    const grant = 'conclave role grant-permission ROLE readwrite --prefix /conclave/';
    // Wrong credentials need another remedy.
    const remedy =
      error.reason === 'PermissionDenied' ? `; grant its user's role the permission: ${grant}` : '';
    return failure(
      'forbidden',
      `the store denied the config center access: ${error.message}; ${effect}${remedy}`,
    );
  }
  const message = `${error.message}; ${effect}`;
  if (error.reason === 'NoSpace')
    return new CenterError({ code: 'invalid', reason: 'store-full', message }, { cause: error });
  if (kind === 'transient' || !['invalid-argument', 'resource-exhausted'].includes(error.code))
    return failure('unavailable', `the store request failed (${error.message}); ${effect}; try again`);
  const isTooLarge =
    error.code === 'resource-exhausted' || isRejection(error, 'RequestTooLarge', 'TooManyOps');
  const remedy = "; change less at once, or raise the store's --max-request-bytes and --max-txn-ops";
  return failure('invalid', isTooLarge ? message + remedy : message);
}
