import { type Buffer } from 'node:buffer';
import {
  createServer,
  type IncomingMessage,
  type RequestListener,
  type Server,
  type ServerResponse,
} from 'node:http';
import { type Duplex } from 'node:stream';
import { GrpcStatus } from '@conclave/protocol';
import { type AccessPolicy, type AccessRequest, type HostNames } from './access-policy.js';
import { type HttpFailure, sendFailure } from './http-error.js';
import { ignoreUpgrade } from './ignored-upgrade.js';

/** The maximum number of requests that wait until the HTTP application is loaded. */
const waitingMax = 1_024;
/** The most connections without a complete request. The oldest one gives way to the next. */
const idleMax = 4_096;
/** The time limit for receiving the head of a request, and the interval at which it is checked. */
const headersTimeoutMs = 10_000;
const checkIntervalMs = 1_000;

/** The paths that the metrics listeners serve. All others are only available on the client port. */
const metricsPaths = /^\/(metrics|health|livez(\/[a-z_]+)?|readyz(\/[a-z_]+)?)$/;

const corsHeaders = {
  'access-control-allow-methods': 'POST, GET, OPTIONS, PUT, DELETE',
  'access-control-allow-headers': 'accept, content-type, authorization',
} as const;

const misdirectedStatus = 421;

/** Another application that answers some of the paths. It has its own rules for pages of other origins. */
export interface HttpDelegate {
  isMeant(url: string | undefined): boolean;
  /** The JSON body of the response if it does not serve this host name without TLS. */
  hostFailure(host: string | undefined, names: HostNames): object | undefined;
  forward(request: IncomingMessage, response: ServerResponse): void;
  /** Handles a WebSocket at one of its paths. */
  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void;
}

/**
 * The HTTP server. It has no port: other parts pass connections to it. Requests that arrive before the
 * application is loaded wait, so that loading never delays the start of the member. Requests for the delegate do not
 * need the application, so they neither wait for it nor load it.
 */
export class HttpFront {
  private readonly httpServer: Server;
  private readonly idleMax: number;
  private readonly metricsOnly = new WeakSet<object>();
  private readonly open = new Set<Duplex>();
  /** The connections without a request, in the order in which they came or were last answered. */
  private readonly idle = new Set<Duplex>();
  private readonly waiting: (() => void)[] = [];
  private application: RequestListener | undefined;
  private isDraining = false;
  private handler: HttpDelegate | undefined;
  private want: () => void = () => undefined;
  /** Resolves when the first request needs the application. */
  readonly isWanted: Promise<void> = new Promise((resolve) => (this.want = resolve));

  /** @param timing shorter times and smaller limits for tests. */
  constructor(
    private readonly policy: AccessPolicy,
    timing: {
      readonly headersTimeoutMs?: number;
      readonly checkIntervalMs?: number;
      readonly idleMax?: number;
    } = {},
  ) {
    this.idleMax = timing.idleMax ?? idleMax;
    this.httpServer = createServer({
      headersTimeout: timing.headersTimeoutMs ?? headersTimeoutMs,
      connectionsCheckingInterval: timing.checkIntervalMs ?? checkIntervalMs,
      // A watch may send the parts of its request body hours apart, so there is no time limit.
      requestTimeout: 0,
      maxHeaderSize: 16_384,
    });
    // Node's server only maintains its list of connections after this event. Timeouts and closing need that
    // list. The event must be emitted here because this server has no port.
    this.httpServer.emit('listening');
    this.httpServer.on('request', (request, response) => this.receive(request, response));
    this.httpServer.on('upgrade', (request: IncomingMessage, socket: Duplex, head: Buffer) =>
      this.whenServed(request, () => this.upgrade(request, socket, head)),
    );
  }

  /** The server on which an application is installed. */
  get server(): Server {
    return this.httpServer;
  }

  /** The number of requests that wait for the application. */
  get waitingCount(): number {
    return this.waiting.length;
  }

  /** Takes over a connection that uses HTTP/1.1. */
  accept(connection: Duplex, options: { readonly isMetricsOnly?: boolean } = {}): void {
    if (this.isDraining) {
      connection.destroy();
      return;
    }
    if (options.isMetricsOnly === true) this.metricsOnly.add(connection);
    this.open.add(connection);
    connection.on('error', () => undefined);
    connection.once('close', () => {
      this.open.delete(connection);
      this.idle.delete(connection);
    });
    this.rest(connection);
    this.httpServer.emit('connection', connection);
  }

  /** Passes the requests for certain paths to another application. */
  delegate(delegate: HttpDelegate): void {
    this.handler = delegate;
  }

  /** Answers all requests with this application from now on, including the waiting ones. */
  install(application: RequestListener): void {
    this.application = application;
    for (const handle of this.waiting.splice(0)) handle();
  }

  /** Accepts no new connections and closes idle ones. Answers that have begun continue. */
  drain(): void {
    this.isDraining = true;
    this.httpServer.closeIdleConnections();
  }

  /** Waits at most `graceMs` until complete answers are sent, then closes all connections. */
  async close(graceMs = 0): Promise<void> {
    this.drain();
    this.waiting.length = 0;
    if (graceMs > 0 && this.open.size > 0) await this.allClosed(graceMs);
    for (const connection of this.open) connection.destroy();
  }

