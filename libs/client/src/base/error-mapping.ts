import { appLimitMessage, GrpcStatus, protocolErrorNamed, type ProtocolErrorName } from '@conclave/protocol';
import {
  CompactedError,
  ConclaveError,
  type ErrorDetails,
  InvalidArgumentError,
  isConclaveError,
  MaybeAppliedError,
  TimeoutError,
  UnauthorizedError,
  UnavailableError,
} from './errors.js';
import { TransportError } from './transport.js';

/** With these errors the call had no effect and can succeed later, so even a write may be retried. */
const rejectedWithoutEffect: ReadonlySet<ProtocolErrorName> = new Set([
  'AuthOldRevision',
  'NoLeader',
  'NotCapable',
  'NotSupportedForLearner',
  'RequestTooManyRequests',
]);

/** With these errors the member is alive but cannot serve. Another member may. */
const memberCannotServe: ReadonlySet<ProtocolErrorName> = new Set([
  'NoLeader',
  'NotCapable',
  'NotSupportedForLearner',
  'Stopped',
  'Timeout',
  'TimeoutDueToConnectionLost',
  'TimeoutDueToLeaderFail',
]);

/**
 * These codes say how a stream ended and nothing about the request, unless etcd names a reason: a proxy, or a
 * member that restarts, resets streams with INTERNAL_ERROR, CANCEL and others. Cancellations by this client
 * are handled before.
 */
const interruptions: ReadonlySet<GrpcStatus> = new Set([
  GrpcStatus.Internal,
  GrpcStatus.Canceled,
  GrpcStatus.Aborted,
]);

/** With these codes, an error that etcd names may pass, and a write may have been applied. */
const unfinished: ReadonlySet<GrpcStatus> = new Set([
  GrpcStatus.Unavailable,
  GrpcStatus.Canceled,
  GrpcStatus.DeadlineExceeded,
]);

/** What one failed attempt means for the call and for the connection. */
export interface Failure {
  /** The attempt changed nothing, so the call can be made again without doing anything twice. */
  readonly notApplied: boolean;
  /** The fault may pass. A read may be made again; a write only if `notApplied` is true as well. */
  readonly transient: boolean;
  /**
   * The state of the member: `fine`, its connection is `lost`, it may hang (`silent`), or it cannot serve now
   * (`unable`).
   */
  readonly member: 'fine' | 'lost' | 'silent' | 'unable';
  readonly error: TransportError;
}

/** Judges a failed attempt by the table of etcd's errors and, where etcd names none, by the code. */
export function classify(error: TransportError): Failure {
  const reason = protocolErrorNamed(error.message);
  const notApplied = !error.sent || (reason !== undefined && rejectedWithoutEffect.has(reason));
  if (reason !== undefined) {
    return {
      notApplied,
      transient: notApplied || unfinished.has(error.code),
      member: memberCannotServe.has(reason) ? 'unable' : 'fine',
      error,
    };
  }
  switch (error.code) {
    case GrpcStatus.Unavailable:
      return { notApplied, transient: true, member: 'lost', error };
    case GrpcStatus.DeadlineExceeded:
      return { notApplied, transient: true, member: 'silent', error };
    default:
      return { notApplied, transient: notApplied || interruptions.has(error.code), member: 'fine', error };
  }
}

/** True when a write that failed like this may or may not have been applied. */
export function outcomeUnknown(failure: Failure): boolean {
  if (failure.notApplied) return false;
  if (failure.transient) return true;
  const { code, message } = failure.error;
  return code === GrpcStatus.Unknown && protocolErrorNamed(message) === undefined;
}

/** The error for a write whose outcome is unknown. */
export function maybeApplied(what: string, error: TransportError, endpoint?: string): MaybeAppliedError {
  const message = `${what} was sent but not acknowledged (${error.message}); it may or may not have been applied`;
  return new MaybeAppliedError(message, detailsOf(error, endpoint));
}

const noSpaceRemedy = 'the store is full; an administrator can free space with `conclave alarm recover`';

