import { isOwnSocket } from '@conclave/grpc/own-sockets';
import { type ClientRequest, type IncomingMessage } from 'node:http';
import { type Socket } from 'node:net';
import { type Address, addressesIn } from './call-names.js';

/** What the channels of `fetch` and undici publish. */
interface FetchMessage {
  readonly request: { readonly origin?: string | URL | null };
  readonly response?: { readonly statusCode: number };
}

interface HttpMessage {
  readonly request: ClientRequest & { readonly socketPath?: string };
  readonly response?: IncomingMessage;
}

/** Node sets this field on a socket that it has assigned to an HTTP request. */
type ClientSocket = Socket & { readonly _httpMessage?: unknown };

/**
 * Follows the application's outgoing calls through Node's diagnostics channels.
 *
 * Invariant: a call is counted once. An HTTP call counts at its response's headers or at its error, and its connection
 * does not count. Any other TCP connection counts when it connects, or closes without having connected.
 */
export class OutgoingCalls {
  /** By channel. */
  readonly listeners: Readonly<Record<string, (message: unknown) => void>> = {
    'http.client.response.finish': (message) => this.onHttp(message as HttpMessage),
    'http.client.request.error': (message) => this.onHttp(message as HttpMessage),
    'undici:request:headers': (message) => this.onFetch(message as FetchMessage),
    'undici:request:error': (message) => this.onFetch(message as FetchMessage),
    'undici:client:beforeConnect': () => this.expectFetchSocket(),
    'net.client.socket': (message) => this.onSocket((message as { socket: ClientSocket }).socket),
  };
  private readonly counted = new WeakSet<object>();
  private isFetchConnecting = false;

  constructor(private readonly count: (address: Address | undefined, hasFailed: boolean) => void) {}

  private onHttp({ request, response }: HttpMessage): void {
    if (request.socketPath !== undefined) return;
    // The header has the port, which the request does not keep.
    const host = String(request.getHeader('host') ?? request.host);
    this.countRequest(request, `${request.protocol}//${host}`, response?.statusCode);
  }

  private onFetch({ request, response }: FetchMessage): void {
    const isInformational = response !== undefined && response.statusCode < 200;
    if (!isInformational) this.countRequest(request, String(request.origin), response?.statusCode);
  }

  /** @param status undefined without a response. */
  private countRequest(request: object, origin: string, status: number | undefined): void {
    if (this.counted.has(request)) return;
    this.counted.add(request);
    this.count(addressesIn(origin)[0], status === undefined || status >= 400);
  }

  /** Undici creates its socket right after this message. Node.js 20 does not publish a TLS socket, so the flag expires. */
  private expectFetchSocket(): void {
    this.isFetchConnecting = true;
    queueMicrotask(() => (this.isFetchConnecting = false));
  }

  /** It adds no listener for `error`, which would swallow an exception that the application does not handle. */
  private onSocket(socket: ClientSocket): void {
    if (this.isFetchConnecting) {
      this.isFetchConnecting = false;
      return;
    }
    let host: string | undefined;
    let port: number | undefined;
    const end = (hasFailed: boolean): void => {
      for (const [event, listener] of listeners) socket.off(event, listener);
      // A Unix domain socket has no host.
      if (host === undefined || socket._httpMessage || isOwnSocket(socket)) return;
      this.count({ host: host.toLowerCase(), port }, hasFailed);
    };
    const listeners = Object.entries({
      lookup: (_error: unknown, _ip: unknown, _family: unknown, name: string) => (host = name),
      connectionAttempt: (ip: string, attemptedPort: number) => ([host, port] = [host ?? ip, attemptedPort]),
      connect: () => end(false),
      close: () => end(true),
    });
    for (const [event, listener] of listeners) socket.on(event, listener);
  }
}
