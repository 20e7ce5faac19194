import { IncomingMessage } from 'node:http';
import { CancelledError } from '../../base/errors.js';

/**
 * A signal that ends a wait when the client of the HTTP request has disconnected. Call `forget` when the wait
 * is over.
 */
export interface WaitOfRequest {
  readonly signal: AbortSignal | undefined;
  forget(): void;
}

/**
 * Finds the request among the arguments of a call (`@Req()`), and returns a signal that aborts when its
 * connection closes. It knows requests of Node, which Express passes on, and those of Fastify, which have
 * Node's as `raw`. Without a request there is no signal.
 */
export function waitOfRequest(args: readonly unknown[]): WaitOfRequest {
  const connection = args.map(connectionOf).find((each) => each !== undefined);
  if (connection === undefined) return { signal: undefined, forget: () => undefined };
  const gone = new AbortController();
  const onClose = (): void => gone.abort(new CancelledError('the connection of the request was closed'));
  if (connection.destroyed) onClose();
  else connection.once('close', onClose);
  return { signal: gone.signal, forget: () => connection.off('close', onClose) };
}

/** The socket of a request, or with HTTP/2 its own stream. */
interface Connection {
  readonly destroyed: boolean;
  once(event: 'close', listener: () => void): unknown;
  off(event: 'close', listener: () => void): unknown;
}

/** Its class is not imported, because loading `node:http2` would slow down the start of every application. */
interface Http2Request {
  readonly httpVersionMajor?: unknown;
  readonly stream?: Connection;
}

function connectionOf(argument: unknown): Connection | undefined {
  if (argument instanceof IncomingMessage) return argument.socket;
  if (typeof argument !== 'object' || argument === null) return undefined;
  const request = 'raw' in argument ? argument.raw : argument;
  if (request instanceof IncomingMessage) return request.socket;
  const http2 = Object(request) as Http2Request;
  const isHttp2 = 'httpVersionMajor' in http2 && typeof http2.stream?.once === 'function';
  return isHttp2 ? http2.stream : undefined;
}
