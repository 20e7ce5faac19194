import {
  Agent,
  type ClientRequest,
  type IncomingHttpHeaders,
  type IncomingMessage,
  type OutgoingMessage,
  request as send,
  type ServerResponse,
} from 'node:http';
import { type Duplex } from 'node:stream';
import {
  type CenterHostRules,
  clientAddressHeader,
  clientEncryptedHeader,
  isCenterHost,
  unknownHostFailure,
} from '@conclave/center/member';
import { type Failure, failureStatus } from '@conclave/center-api';

/** Gives the address of the config center, once it answers. */
export interface CenterPlaceSource {
  ready(): Promise<string>;
}

const centerPaths = /^\/(?:api|console)(?:\/|\?|$)/;
const clusterPagePaths = /^\/(?:console|api\/v1\/(?:cluster|session|info))(?:\/|\?|$)/;

const unavailable: Failure = {
  code: 'unavailable',
  message: "the config center is unavailable and is restarting; retry shortly, or see the member's log",
};
const unknownOutcome: Failure = {
  code: 'unknown-outcome',
  message:
    'the config center stopped before it responded, so the outcome is unknown; check whether your change was applied before you retry',
};

/**
 * Forwards requests for the config center and its console. It adds how the client came, and changes nothing else.
 */
export class CenterProxy {
  /** While this returns a text, only the Cluster page is served, so that clients move to another member at once. */
  outOfServiceText: () => string | undefined = () => undefined;
  /** False while the center serves anonymous callers. */
  requiresLogin: () => boolean = () => false;
  /** A release completes thousands of long polls at once, and their clients return at once. So no connection closes. */
  private readonly agent = new Agent({ keepAlive: true, maxFreeSockets: Infinity, timeout: 5_000 });

  constructor(private readonly center: CenterPlaceSource) {}

  /** True when the config center serves this path. */
  isMeant(url: string | undefined): boolean {
    return url !== undefined && centerPaths.test(url);
  }

  /** The error for a request without TLS, unless the config center serves its host name. */
  hostFailure(host: string | undefined, names: Omit<CenterHostRules, 'requiresLogin'>): Failure | undefined {
    const isServed = isCenterHost(host, { ...names, requiresLogin: this.requiresLogin() });
    return isServed ? undefined : unknownHostFailure(host);
  }

  forward(request: IncomingMessage, response: ServerResponse): void {
    const rejection = this.outOfService();
    if (rejection !== undefined && !(request.method === 'GET' && clusterPagePaths.test(request.url ?? '')))
      return fail(response, rejection);
    const failed = (): void => fail(response, unavailable);
    this.center.ready().then((socketPath) => {
      // The client may have left while the center was starting.
      if (response.destroyed) return;
      const { method = 'GET', url: path = '/' } = request;
      const options = { agent: this.agent, socketPath, method, path, headers: headersOf(request) };
      const onward = send(options, (answer) => {
        response.writeHead(answer.statusCode ?? 502, answer.headers);
        answer.on('error', () => response.destroy());
        relay(answer, response);
      });
      const mayHaveArrived = trackDelivery(onward);
      const isWrite = method !== 'GET' && method !== 'HEAD';
      onward.on('error', () =>
        fail(response, isWrite && mayHaveArrived() ? unknownOutcome : (this.outOfService() ?? unavailable)),
      );
      response.on('close', () => onward.destroy());
      relay(request, onward);
    }, failed);
  }

  /** Closes the HTTP connections to the center, which fails the requests that wait for it. */
  disconnect(): void {
    this.agent.destroy();
  }

  /** For a WebSocket, the client's connection is joined with one to the center. */
  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void {
    const end = (): void => void socket.destroy();
    socket.on('error', end);
    this.center.ready().then((socketPath) => {
      const { method = 'GET', url = '/' } = request;
      const onward = send({ socketPath, method, path: url, headers: headersOf(request) });
      onward.on('error', end);
      onward.on('response', (answer) => {
        // The center has refused the WebSocket.
        socket.end(
          `HTTP/1.1 ${answer.statusCode ?? 502} ${answer.statusMessage ?? ''}\r\nconnection: close\r\n\r\n`,
        );
      });
      onward.on('upgrade', (answer, joined, rest: Buffer) => {
        const lines = answer.rawHeaders.flatMap((name, at, all) =>
          at % 2 === 0 ? [`${name}: ${all[at + 1]}`] : [],
        );
        socket.write(`HTTP/1.1 101 Switching Protocols\r\n${lines.join('\r\n')}\r\n\r\n`);
        socket.write(rest);
        joined.write(head);
        joined.on('error', end).on('close', end);
        socket.on('close', () => joined.destroy());
        joined.pipe(socket).pipe(joined);
      });
      onward.end();
    }, end);
  }

  private outOfService(): Failure | undefined {
    const cause = this.outOfServiceText();
    if (cause === undefined) return undefined;
    return { code: 'unavailable', message: `${cause}; nothing was changed; use another member` };
  }
}

/** Only a request that never had a connection is known not to have reached the center. */
function trackDelivery(request: ClientRequest): () => boolean {
  let wasConnected = false;
  request.once('socket', (socket) => {
    if (socket.pending) socket.once('connect', () => (wasConnected = true));
    else wasConnected = true;
  });
  return () => wasConnected;
}

function fail(response: ServerResponse, failure: Failure): void {
  if (response.headersSent) return void response.destroy();
  response.writeHead(failureStatus[failure.code], { 'content-type': 'application/json' });
  response.end(JSON.stringify(failure));
}

/** Most requests and responses arrive in one read. Sending those whole saves setting up a pipe. */
function relay(from: IncomingMessage, to: OutgoingMessage): void {
  process.nextTick(() => {
    // Without a size, `read` returns only the first chunk.
    if (from.complete) to.end(from.read(from.readableLength) as Buffer | null);
    else from.pipe(to);
  });
}

/** The proxy overwrites its own headers when a client sends them. So no client can pretend to have another address. */
function headersOf({ headers, socket }: IncomingMessage): IncomingHttpHeaders {
  const isEncrypted = 'encrypted' in socket && socket.encrypted === true;
  return {
    ...headers,
    [clientAddressHeader]: socket.remoteAddress ?? '',
    [clientEncryptedHeader]: String(isEncrypted),
  };
}
