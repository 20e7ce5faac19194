import * as net from 'node:net';
import { performance } from 'node:perf_hooks';
import * as tls from 'node:tls';
import { markAsOwn } from './own-sockets.js';
import {
  type Admission,
  type ClientTlsOptions,
  type ConnectTarget,
  type Listener,
  type ListenHandler,
  type ListenTarget,
  type Runtime,
  type ServerTlsOptions,
  type Timer,
} from './runtime.js';
import { writeDirectly } from './transport/direct-write.js';
import { HandshakeQueue } from './transport/handshake-queue.js';
import { Handshakes } from './transport/handshakes.js';
import { inPollPhase } from './transport/poll-phase.js';
import { clientSecureContext, secureContextOptions } from './transport/secure-context.js';
import { SilentSockets } from './transport/silent-sockets.js';
import { shareReads } from './transport/shared-reads.js';
import {
  type Endpoint,
  type Pipe,
  type PipeHandler,
  type TlsCertificate,
  type TlsPeer,
} from './transport/pipe.js';

/**
 * The longest delay of a timer in Node. Longer delays are shortened to it, so a caller must expect to be
 * called early.
 */
const longestTimerMs = 0x7fff_ffff;

class NodeTimer implements Timer {
  constructor(private readonly handle: NodeJS.Timeout) {}

  cancel(): void {
    clearTimeout(this.handle);
  }
}

/** The production runtime. */
export const nodeRuntime: Runtime = {
  now: () => performance.now(),
  after: (delayMs, callback) =>
    new NodeTimer(setTimeout(callback, Math.min(Math.max(Math.ceil(delayMs), 0), longestTimerMs)).unref()),
  defer: (callback) => {
    setImmediate(callback);
  },
  random: () => Math.random(),
  connect: connectSocket,
  listen: listenSocket,
};

function connectSocket(target: ConnectTarget): Pipe {
  const address: net.NetConnectOpts =
    target.path !== undefined
      ? { path: target.path }
      : { host: target.host ?? 'localhost', port: target.port ?? 0, noDelay: true };
  const opened = <S extends net.Socket>(socket: S): S => {
    markAsOwn(socket);
    return target.background === true ? socket.unref() : socket;
  };
  if (target.tls === undefined) return new SocketPipe(opened(net.connect(address)), 'connect');
  const { serverName, insecureSkipVerify, admits } = target.tls;
  const name = serverName ?? target.host ?? 'localhost';
  const socket = tls.connect({
    ...address,
    secureContext: clientSecureContext(target.tls),
    ALPNProtocols: ['h2'],
    rejectUnauthorized: insecureSkipVerify !== true,
    // A server name must not be an address (RFC 6066 §3). The certificate is verified against the address all
    // the same.
    ...(net.isIP(name) === 0 ? { servername: name } : {}),
    checkServerIdentity: (_, certificate) => {
      const problem = tls.checkServerIdentity(name, certificate);
      if (problem !== undefined || isAdmitted(certificate, admits)) return problem;
      return new Error(`the certificate of ${name} was revoked, or has no name that is allowed`);
    },
  });
  closeWhenRefused(socket, target.tls);
  return new SocketPipe(opened(socket), 'secureConnect');
}

/** Closes a connection when its certificate is not accepted any more. */
function closeWhenRefused(socket: tls.TLSSocket, { admits, onAdmissionChange }: ClientTlsOptions): void {
  if (admits === undefined || onAdmissionChange === undefined) return;
  socket.once('secureConnect', () => {
    const end = onAdmissionChange(() => {
      if (isAdmitted(socket.getPeerCertificate(true), admits)) return;
      socket.destroy(new Error('the certificate of the server is not accepted any more'));
    });
    socket.once('close', end);
  });
}

/**
 * The number of connections that the kernel keeps until they are accepted. Node accepts one of them in a turn, so a
 * burst must find room. The kernel drops whoever comes beyond that, and the client tries again only after a second.
 */
const backlog = 4_096;

