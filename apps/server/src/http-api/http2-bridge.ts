import { Buffer } from 'node:buffer';
import { type IncomingMessage, type OutgoingHttpHeaders, request as httpRequest } from 'node:http';
import { duplexPair } from 'node:stream';
import { type HttpExchange } from '@conclave/grpc';
import { type ClientConnection, hasCommonName } from './client-connection.js';
import { type HttpFront } from './http-front.js';

/** After an early answer, the rest of the request may take this long. */
const restMs = 5_000;
/** Header fields that belong to a single connection, or that the bridge sets itself. */
const ownFields: ReadonlySet<string> = new Set([
  'connection',
  'host',
  'content-length',
  'transfer-encoding',
  'upgrade',
  'te',
  'trailer',
  'expect',
]);

/**
 * Answers an HTTP/2 request that is not gRPC with the HTTP/1.1 application. Request and answer stream through
 * an in-memory connection. So there is one application with the same checks for both protocols.
 */
export function bridgeHttp2(
  exchange: HttpExchange,
  front: HttpFront,
  options: { readonly isMetricsOnly?: boolean } = {},
): void {
  const [near, far] = duplexPair();
  const { remote, tls } = exchange;
  // In a pair, one end does not notice that the other was destroyed, so this is passed on. A complete answer
  // may still be on its way; then the pair stays open.
  near.once('close', () => far.destroy());
  far.once('close', () => {
    if (!far.writableFinished) near.destroy();
  });
  const connection: ClientConnection = {
    remoteAddress: remote.address,
    remotePort: remote.port,
    encrypted: tls !== undefined,
    hasCommonName: hasCommonName(tls),
  };
  front.accept(Object.assign(far, connection), options);
  let request: ReturnType<typeof httpRequest>;
  try {
    const { method, path } = exchange;
    request = httpRequest({ createConnection: () => near, method, path, headers: headersOf(exchange) });
  } catch {
    // Node refuses methods, paths and fields that HTTP/1.1 cannot represent.
    near.destroy();
    exchange.writeHead(400, { 'content-length': 0 });
    exchange.end();
    return;
  }
  request.on('error', () => exchange.abort());
  const bodyEnded = relayBody(exchange, request);
  request.on('response', (response) => relayAnswer(response, exchange, bodyEnded));
  exchange.onAbort = () => {
    request.destroy();
    near.destroy();
  };
}

function headersOf(exchange: HttpExchange): OutgoingHttpHeaders {
  const headers: Record<string, string[]> = {};
  const { fields } = exchange.headers;
  for (let i = 0; i + 1 < fields.length; i += 2) {
    const name = fields[i] as string;
    if (!ownFields.has(name)) (headers[name] ??= []).push(fields[i + 1] as string);
  }
  return { ...headers, host: exchange.authority, connection: 'close' };
}

/**
 * Forwards the body, and drops what arrives after the answer. @returns an object that tells when the client
 * has sent all of it.
 */
function relayBody(exchange: HttpExchange, request: ReturnType<typeof httpRequest>): BodyEnd {
  const bodyEnd = new BodyEnd();
  request.on('drain', () => exchange.resume());
  request.on('close', () => exchange.resume());
  exchange.onEnd = () => {
    request.end();
    bodyEnd.reached();
  };
  exchange.onData = (chunk) => {
    if (request.destroyed) return;
    // In HTTP/2, any method can have a body, and no header has to announce it. So the first chunk decides.
    if (!request.headersSent) request.setHeader('transfer-encoding', 'chunked');
    // The chunk is valid only during this call, so it is copied.
    if (!request.write(Buffer.from(chunk))) exchange.pause();
  };
  return bodyEnd;
}

/** The end of a request's body, which may come after the answer. */
class BodyEnd {
  private isReached = false;
  private then: (() => void) | undefined;

  reached(): void {
    this.isReached = true;
    this.then?.();
  }

  /** Calls back once: when the end is reached, at once if it already was, or after `timeoutMs`. */
  within(timeoutMs: number, callback: () => void): void {
    if (this.isReached) {
      callback();
      return;
    }
    const timer = setTimeout(callback, timeoutMs).unref();
    this.then = () => {
      clearTimeout(timer);
      callback();
    };
  }
}

/**
 * Forwards the answer, and ends it after the request if possible. Ending it earlier resets the stream, and
 * curl and Node then drop the answer although they already have it.
 */
function relayAnswer(answer: IncomingMessage, exchange: HttpExchange, bodyEnd: BodyEnd): void {
  exchange.writeHead(answer.statusCode ?? 500, answer.headers);
  exchange.onDrain = () => answer.resume();
  answer.on('data', (chunk: Buffer) => {
    if (!exchange.write(chunk)) answer.pause();
  });
  answer.on('end', () => bodyEnd.within(restMs, () => exchange.end()));
  answer.on('error', () => exchange.abort());
}
