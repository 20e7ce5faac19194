import { type ProtocolErrorName } from '@conclave/protocol';

/** The kinds of errors, as a closed set. Callers switch on the code, never on the message. */
export type ErrorCode =
  | 'invalid-argument'
  | 'cancelled'
  | 'closed'
  | 'unavailable'
  | 'timeout'
  | 'maybe-applied'
  | 'unauthorized'
  | 'tls'
  | 'resource-exhausted'
  | 'compacted'
  | 'future-revision'
  | 'store-replaced'
  | 'lease-not-found'
  | 'lease-expired'
  | 'lock-lost'
  | 'lock-timeout'
  | 'deadlock'
  | 'not-held'
  | 'leadership-lost'
  | 'not-leader'
  | 'fenced-off'
  | 'config-invalid'
  | 'config-unavailable'
  | 'server';

/** Why a lease, a lock or a leadership ended without being released. */
export type LossReason =
  | 'lease-expired-local'
  | 'lease-expired-server'
  | 'revoked'
  | 'key-deleted'
  | 'store-replaced'
  | 'clock-jump'
  | 'closed';

/**
 * `Symbol.for` is shared by all copies of the SDK in one process, so each copy recognises the errors of the
 * others.
 */
const brand = Symbol.for('@conclave/client/error');

export interface ErrorDetails {
  readonly cause?: unknown;
  /** The member that answered, when one did. */
  readonly endpoint?: string;
  /** The name of the error in etcd's table of errors, when the server named one. */
  readonly reason?: ProtocolErrorName;
}

/** Base of all errors of the SDK. */
export class ConclaveError extends Error {
  override readonly name: string;
  readonly endpoint: string | undefined;
  readonly reason: ProtocolErrorName | undefined;

  constructor(
    readonly code: ErrorCode,
    message: string,
    /** True when the same call may succeed if it is made again, and would do nothing twice. */
    readonly retryable: boolean,
    details: ErrorDetails = {},
  ) {
    super(message, details.cause === undefined ? undefined : { cause: details.cause });
    this.name = code === 'cancelled' ? 'AbortError' : new.target.name;
    this.endpoint = details.endpoint;
    this.reason = details.reason;
    Object.defineProperty(this, brand, { value: true });
  }
}

/** True for an error of this SDK, whichever copy of the package made it. */
export function isConclaveError(error: unknown): error is ConclaveError {
  return typeof error === 'object' && error !== null && brand in error;
}

/** An option or argument is wrong. The message names it, its value and what is allowed. */
export class InvalidArgumentError extends ConclaveError {
  constructor(message: string, details?: ErrorDetails) {
    super('invalid-argument', message, false, details);
  }
}

/**
 * The caller's AbortSignal ended the wait. The name is `AbortError`, like that of the platform's own
 * cancellations.
 */
export class CancelledError extends ConclaveError {
  constructor(message = 'the operation was cancelled', details?: ErrorDetails) {
    super('cancelled', message, false, details);
  }
}

/** The client, the session or the lease was closed before or while the operation ran. */
export class ClosedError extends ConclaveError {
  constructor(message = 'the client is closed', details?: ErrorDetails) {
    super('closed', message, false, details);
  }
}

/** No member answered, or the member that answered has no leader. This call changed nothing. */
export class UnavailableError extends ConclaveError {
  constructor(message: string, details?: ErrorDetails) {
    super('unavailable', message, true, details);
  }
}

/** The request timeout passed. The call changes nothing, or was never sent. */
export class TimeoutError extends ConclaveError {
  constructor(message: string, details?: ErrorDetails) {
    super('timeout', message, true, details);
  }
}

/**
 * A write was sent and never acknowledged: it may have been applied, it may still be applied later, or never.
 * It was not tried again. Read the store to find out, or make the write conditional so that it can be
 * repeated.
 */
export class MaybeAppliedError extends ConclaveError {
  constructor(message: string, details?: ErrorDetails) {
    super('maybe-applied', message, false, details);
  }
}

/** The server denied access: wrong or missing credentials, or no permission. */
export class UnauthorizedError extends ConclaveError {
  constructor(message: string, details?: ErrorDetails) {
    super('unauthorized', message, false, details);
  }
}

/** The reason why an encrypted connection could not be made. */
export type TlsProblem =
  /** The member's certificate is out of its time of validity. */
  | 'expired'
  /** It is for other names than the one that was dialled. */
  | 'wrong-host'
  /** It was signed by an authority that is not trusted here. */
  | 'unknown-authority'
  /** The member refused this client's certificate, or wants one. */
  | 'client-certificate'
  /** No TLS is spoken there. */
  | 'not-tls'
  /** The own certificates or keys cannot be used. */
  | 'files';

