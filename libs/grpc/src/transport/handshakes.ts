import { type Socket } from 'node:net';
import { type TLSSocket } from 'node:tls';
import { type Arrival, type ListenHandler } from '../runtime.js';
import { type Endpoint } from './pipe.js';

/**
 * The connections whose TLS handshake is not complete. tls.Server emits `connection` with the raw socket, and
 * `secureConnection` with another object for the same socket. The two are matched by the peer's address. Sockets
 * with the same address (unix sockets) are interchangeable.
 */
export class Handshakes {
  private readonly arrivals = new Map<string, Arrival[]>();

  constructor(
    private readonly handler: ListenHandler,
    private readonly remoteOf: (socket: Socket) => Endpoint,
  ) {}

  begin(raw: Socket): void {
    // The TLS socket inherits this. Otherwise it would stay open until the timeout after its client has left.
    raw.allowHalfOpen = false;
    const remote = this.remoteOf(raw);
    const key = keyOf(remote);
    const arrival = this.handler.arrived(remote, () => raw.destroy());
    this.arrivals.set(key, [...(this.arrivals.get(key) ?? []), arrival]);
    raw.once('close', () => {
      if (this.take(key, arrival)) arrival.dropped();
    });
  }

  /** Returns undefined when the raw socket has closed. */
  end(secure: Socket): Arrival | undefined {
    secure.allowHalfOpen = true;
    const key = keyOf(this.remoteOf(secure));
    const arrival = this.arrivals.get(key)?.[0];
    if (arrival !== undefined) this.take(key, arrival);
    return arrival;
  }

  /** Reports a client whose certificate was rejected after the handshake. */
  rejected(secure: TLSSocket): void {
    const reason = verificationFailure(secure) ?? 'its certificate is revoked, or has no allowed name';
    this.handler.handshakeFailed?.(this.remoteOf(secure), reason);
  }

  failed(secure: TLSSocket & { _parent?: Socket }, error: Error & { code?: string; reason?: string }): void {
    // The TLS socket may already be closed. Only the raw socket still has the address, which `begin` read.
    const raw = secure._parent ?? secure;
    if (raw.bytesRead === 0) return;
    const reason =
      error.code === 'ECONNRESET' || error.code === 'ERR_TLS_HANDSHAKE_TIMEOUT'
        ? "it did not finish the handshake, and may have rejected this server's certificate"
        : (error.reason ?? error.message);
    this.handler.handshakeFailed?.(this.remoteOf(raw), verificationFailure(secure) ?? reason);
  }

  private take(key: string, arrival: Arrival): boolean {
    const arrivals = this.arrivals.get(key) ?? [];
    const others = arrivals.filter((each) => each !== arrival);
    if (others.length > 0) this.arrivals.set(key, others);
    else this.arrivals.delete(key);
    return others.length < arrivals.length;
  }
}

function verificationFailure({ authorizationError }: TLSSocket): string | undefined {
  return authorizationError
    ? `its certificate failed verification: ${String(authorizationError)}`
    : undefined;
}

function keyOf({ address, port }: Endpoint): string {
  return `${address} ${port}`;
}
