import { type WorkResult } from '../../base/request-source.js';

/** UNKNOWN, DEADLINE_EXCEEDED, INTERNAL, UNAVAILABLE and DATA_LOSS of gRPC, and Apollo's code. */
const serverCodes: readonly unknown[] = [2, 4, 13, 14, 15, 'INTERNAL_SERVER_ERROR'];

interface Details {
  readonly code?: unknown;
  readonly status?: unknown;
  readonly statusCode?: unknown;
  readonly http?: Details;
}

/** The members of an `HttpException`, an `RpcException` and a GraphQL error. */
interface ErrorResponse extends Details {
  readonly getStatus?: () => number;
  readonly getError?: () => Details | undefined;
  readonly extensions?: Details;
}

export function resultOfError(thrown: unknown): WorkResult {
  return isServerError(thrown) ? 'failed' : 'rejected';
}

/**
 * False for an error with which the application rejects its caller. The status of any other error is ignored, because
 * a 401 from an upstream service is a failure of this one.
 */
function isServerError(thrown: unknown): boolean {
  const error = Object(thrown) as ErrorResponse;
  if (typeof error.getStatus === 'function') return error.getStatus() >= 500;
  if (typeof error.getError === 'function') {
    const details = error.getError();
    // It can wrap another error. A KafkaRetriableException returns itself.
    if (details instanceof Error) return details === error || isServerError(details);
    return blamesServer(details);
  }
  return !('extensions' in error) || [error, error.extensions, error.extensions?.http].some(blamesServer);
}

function blamesServer(details: Details | undefined): boolean {
  const { code, status, statusCode = status } = details ?? {};
  return serverCodes.includes(code) || (typeof statusCode === 'number' && statusCode >= 500);
}