async function listenSocket(target: ListenTarget, handler: ListenHandler): Promise<Listener> {
  const secure = target.tls === undefined ? undefined : tlsServer(target, target.tls, handler);
  const silent = new SilentSockets(nodeRuntime.after, target.handshakeTimeoutMs);
  const server =
    secure !== undefined && (target.alsoPlain === true || target.throttlesHandshakes !== undefined)
      ? dispatchingServer(target, secure.server, handler, silent)
      : (secure?.server ?? plainServer(handler));
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(
      target.path !== undefined
        ? { path: target.path, backlog }
        : { host: target.host ?? '127.0.0.1', port: target.port ?? 0, backlog },
      () => {
        server.off('error', reject);
        resolve();
      },
    );
  });
  server.maxConnections = target.connectionsMax;
  server.on('drop', () => handler.refused());
  server.on('error', (error) => handler.failed(error));
  const bound = server.address();
  return {
    local:
      bound === null || typeof bound === 'string'
        ? { address: bound ?? '', port: 0 }
        : { address: bound.address, port: bound.port },
    replaceTls: (options) => secure?.replace(options),
    close: () => {
      // The port is free at once. Node would call back only after the last connection has ended.
      server.close();
      silent.close();
      return Promise.resolve();
    },
  };
}

function remoteOf(socket: net.Socket): Endpoint {
  return { address: unmapped(socket.remoteAddress), port: socket.remotePort ?? 0 };
}

/** A dual-stack socket reports the IPv4 address 10.0.0.1 as `::ffff:10.0.0.1`. */
function unmapped(address = ''): string {
  return address.replace(/^::ffff:(?=\d+\.)/, '');
}

function plainServer(handler: ListenHandler): net.Server {
  return net.createServer({ noDelay: true, allowHalfOpen: true }, (socket) => {
    const arrival = handler.arrived(remoteOf(socket), () => socket.destroy());
    arrival.accepted(new SocketPipe(socket, undefined));
  });
}

/**
 * The type of a TLS record that holds a handshake (RFC 8446 §5.1). No request of HTTP begins with this byte.
 */
const tlsHandshake = 0x16;

/**
 * Accepts connections for two servers that do not listen themselves. The first byte selects the server, and TLS
 * handshakes wait in a queue.
 */
function dispatchingServer(
  { alsoPlain = false, throttlesHandshakes = () => false }: ListenTarget,
  secure: tls.Server,
  handler: ListenHandler,
  silent: SilentSockets,
): net.Server {
  const plain = plainServer(handler);
  const queue = new HandshakeQueue({ after: nodeRuntime.after, defer: inPollPhase }, throttlesHandshakes);
  return net.createServer({ noDelay: true, allowHalfOpen: true }, (socket) => {
    // A socket that was read before its handshake delivers smaller batches for its whole life, which costs throughput.
    if (!alsoPlain && queue.isIdle) return void secure.emit('connection', socket);
    const arrival = handler.arrived(remoteOf(socket), () => socket.destroy());
    const passTo = (server: net.Server): void => {
      // The next server reports the arrival again.
      arrival.dropped();
      server.emit('connection', socket);
    };
    silent.add(socket, (firstByte) => {
      if (firstByte === undefined) arrival.dropped();
      else if (alsoPlain && firstByte !== tlsHandshake) passTo(plain);
      else queue.add(socket, (isOpen) => (isOpen ? passTo(secure) : arrival.dropped()));
    });
  });
}

interface TlsListener {
  readonly server: tls.Server;
  replace(options: ServerTlsOptions): void;
}

