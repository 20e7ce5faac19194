import { isOwnSocket } from '@conclave/grpc/own-sockets';
import { type ClientRequest, type IncomingMessage } from 'node:http';
import { isIP, type Socket } from 'node:net';
import { type Address, addressesIn } from './call-names.js';

/** What the channels of `fetch` and undici publish. */
interface FetchMessage {
  readonly request: { readonly origin?: string | URL | null };
  readonly response?: { readonly statusCode: number };
}

interface HttpMessage {
  readonly request: ClientRequest & { readonly socketPath?: string };
  readonly response?: IncomingMessage;
  readonly error?: ConnectionError;
}

/** If a host has several addresses, each has its own error. */
interface ConnectionError {
  readonly port?: number;
  readonly errors?: readonly ConnectionError[];
}

interface ConnectMessage {
  readonly connectParams: { readonly protocol: string };
}

/** Node sets this field on a socket that it has assigned to an HTTP request. */
type ClientSocket = Socket & { readonly _httpMessage?: unknown; readonly encrypted?: boolean };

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
    'undici:client:beforeConnect': (message) => this.expectFetchSocket(message as ConnectMessage),
    'net.client.socket': (message) => this.onSocket((message as { socket: ClientSocket }).socket),
  };
  private readonly counted = new WeakSet<object>();
  private fetchSocket: { readonly isEncrypted: boolean } | undefined;

  constructor(private readonly count: (address: Address | undefined, hasFailed: boolean) => void) {}

  private onHttp(message: HttpMessage): void {
    const { request, response } = message;
    if (request.socketPath === undefined)
      this.countRequest(request, addressOf(message), response?.statusCode);
  }

  private onFetch({ request, response }: FetchMessage): void {
    const isInformational = response !== undefined && response.statusCode < 200;
    if (!isInformational)
      this.countRequest(request, addressesIn(String(request.origin))[0], response?.statusCode);
  }

  /** @param status undefined without a response. */
  private countRequest(request: object, address: Address | undefined, status: number | undefined): void {
    if (this.counted.has(request)) return;
    this.counted.add(request);
    this.count(address, status === undefined || status >= 400);
  }

  /**
   * Undici creates its socket right after this message. Node.js 20 does not publish a TLS socket, so the expectation
   * expires, and no plain socket meets it.
   */
  private expectFetchSocket({ connectParams }: ConnectMessage): void {
    this.fetchSocket = { isEncrypted: connectParams.protocol === 'https:' };
    queueMicrotask(() => (this.fetchSocket = undefined));
  }

  /** It adds no listener for `error`, which would swallow an exception that the application does not handle. */
  private onSocket(socket: ClientSocket): void {
    if (this.fetchSocket?.isEncrypted === (socket.encrypted === true)) {
      this.fetchSocket = undefined;
      return;
    }
    let host: string | undefined;
    let port: number | undefined;
    const end = (hasFailed: boolean): void => {
      for (const [event, listener] of listeners) socket.off(event, listener);
      // A Unix domain socket has no host.
      if (host === undefined || isHttpSocket(socket) || isOwnSocket(socket)) return;
      this.count({ host: host.toLowerCase(), port, mayBeResolved: isIP(host) !== 0 }, hasFailed);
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

/**
 * A request does not keep its port. The Host header has it, and names the target of a call through a forward proxy. But a
 * reverse proxy passes on the header of its own client, so a header with another host is ignored.
 */
function addressOf({ request, error }: HttpMessage): Address {
  const host = request.host.toLowerCase();
  const [named] = addressesIn(`${request.protocol}//${String(request.getHeader('host') ?? '')}`);
  const isForProxy = /^https?:/i.test(request.path);
  if (named !== undefined && (named.host === host || isForProxy)) return named;
  return { host, port: request.socket?.remotePort ?? (error?.errors?.[0] ?? error)?.port };
}

/** An agent's socket has no request if that was aborted at once. */
function isHttpSocket(socket: ClientSocket): boolean {
  return Boolean(socket._httpMessage) || socket.listenerCount('agentRemove') > 0;
}
