import { Buffer } from 'node:buffer';
import { lookup as systemLookup } from 'node:dns';
import {
  type ClientRequest,
  type IncomingMessage,
  request as httpRequest,
  type RequestOptions,
} from 'node:http';
import { request as httpsRequest } from 'node:https';
import { isIP, type LookupFunction, type Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { connect as connectTls, type TLSSocket } from 'node:tls';
import { isBlockedAddress } from './blocked-addresses.js';
import { isProxied, proxyCredentialsOf, type ProxySettings } from './proxy-settings.js';

export interface OutgoingRequest {
  readonly method: string;
  readonly headers?: Readonly<Record<string, string>> | undefined;
  readonly body: string;
  /** It also closes the connection after the response has begun. */
  readonly signal: AbortSignal;
}

export const blockedAddress = 'blocked-address';

/** Connects to webhook receivers and sign-in providers, directly or through the configured proxy. */
export class OutgoingRequests {
  constructor(
    private readonly proxy: ProxySettings | undefined,
    private readonly lookup: LookupFunction = systemLookup,
  ) {}

  /**
   * Follows no redirect.
   *
   * @throws an error with a `code` (rejects): the system's, `blocked-address`, or one that begins with `proxy-`.
   */
  async send(url: URL, { body, ...options }: OutgoingRequest): Promise<IncomingMessage> {
    if (isBlockedAddress(url.hostname)) throw failure(blockedAddress);
    const request = openerOf(url)(url, { ...options, ...(await this.routeTo(url, options.signal)) });
    return new Promise((resolve, reject) => {
      rejectOnFailure(request.on('response', resolve), reject);
      request.end(body);
    });
  }

  /** The global `fetch` takes its proxy only from the process's environment. */
  async fetch(url: string, init: RequestInit): Promise<Response> {
    if (this.proxyFor(new URL(url)) === undefined) return fetch(url, init);
    const request = new Request(url, { ...init, signal: null });
    const response = await this.send(new URL(url), {
      method: request.method,
      headers: { 'user-agent': 'conclave', ...Object.fromEntries(request.headers) },
      body: await request.text(),
      signal: init.signal ?? request.signal,
    });
    const { statusCode: status = 0, headersDistinct } = response;
    const headers = Object.entries(headersDistinct).map(([name, values = []]): [string, string] => [
      name,
      values.join(', '),
    ]);
    const hasBody = ![204, 205, 304].includes(status);
    if (!hasBody) response.destroy();
    return new Response(hasBody ? response : null, { status, headers });
  }

  private proxyFor(url: URL): URL | undefined {
    return this.proxy !== undefined && isProxied(this.proxy, url) ? new URL(this.proxy.url) : undefined;
  }

  private async routeTo(url: URL, signal: AbortSignal): Promise<RequestOptions> {
    const proxy = this.proxyFor(url);
    if (proxy === undefined) return { agent: false, lookup: this.checkedLookup };
    const isHttps = url.protocol === 'https:';
    const defaultPort = isHttps ? 443 : 80;
    const tunnel = await openTunnel(
      proxy,
      `${await this.tunnelHostOf(url, signal)}:${url.port || defaultPort}`,
      signal,
    );
    const socket = isHttps ? startTls(tunnel, url) : tunnel;
    return { defaultPort, createConnection: () => socket };
  }

  /**
   * The proxy could resolve a name to another address than the checked one, so for HTTP it gets the address. For HTTPS,
   * the certificate proves the host, and the proxy gets the name: it may filter by name, or be the only one to resolve it.
   */
  private async tunnelHostOf(url: URL, signal: AbortSignal): Promise<string> {
    const { host } = tlsNamesOf(url);
    if (isIP(host) !== 0) return url.hostname;
    const { error, address } = await this.resolve(host, signal);
    if (url.protocol === 'https:' && error?.code !== blockedAddress) return url.hostname;
    if (error !== null) throw error;
    return isIP(address) === 6 ? `[${address}]` : address;
  }

  private resolve(
    host: string,
    signal: AbortSignal,
  ): Promise<{ error: NodeJS.ErrnoException | null; address: string }> {
    signal.throwIfAborted();
    return new Promise((resolve, reject) => {
      signal.addEventListener('abort', () => reject(signal.reason as Error), { once: true });
      this.checkedLookup(host, { all: true }, (error, found) =>
        resolve({ error, address: error === null ? addressesOf(found)[0]! : '' }),
      );
    });
  }

  /** Checks the addresses that the connection uses, so a later DNS change cannot bypass the URL check. */
  private readonly checkedLookup: LookupFunction = (hostname, options, callback) => {
    this.lookup(hostname, options, (error, found, family) => {
      const isBlocked = error === null && addressesOf(found).some(isBlockedAddress);
      callback(isBlocked ? failure(blockedAddress) : error, found, family);
    });
  };
}

function addressesOf(found: string | readonly { readonly address: string }[]): readonly string[] {
  return typeof found === 'string' ? [found] : found.map(({ address }) => address);
}

/** A tunnel, also for HTTP, so that an error page of the proxy never passes for the receiver's response. */
function openTunnel(proxy: URL, target: string, signal: AbortSignal): Promise<Socket> {
  const credentials = proxyCredentialsOf(proxy);
  const headers = {
    host: target,
    ...(credentials !== undefined && {
      'proxy-authorization': `Basic ${Buffer.from(credentials).toString('base64')}`,
    }),
  };
  // Node would otherwise check an HTTPS proxy's certificate against the `host` header.
  const { servername } = tlsNamesOf(proxy);
  const options = { method: 'CONNECT', path: target, headers, agent: false, servername, signal };
  const request = openerOf(proxy)(proxy.origin, options);
  return new Promise((resolve, reject) => {
    request.on('connect', ({ statusCode = 0 }, socket) => {
      if (statusCode >= 200 && statusCode < 300) return resolve(socket);
      socket.destroy();
      reject(failure(`proxy-http-${statusCode}`));
    });
    rejectOnFailure(request, ({ code = 'EPROTO' }) =>
      reject(signal.aborted ? (signal.reason as Error) : failure(`proxy-${code}`)),
    );
    request.end();
  });
}

/**
 * Gives TLS the tunnel as a plain stream. Node.js resets a new request if its socket has unread bytes in the operating
 * system, and a fast host's part of the handshake would count as such.
 */
function startTls(tunnel: Socket, url: URL): TLSSocket {
  // @ts-expect-error Node.js accepts a pair of its own streams, which its type declarations omit.
  const socket = Duplex.from({ readable: tunnel, writable: tunnel });
  return connectTls({ socket, ...tlsNamesOf(url) });
}

function openerOf({ protocol }: URL): typeof httpsRequest {
  return protocol === 'https:' ? httpsRequest : httpRequest;
}

/** TLS does not allow an IP address as the server name. */
function tlsNamesOf({ hostname }: URL): { readonly host: string; readonly servername: string } {
  const host = hostname.replace(/^\[|\]$/g, '');
  return { host, servername: isIP(host) === 0 ? host : '' };
}

/** A request can also close with neither a response nor an error. */
function rejectOnFailure(request: ClientRequest, reject: (error: NodeJS.ErrnoException) => void): void {
  request.on('error', reject).on('close', () => reject(failure('ECONNRESET')));
}

function failure(code: string): NodeJS.ErrnoException {
  return Object.assign(new Error(code), { code });
}
