import { type ProtocolErrorName } from '@conclave/protocol';

/** The codes of all SDK errors. Switch on the code, not on the message, which can change. */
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
  | 'hold-limit'
  | 'deadlock'
  | 'not-held'
  | 'leadership-lost'
  | 'not-leader'
  | 'fenced-off'
  | 'config-invalid'
  | 'config-unavailable'
  | 'server';

/** Why a lease, a lock or leadership was lost. */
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
  /** The member that responded, if any. */
  readonly endpoint?: string;
  /** The etcd name of the error, if the server returned a known one. */
  readonly reason?: ProtocolErrorName;
}

/** The base class of all SDK errors. */
export class ConclaveError extends Error {
  override readonly name: string;
  readonly endpoint: string | undefined;
  readonly reason: ProtocolErrorName | undefined;

  constructor(
    readonly code: ErrorCode,
    message: string,
    /** True if a retry may succeed, and cannot apply a change twice. */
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

/** Checks whether a value is an SDK error, even if another copy of the package created it. */
export function isConclaveError(error: unknown): error is ConclaveError {
  return typeof error === 'object' && error !== null && brand in error;
}

/** An option or argument is invalid. The message has its name, its value and the allowed values. */
export class InvalidArgumentError extends ConclaveError {
  constructor(message: string, details?: ErrorDetails) {
    super('invalid-argument', message, false, details);
  }
}

/** The caller's AbortSignal cancelled the call. The error's `name` is `AbortError`, as in Node.js APIs. */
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

/** No member responded, or the member that responded has no leader. The call changed nothing. */
export class UnavailableError extends ConclaveError {
  constructor(message: string, details?: ErrorDetails) {
    super('unavailable', message, true, details);
  }
}

/** The request timed out. It was either read-only or never sent, so nothing changed. */
export class TimeoutError extends ConclaveError {
  constructor(message: string, details?: ErrorDetails) {
    super('timeout', message, true, details);
  }
}

/**
 * A write was sent but not acknowledged, so its outcome is unknown. It may have been applied, or may still be applied
 * later. The SDK did not retry it. Read the store to find out, or use a conditional write, which is safe to retry.
 */
export class MaybeAppliedError extends ConclaveError {
  constructor(message: string, details?: ErrorDetails) {
    super('maybe-applied', message, false, details);
  }
}

/** The server denied access: credentials are missing or invalid, or the user lacks permission. */
export class UnauthorizedError extends ConclaveError {
  constructor(message: string, details?: ErrorDetails) {
    super('unauthorized', message, false, details);
  }
}

/** Why a TLS connection failed. */
export type TlsProblem =
  /** The member's certificate has expired, or is not valid yet. */
  | 'expired'
  /** The member's certificate does not match the endpoint's host name. */
  | 'wrong-host'
  /** The member's certificate was signed by a CA that this client does not trust. */
  | 'unknown-authority'
  /** The member rejected the client certificate, or requires one. */
  | 'client-certificate'
  /** The endpoint does not use TLS. */
  | 'not-tls'
  /** The client's own certificates or keys are unreadable or invalid. */
  | 'files';

/** The TLS connection failed, and nothing was sent. The message explains how to fix it. */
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
    /** The oldest revision that can still be read, or 0n when the server did not report it. */
    readonly compactRevision: bigint,
    details?: ErrorDetails,
  ) {
    super('compacted', message, false, details);
  }
}

/**
 * The store behind the endpoints was replaced by another one, or restored to an earlier revision. A write that
 * discovers this rejects with MaybeAppliedError, whose `cause` is this error.
 */
export class StoreReplacedError extends ConclaveError {
  constructor(message: string, details?: ErrorDetails) {
    super('store-replaced', message, true, details);
  }
}

/** The lease has expired or was revoked, or its local deadline passed without a confirmed renewal. */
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

/** A function has held its lock, or a job has run, for longer than its `maxHold`. */
export class HoldLimitError extends ConclaveError {
  /** @param what the lock or job, for the message. */
  constructor(
    what: string,
    /** True when the function was still running at the end of the grace period after the abort. */
    readonly stillRunning: boolean = false,
    details?: ErrorDetails,
  ) {
    const remedy = stillRunning
      ? 'its function still runs, so make it end when its signal aborts'
      : 'shorten the work, or increase the limit';
    super('hold-limit', `${what} has exceeded its maxHold; ${remedy}`, false, details);
  }
}

/** Leadership was lost before the leader resigned. */
export class LeadershipLostError extends ConclaveError {
  constructor(
    message: string,
    readonly lossReason: LossReason,
    details?: ErrorDetails,
  ) {
    super('leadership-lost', message, false, details);
  }
}

/** The call requires leadership, and this process is not the leader. */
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

/** The lock was not acquired within `wait`. */
export class LockTimeoutError extends ConclaveError {
  constructor(message: string, details?: ErrorDetails) {
    super('lock-timeout', message, true, details);
  }
}

/** The current async call chain already holds the lock that it requests, so it would wait forever. */
export class DeadlockError extends ConclaveError {
  constructor(message: string, details?: ErrorDetails) {
    super('deadlock', message, false, details);
  }
}

/** The lock was already released, or the leader has resigned. */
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

/** The configuration was rejected: it cannot be parsed or decrypted, or it fails validation. */
export class ConfigInvalidError extends ConclaveError {
  constructor(
    /** The namespace, or the key. */
    readonly key: string,
    /** The revision of the release; 0n when the configuration does not come from the store. */
    readonly revision: bigint,
    /** The validation errors, one sentence each. */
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
 * No configuration was available in time: the store was unreachable, and there is neither a cache nor another source.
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
  HoldLimitError,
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