/** No encrypted connection could be made; nothing was sent. The message names the remedy. */
export class TlsError extends ConclaveError {
  constructor(
    readonly problem: TlsProblem,
    message: string,
    details?: ErrorDetails,
  ) {
    super('tls', message, false, details);
  }
}

/** The store has compacted the requested revision. */
export class CompactedError extends ConclaveError {
  constructor(
    message: string,
    /** The oldest revision that can still be read, or 0n when the server did not say. */
    readonly compactRevision: bigint,
    details?: ErrorDetails,
  ) {
    super('compacted', message, false, details);
  }
}

/** The store behind the endpoints was replaced by another one, or restored to an earlier revision. */
export class StoreReplacedError extends ConclaveError {
  constructor(message: string, details?: ErrorDetails) {
    super('store-replaced', message, true, details);
  }
}

/** The lease has expired, was revoked, or is no longer trusted by the clock of this process. */
export class LeaseExpiredError extends ConclaveError {
  constructor(
    message: string,
    readonly lossReason: LossReason,
    details?: ErrorDetails,
  ) {
    super('lease-expired', message, true, details);
  }
}

/** The lock was lost before it was released. */
export class LockLostError extends ConclaveError {
  constructor(
    message: string,
    readonly lossReason: LossReason,
    /** True when the guarded function was still running at the end of the grace period after the loss. */
    readonly stillRunning: boolean = false,
    details?: ErrorDetails,
  ) {
    super('lock-lost', message, false, details);
  }
}

/** The leadership was lost before it was resigned. */
export class LeadershipLostError extends ConclaveError {
  constructor(
    message: string,
    readonly lossReason: LossReason,
    details?: ErrorDetails,
  ) {
    super('leadership-lost', message, false, details);
  }
}

/** The call is for the leader only, and this process does not lead. */
export class NotLeaderError extends ConclaveError {
  constructor(
    message: string,
    /** The value that the leader proclaimed, such as its URL; null when no leader is known. */
    readonly leader: string | null = null,
    details?: ErrorDetails,
  ) {
    super('not-leader', message, true, details);
  }
}

/** The lock did not become free within `wait`. */
export class LockTimeoutError extends ConclaveError {
  constructor(message: string, details?: ErrorDetails) {
    super('lock-timeout', message, true, details);
  }
}

/** The calling chain of functions already holds the lock that it asks for, so the wait would never end. */
export class DeadlockError extends ConclaveError {
  constructor(message: string, details?: ErrorDetails) {
    super('deadlock', message, false, details);
  }
}

/** The handle was already released, or the leadership resigned. */
export class NotHeldError extends ConclaveError {
  constructor(message: string, details?: ErrorDetails) {
    super('not-held', message, false, details);
  }
}

/**
 * A guarded write was rejected. Either the store rejected it, because the holder's key with this token no
 * longer exists; or a fencing gate did, because it has seen a higher token or belongs to another store.
 */
export class FencedOffError extends ConclaveError {
  constructor(message: string, details?: ErrorDetails) {
    super('fenced-off', message, false, details);
  }
}

/** The configuration was rejected: it cannot be read, or the config class does not accept it. */
export class ConfigInvalidError extends ConclaveError {
  constructor(
    /** The namespace, or the key. */
    readonly key: string,
    /** The revision of the release; 0n when the configuration does not come from the store. */
    readonly revision: bigint,
    /** The problems of the configuration, one sentence each. */
    readonly violations: readonly string[],
    details?: ErrorDetails,
  ) {
    super(
      'config-invalid',
      `the configuration '${key}' was rejected: ${violations.join('; ')}`,
      false,
      details,
    );
  }
}

/**
 * No configuration was available in time: the store was not reached, and there is neither a cache nor another
 * source.
 */
export class ConfigUnavailableError extends ConclaveError {
  constructor(message: string, details?: ErrorDetails) {
    super('config-unavailable', message, true, details);
  }
}

// An error is named after its class. Minifiers rename classes, but not the keys of an object.
for (const [name, errorClass] of Object.entries({
  ConclaveError,
  InvalidArgumentError,
  CancelledError,
  ClosedError,
  UnavailableError,
  TimeoutError,
  MaybeAppliedError,
  UnauthorizedError,
  TlsError,
  CompactedError,
  StoreReplacedError,
  LeaseExpiredError,
  LockLostError,
  LeadershipLostError,
  NotLeaderError,
  LockTimeoutError,
  DeadlockError,
  NotHeldError,
  FencedOffError,
  ConfigInvalidError,
  ConfigUnavailableError,
}))
  Object.defineProperty(errorClass, 'name', { value: name });