/** The SDK's error for a status that a server sent or a transport reported. */
export function toConclaveError(error: TransportError, endpoint?: string): ConclaveError {
  const details = detailsOf(error, endpoint);
  const { message } = error;
  if (message.startsWith(appLimitMessage))
    return new ConclaveError('resource-exhausted', message, false, details);
  switch (details.reason) {
    case 'Compacted':
      return new CompactedError(message, 0n, details);
    case 'FutureRev':
      return new ConclaveError('future-revision', message, false, details);
    case 'LeaseNotFound':
      return new ConclaveError('lease-not-found', message, false, details);
    case 'NoSpace':
      return new ConclaveError('resource-exhausted', `${message}; ${noSpaceRemedy}`, false, details);
    // Another member can serve this, now or soon. The error is retryable, so a watch goes on.
    case 'NotSupportedForLearner':
      return new UnavailableError(message, details);
    case 'UserEmpty':
      return new UnauthorizedError(
        `${message}; the server requires authentication: pass \`auth\` to createClient, or set CONCLAVE_TOKEN`,
        details,
      );
    case 'AuthFailed':
      return new UnauthorizedError(message, details);
    // etcd rejects every request that overlaps a change of any user or role. The credentials are not at fault.
    case 'AuthOldRevision':
      return new UnavailableError(`${message}; users or roles kept changing during the call; retry`, details);
    default:
      return byCode(error, details);
  }
}

/** gRPC's texts for a message that exceeds a size limit. The same request would fail again. */
const tooLarge = /^grpc: .*message .*larger than max/;

function byCode(error: TransportError, details: ErrorDetails): ConclaveError {
  const { message } = error;
  switch (error.code) {
    // A proxy or a member cancelled the call. When the caller cancels, the abort signal tells so.
    case GrpcStatus.Canceled:
    case GrpcStatus.Aborted:
      return new UnavailableError(message, details);
    case GrpcStatus.InvalidArgument:
      return new InvalidArgumentError(message, details);
    case GrpcStatus.DeadlineExceeded:
      return new TimeoutError(
        details.reason === undefined && details.endpoint !== undefined
          ? `${message}: ${details.endpoint} did not respond in time`
          : message,
        details,
      );
    case GrpcStatus.Unavailable:
      return new UnavailableError(message, details);
    case GrpcStatus.PermissionDenied:
    case GrpcStatus.Unauthenticated:
      return new UnauthorizedError(message, details);
    case GrpcStatus.ResourceExhausted:
      return new ConclaveError('resource-exhausted', message, !tooLarge.test(message), details);
    // Without a reason of etcd's, the answer was cut short or did not come from a member.
    case GrpcStatus.Internal:
    case GrpcStatus.Unknown:
      return new ConclaveError('server', message, details.reason === undefined, details);
    default:
      return new ConclaveError('server', message, false, details);
  }
}

function detailsOf(error: TransportError, endpoint: string | undefined): ErrorDetails {
  const reason = protocolErrorNamed(error.message);
  return {
    cause: error,
    ...(endpoint === undefined ? {} : { endpoint }),
    ...(reason === undefined ? {} : { reason }),
  };
}

/** Turns anything that was caught into an error of the SDK. Errors of the SDK stay as they are. */
export function asConclaveError(caught: unknown): ConclaveError {
  if (isConclaveError(caught)) return caught;
  if (caught instanceof TransportError) return toConclaveError(caught);
  const message = caught instanceof Error ? caught.message : String(caught);
  return new ConclaveError('server', message, false, { cause: caught });
}

/**
 * gRPC codes, spelled as Go prints them, which mean that the member failed, or the proxy's connection to it.
 * The watch itself is fine and can be opened again.
 */
const passingCodes: ReadonlySet<string> = new Set([
  'Unavailable',
  'Internal',
  'Canceled',
  'Aborted',
  'Unknown',
  'DeadlineExceeded',
  'ResourceExhausted',
]);

/**
 * The error for a watch that the server cancelled with a reason. Servers write the text of a gRPC error there
 * (`rpc error: code = PermissionDenied desc = etcdserver: permission denied`) or a bare sentence. etcd's gRPC
 * proxy passes on the error that ended its own watch, so the code decides when the sentence is not known.
 */
export function watchCancelError(cancelReason: string): ConclaveError {
  const [, codeName = '', description] = /code = (\w+) desc = (.*)$/s.exec(cancelReason) ?? [];
  const message = description ?? cancelReason;
  const reason = protocolErrorNamed(message);
  switch (reason) {
    case 'PermissionDenied':
    case 'InvalidAuthToken':
    case 'AuthOldRevision':
    case 'UserEmpty':
      return new UnauthorizedError(message, { reason });
    case 'NoLeader':
    case 'WatchCanceled':
    case 'Stopped':
      return new UnavailableError(message, { reason });
    case undefined:
      return passingCodes.has(codeName) ? new UnavailableError(message) : new InvalidArgumentError(message);
    default:
      return new InvalidArgumentError(message, { reason });
  }
}