function tlsServer(target: ListenTarget, options: ServerTlsOptions, handler: ListenHandler): TlsListener {
  const { alpn = ['h2'] } = target;
  const clients = new AdmittedClients(options);
  const server = tls.createServer({
    ...secureContextOptions(options),
    requestCert: options.requireClientCertificate === true || options.ca !== undefined,
    rejectUnauthorized: options.requireClientCertificate === true,
    handshakeTimeout: target.handshakeTimeoutMs,
    noDelay: true,
    ALPNCallback: ({ protocols }) => alpn.find((protocol) => protocols.includes(protocol)),
  });
  const handshakes = new Handshakes(handler, remoteOf);
  server.prependListener('connection', (raw: net.Socket) => handshakes.begin(raw));
  server.on('secureConnection', (socket) => {
    const arrival = handshakes.end(socket);
    if (arrival !== undefined && clients.add(socket)) arrival.accepted(new SocketPipe(socket, undefined));
    else {
      if (arrival !== undefined) handshakes.rejected(socket);
      arrival?.dropped();
      socket.destroy();
    }
  });
  server.on('tlsClientError', (error, socket) => {
    handshakes.failed(socket, error);
    socket.destroy();
  });
  return {
    server,
    replace: (fresh) => {
      server.setSecureContext(secureContextOptions(fresh));
      clients.replace(fresh);
    },
  };
}

/**
 * The open TLS connections of clients. A connection ends when new options no longer admit its certificate.
 */
class AdmittedClients {
  private readonly sockets = new Set<tls.TLSSocket>();

  constructor(private options: ServerTlsOptions) {}

  /** Returns false when the client is not admitted. */
  add(socket: tls.TLSSocket): boolean {
    if (!this.isAdmitted(socket)) return false;
    this.sockets.add(socket);
    socket.once('close', () => this.sockets.delete(socket));
    return true;
  }

  replace(options: ServerTlsOptions): void {
    this.options = options;
    for (const socket of this.sockets) if (!this.isAdmitted(socket)) socket.destroy();
  }

  private isAdmitted(socket: tls.TLSSocket): boolean {
    const { admits, requireClientCertificate } = this.options;
    const certificate = socket.getPeerCertificate(admits !== undefined);
    if (certificate?.raw === undefined) return requireClientCertificate !== true;
    return socket.authorized && isAdmitted(certificate, admits);
  }
}

/** Without a certificate, Node returns an object without fields. */
function isAdmitted(certificate: tls.PeerCertificate, admits: Admission | undefined): boolean {
  if (admits === undefined) return true;
  if (certificate?.raw === undefined) return false;
  const serialNumbers: string[] = [];
  let each: Partial<tls.DetailedPeerCertificate> | undefined = certificate;
  // A root certificate is its own issuer.
  while (each?.serialNumber !== undefined && each.issuerCertificate !== each) {
    serialNumbers.push(each.serialNumber);
    each = each.issuerCertificate;
  }
  return admits(certificateOf(certificate), serialNumbers);
}

/** `write` returns false when a socket holds more bytes than this that the kernel has not taken. */
const socketHighWaterBytes = 65_536;

/** A TCP, TLS or unix socket as a {@link Pipe}. */
class SocketPipe implements Pipe {
  handler: PipeHandler | undefined;
  readonly remote: Endpoint;
  private error: Error | undefined;
  private isOpening: boolean;
  private heldBack = false;
  private readonly isTls: boolean;
  private readonly onData = (chunk: Uint8Array): void => this.handler?.onBytes(chunk);
  private readonly onDrain = (): void => {
    if (!this.heldBack) return;
    this.heldBack = false;
    this.handler?.onDrain();
  };
  // After an error, and before the TLS handshake is complete, Node reports that the socket ended, and then
  // the reason with `close`. So only an end without an error counts.
  private readonly onEnd = (): void => {
    if (this.error === undefined && !this.isOpening) this.handler?.onEnd();
  };
  private readonly onError = (error: Error): void => {
    this.error = error;
  };
  private readonly onClose = (): void => this.handler?.onClose(this.error);

  /**
   * `openEvent` is the event that reports that a connecting socket is ready. Undefined for accepted sockets.
   */
  constructor(
    private readonly socket: net.Socket,
    openEvent: 'connect' | 'secureConnect' | undefined,
  ) {
    this.remote = remoteOf(socket);
    this.isTls = socket instanceof tls.TLSSocket;
    socket.on('data', this.onData);
    socket.on('drain', this.onDrain);
    socket.on('end', this.onEnd);
    socket.on('error', this.onError);
    socket.on('close', this.onClose);
    this.isOpening = openEvent !== undefined;
    if (openEvent === undefined) return;
    socket.once(openEvent, () => {
      this.isOpening = false;
      this.handler?.onOpen();
    });
  }

