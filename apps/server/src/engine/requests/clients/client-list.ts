import { Buffer } from 'node:buffer';
import { parseUserAgent } from '@conclave/protocol';
import { type NeededAccess } from '../../auth/access-check.js';
import { nobody } from '../../auth/caller.js';
import { type ClientConnection, type RequestCaller } from '../method.js';
import { KnownClient, type SeenConnection } from './known-client.js';

/** The longest header `User-Agent` that is kept. */
const programMax = 1_024;
/** The ranges and the length of keys up to which the request of a refusal is remembered. */
const rangesMax = 8;
const keyMax = 512;
/** A client that was not seen for this long leaves the list. */
const unseenMs = 24 * 3_600_000;
const sweepEveryMs = 10_000;

/** Which requests belong to a client: those from outside. */
type Request = Pick<RequestCaller, 'connection' | 'isOwn' | 'address' | 'program' | 'caller'>;

/**
 * The clients of this member. Every request is recorded by its own `User-Agent`, because a proxy can send the requests of
 * several clients over one connection. To keep that cheap, the time comes from the member's ticks.
 */
export class ClientList {
  private readonly clients = new Map<string, KnownClient>();
  /** The listed clients that have used each connection, by their `User-Agent`. */
  private readonly programs = new WeakMap<ClientConnection, Map<string, SeenConnection>>();
  private sweepAt = 0;

  /**
   * @param now The monotonic time of the last tick.
   * @param clientsMax The longest unseen clients leave the list when there are more.
   */
  constructor(
    private now: number,
    private readonly clientsMax = 10_000,
  ) {}

  get size(): number {
    return this.clients.size;
  }

  /** All clients, with their open connections only. */
  all(): Iterable<KnownClient> {
    this.sweep();
    return this.clients.values();
  }

  /** Must be called at each tick of the member, with the monotonic time. */
  tick(now: number): void {
    this.now = now;
    if (now < this.sweepAt) return;
    this.sweepAt = now + sweepEveryMs;
    this.sweep();
  }

  /** A request was let in. */
  letIn(request: Request): void {
    const seen = this.connectionOf(request);
    if (seen === undefined) return;
    seen.client.seenAt = this.now;
    // Without authentication nobody has a login, and what is known of the password stays.
    if (request.caller !== nobody && request.caller !== undefined) seen.login.caller = request.caller;
  }

  /** A request was refused for want of a login or of a right. */
  refused(request: Request, needed: NeededAccess): void {
    const connection = this.connectionOf(request);
    if (connection === undefined) return;
    const { client, login } = connection;
    client.seenAt = this.now;
    client.refusal = { connection, needed: isSmall(needed) ? needed : 'user' };
    // A client with an id also asks without a login before it has one.
    if (request.caller !== undefined && !(client.hasId && request.caller === nobody))
      login.caller = request.caller;
  }

  /** The connection of a request. Undefined for requests of this member itself. */
  connectionOf(request: Request): SeenConnection | undefined {
    const { connection } = request;
    if (connection === undefined || request.isOwn === true) return undefined;
    const program = programOf(request);
    return this.programs.get(connection)?.get(program) ?? this.connect(connection, request, program);
  }

  private connect(connection: ClientConnection, request: Request, program: string): SeenConnection {
    const address = plainAddress(request.address ?? '');
    const seen = this.client(program, address).connect(connection, address);
    const programs = this.programs.get(connection) ?? new Map<string, SeenConnection>();
    this.programs.set(connection, programs.set(seen.client.program, seen));
    return seen;
  }

  private disconnect(seen: SeenConnection): void {
    seen.client.connections.delete(seen);
    const connection = seen.connection.deref();
    if (connection !== undefined) this.programs.get(connection)?.delete(seen.client.program);
  }

  private client(program: string, address: string): KnownClient {
    const hasId = parseUserAgent(program).client !== undefined;
    const key = hasId ? program : `${address} ${program}`;
    const known = this.clients.get(key);
    if (known !== undefined) return known;
    if (this.clients.size >= this.clientsMax) this.makeRoom();
    const client = new KnownClient(hasId, program, address, this.now);
    this.clients.set(key, client);
    return client;
  }

  /** A connected client is seen all the time, also when it only waits for changes. */
  private sweep(): void {
    for (const [key, client] of this.clients) {
      for (const seen of client.connections) if (!seen.isOpen) this.disconnect(seen);
      if (client.connections.size > 0) client.seenAt = this.now;
      else if (this.now - client.seenAt >= unseenMs) this.drop(key, client);
    }
  }

  /** Drops the tenth of all clients that was not seen for longest, so that this is seldom done. */
  private makeRoom(): void {
    this.sweep();
    const oldest = [...this.clients].sort(([, a], [, b]) => a.seenAt - b.seenAt);
    for (const [key, client] of oldest.slice(0, Math.ceil(this.clientsMax / 10))) this.drop(key, client);
  }

  private drop(key: string, client: KnownClient): void {
    for (const seen of client.connections) this.disconnect(seen);
    this.clients.delete(key);
  }
}

/** Everybody can make refused requests, so only small ones are remembered with their keys. */
function isSmall(needed: NeededAccess): boolean {
  if (typeof needed === 'string') return true;
  const { read, written, leases, readLeases } = needed;
  if (read.length + written.length + leases.length + readLeases.length > rangesMax) return false;
  return [...read, ...written].every(({ from, to = '' }) => from.length + to.length <= 2 * keyMax);
}

/** The header without its end when it is too long. A copy, so that the rest is not kept. */
function programOf({ program = '' }: Request): string {
  return program.length <= programMax ? program : Buffer.from(program.slice(0, programMax)).toString();
}

/** An IPv4 address may come in the form of IPv6. */
function plainAddress(address: string): string {
  return address.replace(/^::ffff:(?=\d+\.)/i, '');
}