  private receive(request: IncomingMessage, response: ServerResponse): void {
    const { socket } = request;
    this.idle.delete(socket);
    response.once('close', () => this.rest(socket));
    // While draining, closes a connection after its answer was sent, unless another request has arrived.
    response.on(
      'finish',
      () => this.isDraining && setImmediate(() => this.httpServer.closeIdleConnections()),
    );
    this.whenServed(request, () => {
      if (this.admit(request, response)) this.application?.(request, response);
    });
  }

  /** Handles the request as soon as the delegate or the application can respond to it. */
  private whenServed(request: IncomingMessage, handle: () => void): void {
    if (this.application !== undefined || this.isDelegated(request)) return handle();
    const { socket } = request;
    this.want();
    if (this.waiting.length >= waitingMax) return void socket.destroy();
    this.waiting.push(() => {
      if (!socket.destroyed) handle();
    });
  }

  private isDelegated({ url, socket }: IncomingMessage): boolean {
    return this.handler?.isMeant(url) === true && !this.metricsOnly.has(socket);
  }

  /** The connection has no request. */
  private rest(connection: Duplex): void {
    if (!this.open.has(connection)) return;
    this.idle.add(connection);
    const [oldest] = this.idle;
    if (this.idle.size > this.idleMax) oldest?.destroy();
  }

  private allClosed(graceMs: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, graceMs);
      for (const connection of this.open) {
        connection.once('close', () => {
          if (this.open.size > 0) return;
          clearTimeout(timer);
          resolve();
        });
      }
    });
  }

  private upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void {
    const { upgrade } = request.headers;
    this.idle.delete(socket);
    if (!this.isDelegated(request) || upgrade?.toLowerCase() !== 'websocket') {
      ignoreUpgrade(this.httpServer, request, socket, head);
      return;
    }
    if (this.delegatedHostFailure(request) === undefined) this.handler?.upgrade(request, socket, head);
    else socket.end('HTTP/1.1 421 Misdirected Request\r\nconnection: close\r\n\r\n');
  }

  /**
   * Checks host and origin, answers preflight requests, and restricts the metrics listeners to their paths.
   */
  private admit(request: IncomingMessage, response: ServerResponse): boolean {
    const { host, origin } = request.headers;
    if (this.isDelegated(request)) {
      const failure = this.delegatedHostFailure(request);
      if (failure === undefined) this.handler?.forward(request, response);
      else {
        response.writeHead(misdirectedStatus, { 'content-type': 'application/json' });
        response.end(JSON.stringify(failure));
      }
      return false;
    }
    const decision = this.policy.decide({
      host,
      origin,
      isTls: isEncrypted(request),
      names: namesFor(request),
      isProbe: hasMetricsPath(request),
    });
    if (decision.kind !== 'allowed') {
      sendFailure(response, refusal(decision.kind, host, origin));
      return false;
    }
    // The JSON API accepts any content type, because `curl -d` sends a wrong one by default.
    delete request.headers['content-type'];
    this.setCorsHeaders(response, decision.allowOrigin);
    if (request.method === 'OPTIONS') {
      response.writeHead(200, { 'content-length': 0 }).end();
      return false;
    }
    return this.admitPath(request, response);
  }

  /** With TLS, the certificate proves the name. */
  private delegatedHostFailure(request: IncomingMessage): object | undefined {
    if (isEncrypted(request)) return undefined;
    return this.handler?.hostFailure(request.headers.host, this.policy.hostNames);
  }

  private setCorsHeaders(response: ServerResponse, allowOrigin: string | undefined): void {
    if (allowOrigin === undefined) return;
    response.setHeader('access-control-allow-origin', allowOrigin);
    if (allowOrigin !== '*') response.setHeader('vary', 'Origin');
    for (const [name, value] of Object.entries(corsHeaders)) response.setHeader(name, value);
  }

  private admitPath(request: IncomingMessage, response: ServerResponse): boolean {
    if (!this.metricsOnly.has(request.socket) || hasMetricsPath(request)) return true;
    sendFailure(response, { code: GrpcStatus.NotFound, message: 'Not Found' });
    return false;
  }
}

function isEncrypted({ socket }: IncomingMessage): boolean {
  return 'encrypted' in socket && socket.encrypted === true;
}

function hasMetricsPath({ url }: IncomingMessage): boolean {
  return metricsPaths.test(url?.split('?', 1)[0] ?? '/');
}

/**
 * Chooses which host names a request may have. A proxy on this machine forwards its own name. A page whose
 * name an attacker's DNS points here looks the same. Browsers send `Origin` with everything but reads, and
 * the origin is checked. So the name matters only for reads.
 */
function namesFor({ method, url = '/' }: IncomingMessage): AccessRequest['names'] {
  const isReading = method === 'GET' || method === 'HEAD';
  // The health of a member is no secret, so those paths accept any name.
  return isReading && !/^\/(?:health|livez|readyz|$)/.test(url) ? 'containers' : 'any';
}

function refusal(kind: 'wrong-host' | 'wrong-origin', host = '', origin = ''): HttpFailure {
  const code = GrpcStatus.PermissionDenied;
  if (kind === 'wrong-origin')
    return { code, message: `cross-origin request from ${origin} denied; allow the origin with --cors` };
  return {
    code,
    message: `host "${host}" is not one of this member's names; see --host-whitelist`,
    httpStatus: misdirectedStatus,
  };
}