  get local(): Endpoint {
    return { address: unmapped(this.socket.localAddress), port: this.socket.localPort ?? 0 };
  }

  get tls(): TlsPeer | undefined {
    return this.socket instanceof tls.TLSSocket ? tlsPeerOf(this.socket) : undefined;
  }

  get queuedBytes(): number {
    return this.socket.writableLength;
  }

  /** Always false with TLS, which does not report when it has encrypted the written bytes. */
  get isDrained(): boolean {
    return !this.isTls && this.socket.writableLength === 0;
  }

  write(chunks: readonly Uint8Array[]): boolean {
    const socket = this.socket;
    if (socket.destroyed || socket.writableEnded) return true;
    const rest = this.isTls ? chunks : writeDirectly(socket, chunks);
    if (rest.length === 1) {
      socket.write(rest[0]);
    } else if (rest.length > 1) {
      socket.cork();
      for (const chunk of rest) socket.write(chunk);
      socket.uncork();
    }
    // Bytes that the kernel took at once are not in `writableLength` any more. Node's own high-water mark is
    // lower than this one, so `drain` always follows.
    this.heldBack = socket.writableLength > socketHighWaterBytes;
    return !this.heldBack;
  }

  shareReads(): void {
    shareReads(this.socket, this.onData);
  }

  pause(): void {
    this.socket.pause();
  }

  resume(): void {
    this.socket.resume();
  }

  end(): void {
    // Node would first complete the handshake, at the expense of a server that may be overloaded.
    if (this.isOpening) this.socket.destroy();
    else this.socket.end();
  }

  destroy(error?: Error): void {
    this.socket.destroy(error);
  }

  /** See {@link releaseSocket}. */
  release(head: Uint8Array): net.Socket {
    const socket = this.socket;
    this.handler = undefined;
    socket.pause();
    socket.off('data', this.onData);
    socket.off('drain', this.onDrain);
    socket.off('end', this.onEnd);
    socket.off('error', this.onError);
    socket.off('close', this.onClose);
    if (head.length > 0) socket.unshift(head);
    // The new owner attaches its listeners in this turn. The socket must not deliver data before.
    process.nextTick(() => socket.resume());
    return socket;
  }
}

/** A subject may have an attribute several times. The first value counts, as in Go. */
function firstText(value: string | string[] | undefined): string {
  return (Array.isArray(value) ? value[0] : value) ?? '';
}

function tlsPeerOf(socket: tls.TLSSocket): TlsPeer {
  const certificate = socket.getPeerCertificate();
  const hasCertificate = certificate !== null && certificate.raw !== undefined;
  return {
    alpnProtocol: typeof socket.alpnProtocol === 'string' ? socket.alpnProtocol : undefined,
    authorized: socket.authorized,
    certificate: hasCertificate ? certificateOf(certificate) : undefined,
  };
}

function certificateOf(certificate: tls.PeerCertificate): TlsCertificate {
  return {
    commonName: firstText(certificate.subject.CN),
    subjectAltName: certificate.subjectaltname ?? '',
    serialNumber: certificate.serialNumber,
    fingerprint256: certificate.fingerprint256,
    raw: certificate.raw,
  };
}

/**
 * Takes the socket out of a pipe of {@link nodeRuntime}, to pass it to Node's HTTP/1.1 server:
 * `httpServer.emit('connection', releaseSocket(pipe, head))`. `head` holds bytes that were read already; they
 * are put back. The new owner must attach its listeners before the current turn ends. The pipe cannot be used
 * afterwards.
 *
 * @throws TypeError when the pipe has no socket of this runtime.
 */
export function releaseSocket(pipe: Pipe, head: Uint8Array): net.Socket {
  if (!(pipe instanceof SocketPipe)) throw new TypeError('only a pipe of nodeRuntime holds a Node socket');
  return pipe.release(head);
}
