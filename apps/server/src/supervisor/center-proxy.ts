import {
  Agent,
  type IncomingHttpHeaders,
  type IncomingMessage,
  request as send,
  type ServerResponse,
} from 'node:http';
import { type Duplex } from 'node:stream';
import { clientAddressHeader, clientEncryptedHeader } from '@conclave/center/member';
import { type Failure } from '@conclave/center-api';

/** Gives the address of the config center, once it answers. */
export interface CenterPlaceSource {
  ready(): Promise<string>;
}

const centerPaths = /^\/(?:api|console)(?:\/|\?|$)/;

/**
 * Forwards requests for the config center and its console. It adds how the client came, and changes nothing else.
 */
export class CenterProxy {
  /** A release completes thousands of long polls at once, and their clients return at once. So no connection closes. */
  private readonly agent = new Agent({ keepAlive: true, maxFreeSockets: Infinity, timeout: 5_000 });

  constructor(private readonly center: CenterPlaceSource) {}

  /** True when the config center serves this path. */
  isMeant(url: string | undefined): boolean {
    return url !== undefined && centerPaths.test(url);
  }

  forward(request: IncomingMessage, response: ServerResponse): void {
    const failed = (): void => {
      if (response.headersSent) return void response.destroy();
      const failure: Failure = {
        code: 'unavailable',
        message: "the config center is unavailable and is restarting; retry shortly, or see the member's log",
      };
      response.writeHead(503, { 'content-type': 'application/json' }).end(JSON.stringify(failure));
    };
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
      onward.on('error', failed);
      response.on('close', () => onward.destroy());
      request.pipe(onward);
    }, failed);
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
}

/** Most responses arrive in one read. Sending those whole saves setting up a pipe. */
function relay(answer: IncomingMessage, response: ServerResponse): void {
  process.nextTick(() => {
    if (answer.complete) response.end(answer.read() as Buffer | null);
    else answer.pipe(response);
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
