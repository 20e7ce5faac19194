import { type Caller, nobody, userCaller } from '../../auth/caller.js';
import { type NeededAccess } from '../../auth/access-check.js';
import { type ClientConnection } from '../method.js';
import { type UsedKeys } from './used-keys.js';

/** The last login that was seen; {@link nobody} when there was none. */
export interface SeenLogin {
  caller: Caller;
}

/** A connection of a client. It does not keep the real one in memory. */
export class SeenConnection {
  readonly connection: WeakRef<ClientConnection>;

  constructor(
    readonly client: KnownClient,
    connection: ClientConnection,
    readonly login: SeenLogin,
  ) {
    this.connection = new WeakRef(connection);
  }

  /** The client has shown the right password of a user. */
  provedToBe(user: string, authRevision: number): void {
    this.login.caller = userCaller(user, authRevision);
  }

  /** The client has shown a wrong password. The login counts as older than any user, so it is never valid. */
  failedToBe(user: string): void {
    this.login.caller = userCaller(user, 0);
  }

  get isOpen(): boolean {
    return this.connection.deref()?.isClosed === false;
  }
}

/** A request that was refused for want of a login or of a right. */
export interface SeenRefusal {
  readonly connection: SeenConnection;
  readonly needed: NeededAccess;
}

/**
 * A program that uses this member.
 *
 * A client that tells its own id has one login for all of its connections. Other clients may be several programs of one
 * machine, so each of their connections has its own.
 */
export class KnownClient {
  readonly connections = new Set<SeenConnection>();
  /** The login of the newest connection. */
  login: SeenLogin = { caller: nobody };
  refusal: SeenRefusal | undefined;
  /** The keys that it was seen using, and the leases whose keys are among them. */
  keys: UsedKeys | undefined;
  readonly leases = new Set<bigint>();

  constructor(
    readonly hasId: boolean,
    /** The header `User-Agent`. */
    readonly program: string,
    public address: string,
    /** A time on the monotonic clock. */
    public seenAt: number,
  ) {}

  connect(connection: ClientConnection, address: string): SeenConnection {
    if (!this.hasId) this.login = { caller: nobody };
    this.address = address;
    const seen = new SeenConnection(this, connection, this.login);
    this.connections.add(seen);
    return seen;
  }
}
