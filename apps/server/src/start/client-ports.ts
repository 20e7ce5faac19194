import {
  GrpcServer,
  nodeRuntime,
  type Pipe,
  type PipeHandler,
  type Port,
  type PortStats,
} from '@conclave/grpc';
import { type Logger } from '../engine/platform/logger.js';
import { type HttpFront } from '../http-api/http-front.js';
import { bridgeHttp2 } from '../http-api/http2-bridge.js';
import { PipeDuplex } from '../http-api/pipe-duplex.js';
import {
  bindAddress,
  byAddress,
  type HostUrl,
  isWildcard,
  parseHostUrl,
  type SharedAddress,
} from '../options/listen-url.js';
import { type ServerOptions } from '../options/server-options.js';
import { type CertificateExpiry } from './certificate-expiry.js';
import { explainListenError, type ListenFlag } from './listen-error.js';
import { connectionLimits } from './connection-limits.js';
import { removeLeftSocket } from './left-socket.js';
import { PeerPriority } from './peer-priority.js';
import { TlsContext } from './tls-context.js';

/** The maximum number of connections that wait until the member can serve them. */
const waitingMax = 4_096;
/** How long running answers over HTTP/2 may take when the ports close. */
const drainGraceMs = 5_000;

/** Takes over gRPC connections once the member runs. */
export type TakeHttp2 = (pipe: Pipe, head: Uint8Array) => void;

/** The protocols that a listener serves. */
type Use = 'grpc' | 'grpc and http' | 'http' | 'metrics';

interface OpenPort {
  readonly urls: SharedAddress;
  readonly port: Port;
}

/**
 * All ports for clients. They are bound before the engine starts, so that an address in use is noticed before
 * any data is touched. Connections wait until `serve` is called.
 *
 * Invariant: `waiting` is undefined after `serve` or `close`.
 */
export class ClientPorts {
  readonly peerPriority = new PeerPriority(nodeRuntime);
  private readonly ports: OpenPort[] = [];
  private waiting: Set<WaitingConnection> | undefined = new Set();
  private takeHttp2: TakeHttp2 | undefined;
  /** Speak HTTP/2 on the ports that serve no gRPC. */
  private readonly plainHttp2: Readonly<Record<'http' | 'metrics', GrpcServer>>;

  private constructor(
    private readonly options: ServerOptions,
    private readonly front: HttpFront,
    private readonly logger: Logger,
    private readonly tls: TlsContext,
  ) {
    const serverOf = (isMetricsOnly: boolean): GrpcServer =>
      new GrpcServer({ onHttp2Request: (exchange) => bridgeHttp2(exchange, front, { isMetricsOnly }) });
    this.plainHttp2 = { http: serverOf(false), metrics: serverOf(true) };
  }

  /**
   * @throws ListenError when an address cannot be listened on; CertificateError; errors of the system or of
   * OpenSSL. Ports that were already open are closed then.
   */
  static async open(options: ServerOptions, front: HttpFront, logger: Logger): Promise<ClientPorts> {
    const ports = new ClientPorts(options, front, logger, await TlsContext.forClients(options, logger));
    try {
      const clientUse: Use = options.listenClientHttpUrls.length > 0 ? 'grpc' : 'grpc and http';
      for (const urls of byAddress(options.listenClientUrls))
        await ports.listen(urls, 'listen-client-urls', clientUse);
      for (const urls of byAddress(options.listenClientHttpUrls))
        await ports.listen(urls, 'listen-client-http-urls', 'http');
      for (const url of options.listenMetricsUrls)
        await ports.listen([url], 'listen-metrics-urls', 'metrics');
    } catch (error) {
      await ports.close();
      throw error;
    }
    return ports;
  }

  /** True when there is at least one port. */
  get isListening(): boolean {
    return this.ports.length > 0;
  }

  /** The counters of each port, by its URL. */
  get stats(): ReadonlyMap<string, PortStats> {
    return new Map(this.ports.map(({ urls, port }) => [urls[0].text, port.stats]));
  }

  /** The URLs of the client listeners. Port 0 is replaced by the actual port. */
  get clientUrls(): readonly string[] {
    return this.ports.flatMap(({ urls, port }) =>
      urls
        .filter((url) => this.options.listenClientUrls.includes(url))
        .map((url) => (url.socket === undefined ? withPort(url, port.local.port) : url.text)),
    );
  }

