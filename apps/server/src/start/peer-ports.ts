import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { type ClientTlsOptions, nodeRuntime, type Pipe, type Port } from '@conclave/grpc';
import { type Logger } from '../engine/platform/logger.js';
import { serverVersion } from '../engine/requests/version.js';
import { PipeDuplex } from '../http-api/pipe-duplex.js';
import { bindAddress, type HostUrl } from '../options/listen-url.js';
import { type ServerOptions } from '../options/server-options.js';
import { type ClusterView, membersAsJson } from '../peer/member-list.js';
import { defaultLimits } from '../peer/peer-dependencies.js';
import { ThrottledLog } from '../peer/throttled-log.js';
import { type CertificateExpiry } from './certificate-expiry.js';
import { explainListenError } from './listen-error.js';
import { TlsContext } from './tls-context.js';

/** Serves the connections of other members. */
export interface PeerPortOwner {
  serve(pipe: Pipe, head: Uint8Array): void;
  /** Undefined while this member does not know its cluster. */
  members(): Promise<ClusterView | undefined>;
}

/**
 * There are few other members. With a limit far below that of the client port, neither port can starve the
 * other.
 */
const connectionsMax = 1_024;

/**
 * The ports for other members. They are bound before any data is touched. Until `serve` is called,
 * connections are closed at once, so that other members notice without delay that this one is not ready.
 */
export class PeerPorts {
  private readonly ports: { readonly url: HostUrl; readonly port: Port }[] = [];
  private readonly http: Server;
  private readonly handshakeLog: ThrottledLog;
  private owner: PeerPortOwner | undefined;

  private constructor(
    private readonly options: ServerOptions,
    private readonly logger: Logger,
    private readonly tls: TlsContext,
  ) {
    this.handshakeLog = new ThrottledLog(logger, nodeRuntime);
    this.http = createServer({ headersTimeout: 10_000, requestTimeout: 10_000 }, (request, response) => {
      this.answer(request, response).catch(() => response.destroy());
    });
    // Node's server only maintains its list of connections after this event. Timeouts and closing need that
    // list. The event must be emitted here because this server has no port.
    this.http.emit('listening');
  }

  /**
   * @throws ListenError when an address cannot be listened on; CertificateError; errors of OpenSSL or of the
   * system. No port stays open then.
   */
  static async open(options: ServerOptions, logger: Logger): Promise<PeerPorts> {
    const ports = new PeerPorts(options, logger, await TlsContext.forPeers(options, logger));
    try {
      for (const url of options.listenPeerUrls) await ports.listen(url);
    } catch (error) {
      await ports.close();
      throw error;
    }
    return ports;
  }

  get isListening(): boolean {
    return this.ports.length > 0;
  }

  serve(owner: PeerPortOwner): void {
    this.owner = owner;
    for (const { url } of this.ports) this.logger.info('serving peer traffic', { address: url.text });
  }

  /** The TLS options for a new connection to another member; see {@link TlsContext.connect}. */
  readonly clientTls = (): ClientTlsOptions => this.tls.connect();

  get certificateExpiries(): readonly CertificateExpiry[] {
    return this.tls.expiries;
  }

  /** Reads the certificate files again; see {@link TlsContext.reload}. */
  reloadTls(): Promise<void> {
    return this.tls.reload();
  }

  async close(): Promise<void> {
    this.tls.close();
    this.owner = undefined;
    this.http.closeAllConnections();
    this.http.close(() => undefined);
    await Promise.all(this.ports.splice(0).map(({ port }) => port.close()));
  }

  private async listen(url: HostUrl): Promise<void> {
    const warn = (error: Error): void =>
      this.logger.warn('a listener reported an error', { url: url.text, error: error.message });
    try {
      const target = {
        host: bindAddress(url),
        port: url.port,
        connectionsMax,
        handshakeTimeoutMs: defaultLimits.handshakeTimeoutMs,
        // Members only offer HTTP/2. All other clients want the paths that are served over HTTP/1.1.
        prefersHttp1: true,
        isSecure: url.scheme === 'https',
      };
      const port = await this.tls.listen(target, {
        http2: (pipe, head) => this.http2(pipe, head),
        http1: (pipe, head) => this.http1(pipe, head),
        failed: warn,
        // Closing the port interrupts the handshakes of peers that are reconnecting.
        handshakeFailed: ({ address }, reason) =>
          this.isListening &&
          this.handshakeLog.warn(
            `${address} ${reason}`,
            'TLS handshake of an incoming peer connection failed',
            {
              'remote-address': address,
              error: reason,
            },
          ),
      });
      this.ports.push({ url, port });
    } catch (error) {
      throw explainListenError(error, 'listen-peer-urls', url);
    }
  }

  private http2(pipe: Pipe, head: Uint8Array): void {
    if (this.owner === undefined) pipe.destroy();
    else this.owner.serve(pipe, head);
  }

  private http1(pipe: Pipe, head: Uint8Array): void {
    const connection = new PipeDuplex(pipe, head);
    connection.on('error', () => undefined);
    this.http.emit('connection', connection);
  }

  private async answer({ method, url }: IncomingMessage, response: ServerResponse): Promise<void> {
    if (method !== 'GET') return respond(response, 405, 'Method Not Allowed\n');
    switch (url?.replace(/\?.*/, '')) {
      case '/version': {
        const etcdserver = serverVersion;
        return respond(response, 200, `${JSON.stringify({ etcdserver, etcdcluster: etcdserver })}\n`);
      }
      case '/members': {
        const view = await this.owner?.members();
        if (view === undefined) return respond(response, 503, 'this member does not know its cluster yet\n');
        response.setHeader('x-etcd-cluster-id', view.clusterId.toString(16));
        return respond(response, 200, membersAsJson(view.members));
      }
      default:
        return respond(response, 404, '404 page not found\n');
    }
  }
}

function respond(response: ServerResponse, status: number, body: string): void {
  const isJson = status === 200;
  response.setHeader('content-type', isJson ? 'application/json' : 'text/plain; charset=utf-8');
  response.writeHead(status).end(body);
}
