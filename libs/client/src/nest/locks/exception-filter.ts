import { type ServerResponse } from 'node:http';
import { type ArgumentsHost, Catch, type ExceptionFilter } from '@nestjs/common';
import { throwError } from 'rxjs';
import { type ErrorCode, isConclaveError } from '../../base/errors.js';
import { logger } from '../module/logger.js';

interface Body {
  readonly statusCode: number;
  readonly code: string;
  readonly message: string;
}

/** What the responses of Express and Fastify have in common. */
interface Reply {
  readonly raw?: ServerResponse;
  status(code: number): Reply;
  header(name: string, value: string): Reply;
  send(body: Body): unknown;
}

/** The messages of the errors are not sent, because they have lock names and the members' addresses. */
const unavailable: Body = {
  statusCode: 503,
  code: 'unavailable',
  message: 'The service is unavailable. Retry later.',
};
const bodies: Partial<Record<ErrorCode, Body>> = {
  'lock-timeout': {
    statusCode: 409,
    code: 'busy',
    message: 'Another operation is in progress. Retry later.',
  },
  'not-leader': {
    statusCode: 503,
    code: 'not-leader',
    message: 'This instance is not the leader. Retry later.',
  },
  unavailable,
  timeout: unavailable,
  closed: unavailable,
  'lease-expired': unavailable,
};

function bodyOf(error: unknown): Body | undefined {
  if (!isConclaveError(error)) return undefined;
  // A wait that has timed out in an outage has that outage as its cause.
  return (error.code === 'lock-timeout' ? bodyOf(error.cause) : undefined) ?? bodies[error.code];
}

/** Selects errors by their code, so that those of another copy of the SDK match too. */
class HandledError extends Error {
  static override [Symbol.hasInstance](error: unknown): boolean {
    return bodyOf(error) !== undefined;
  }
}

/**
 * Responds to a busy lock with 409, and to an unreachable store, a shutdown or a follower with 503, each with
 * `Retry-After`. Register it with `app.useGlobalFilters(new ConclaveExceptionFilter())`, `APP_FILTER` or `@UseFilters`.
 */
@Catch(HandledError)
export class ConclaveExceptionFilter implements ExceptionFilter {
  catch(error: Error, host: ArgumentsHost): unknown {
    const body = bodyOf(error) ?? unavailable;
    // An event has no caller that would see the error.
    if (body === unavailable || host.getType() === 'rpc')
      logger.warn(`a request has failed: ${error.message}`);
    const event = { status: 'error', ...body };
    switch (host.getType<string>()) {
      case 'http':
        return respond(host.switchToHttp().getResponse(), body);
      case 'rpc':
        return throwError(() => event);
      case 'ws':
        return host.switchToWs().getClient<NodeJS.EventEmitter>().emit('exception', event);
      default:
        // GraphQL reports the `extensions` of a thrown error.
        throw Object.assign(new Error(body.message, { cause: error }), { extensions: { code: body.code } });
    }
  }
}

/** A middleware under Fastify has Node's own response. */
function respond(response: Reply | ServerResponse, body: Body): void {
  const raw = ('raw' in response ? response.raw : response) as ServerResponse;
  if (raw.headersSent) raw.end();
  else if ('status' in response) response.status(body.statusCode).header('Retry-After', '1').send(body);
  else
    raw
      .writeHead(body.statusCode, { 'Retry-After': '1', 'Content-Type': 'application/json' })
      .end(JSON.stringify(body));
}