  /** The advertised client URLs. Port 0 is replaced by the port of the first client listener. */
  get advertisedUrls(): readonly string[] {
    const bound = this.ports.find(({ urls }) => urls[0].socket === undefined)?.port.local.port ?? 0;
    return this.options.advertiseClientUrls.map((url) =>
      url.port === 0 && url.socket === undefined ? withPort(url, bound) : url.text,
    );
  }

  /** The URL to print for browsers, which cannot open a wildcard address. */
  get browserUrl(): string | undefined {
    const urls = [...this.clientUrls, ...this.advertisedUrls].flatMap((text) => {
      const url = parseHostUrl(text);
      return typeof url === 'string' ? [] : [url];
    });
    return (urls.find(({ host }) => !isWildcard(host)) ?? urls[0])?.text;
  }

  /** Passes on gRPC connections from now on, the waiting ones first. */
  serve(takeHttp2: TakeHttp2): void {
    const waiting = this.waiting ?? [];
    this.waiting = undefined;
    this.takeHttp2 = takeHttp2;
    for (const { pipe, head } of waiting) {
      takeHttp2(pipe, head);
      pipe.resume();
    }
  }

  get certificateExpiries(): readonly CertificateExpiry[] {
    return this.tls.expiries;
  }

  /** Reads the certificate files again; see {@link TlsContext.reload}. */
  reloadTls(): Promise<void> {
    return this.tls.reload();
  }

  async close(): Promise<void> {
    this.tls.close();
    for (const { pipe } of this.waiting ?? []) pipe.destroy();
    this.waiting = undefined;
    const closing = this.ports.splice(0).map(({ port }) => port.close());
    const draining = Object.values(this.plainHttp2).map((server) => server.drain(drainGraceMs));
    await Promise.all([...closing, ...draining]);
  }

  private async listen(urls: SharedAddress, flag: ListenFlag, use: Use): Promise<void> {
    const [url] = urls;
    const isSecure = urls.some(({ scheme }) => scheme === 'https');
    const alsoPlain = urls.some(({ scheme }) => scheme === 'http');
    const { socket } = url;
    if (socket !== undefined) await removeLeftSocket(socket);
    const address = socket === undefined ? { host: bindAddress(url), port: url.port } : { path: socket };
    const place = { ...address, connectionsMax: connectionLimits().port };
    const throttlesHandshakes = use === 'metrics' ? undefined : this.peerPriority.isActive;
    const port = await this.tls
      .listen(
        { ...place, isSecure, alsoPlain, throttlesHandshakes },
        {
          http2: (pipe, head) => this.http2(pipe, head, use),
          ...(use === 'grpc' ? {} : { http1: (pipe: Pipe, head: Uint8Array) => this.http1(pipe, head, use) }),
          failed: (error) =>
            this.logger.warn('a listener reported an error', { url: url.text, error: error.message }),
        },
      )
      .catch((error: unknown) => {
        throw explainListenError(error, flag, url);
      });
    this.ports.push({ urls, port });
  }

  private http1(pipe: Pipe, head: Uint8Array, use: Use): void {
    this.front.accept(new PipeDuplex(pipe, head), { isMetricsOnly: use === 'metrics' });
  }

  private http2(pipe: Pipe, head: Uint8Array, use: Use): void {
    if (use === 'http' || use === 'metrics') this.plainHttp2[use].serve(pipe, head);
    else if (this.takeHttp2 !== undefined) this.takeHttp2(pipe, head);
    else if (this.waiting !== undefined && this.waiting.size < waitingMax)
      this.waiting.add(new WaitingConnection(pipe, head, this.waiting));
    else pipe.destroy();
  }
}

/**
 * A connection that waits until the member can serve it. The data that the client sends meanwhile stays in
 * the socket. The client may also disconnect.
 */
class WaitingConnection implements PipeHandler {
  constructor(
    readonly pipe: Pipe,
    readonly head: Uint8Array,
    private readonly waiting: Set<WaitingConnection>,
  ) {
    pipe.handler = this;
    pipe.pause();
  }

  onOpen(): void {}

  onBytes(): void {
    throw new Error('a connection that waits delivered bytes');
  }

  onDrain(): void {}

  /**
   * Called only when no unread bytes are in front of the end. Otherwise the end reaches the handler that
   * serves the connection later.
   */
  onEnd(): void {
    this.pipe.destroy();
  }

  onClose(): void {
    this.waiting.delete(this);
  }
}

function withPort(url: HostUrl, port: number): string {
  const host = url.host.includes(':') ? `[${url.host}]` : url.host;
  return `${url.scheme}://${host}:${port}`;
}
