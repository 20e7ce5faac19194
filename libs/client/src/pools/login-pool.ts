import { EventEmitter } from 'node:events';
import { abortable, cancellationOf } from '../base/cancellation.js';
import { type DatabaseLogin } from './database-login.js';
import { type Permissions } from './permissions.js';
import {
  codeOf,
  type DriverPool,
  type Loan,
  type OnResult,
  type PoolDriver,
  type Query,
} from './pool-driver.js';
import { QueryResults } from './query-results.js';
import { type RowSecurity } from './row-security.js';

export interface Identity {
  /** As the server names it, wherever the driver has found it. */
  readonly login: string;
  readonly db: string | null;
}

/** What a login can do. */
export interface Access {
  /** Undefined when the application's tables are unknown. */
  readonly permissions: Permissions | undefined;
  readonly rows: RowSecurity;
}

/** For the errors without a code: an exhausted pool, and in `pg` also a timeout or a closed socket. */
const noConnection = 'NO_CONNECTION';
/** A busy pool, server or network causes these with any login. */
const overloadErrors: readonly string[] = [
  noConnection,
  'ETIMEDOUT',
  'ECONNRESET',
  'PROTOCOL_CONNECTION_LOST',
  '53300',
  'ER_CON_COUNT_ERROR',
];

/** The real pool of one login. */
export class LoginPool<Connection> {
  readonly pool: DriverPool<Connection>;
  readonly results = new QueryResults();
  /** Set while it is the newest pool, because a draining one says nothing about the current login. */
  onResult: OnResult | undefined;
  /** Known once it is verified. */
  identity: Identity | undefined;
  /** Its server, database and user, once it is verified. A new password does not change it. */
  target = '';
  /** The last login before it that had another target. */
  predecessor: { readonly target: string; readonly rows: RowSecurity | undefined } | undefined;
  /** Set when it may be unable to do the work of the pool before it: the permissions that it is known to lack. */
  missing: readonly string[] | undefined;
  /** Set while it lacks any: the permissions of the last login that had them all. Its successor needs those too. */
  expected: Access | undefined;

  /** @param listeners gets the events of the pool. */
  constructor(
    private readonly driver: PoolDriver<Connection>,
    private readonly login: DatabaseLogin,
    private readonly listeners: EventEmitter,
  ) {
    this.pool = this.forwarding(driver.createPool(login), driver.events);
    this.pool.native.on(driver.events[0], (connection: Connection) =>
      driver.observe(connection, (error) => this.onResult?.(error)),
    );
  }

  /** True while another comparison can change {@link missing}. */
  get needsRecheck(): boolean {
    return this.expected !== undefined || (this.missing ?? []).length > 0;
  }

  /** A failed connection counts as a failed query. */
  async borrow(): Promise<Loan<Connection>> {
    try {
      return await this.pool.borrow();
    } catch (error) {
      const code = codeOf(error, noConnection);
      this.onResult?.({ code, cause: overloadErrors.includes(code) ? 'other' : 'login' });
      throw error;
    }
  }

  /** Runs statements on a connection of their own, because those of the pool can all be in use. */
  async probe<T>(signal: AbortSignal, run: (query: Query, connection: Connection) => Promise<T>): Promise<T> {
    const { driver } = this;
    const probe = driver.createProbe(this.login);
    probe.native.on(driver.events[0], (connection: object) =>
      this.listeners.emit(driver.events[0], harmless(connection)),
    );
    // The statement in progress gets the same error.
    probe.native.on(driver.events[0], (connection: EventEmitter) => connection.on('error', ignore));
    probe.native.on('error', ignore);
    try {
      const { connection, release, cut } = await probe.borrow();
      try {
        signal.throwIfAborted();
        return await abortable(run(driver.queryOn(connection), connection), signal);
      } finally {
        if (signal.aborted) cut(cancellationOf(signal));
        else release();
      }
    } finally {
      await probe.end();
    }
  }

  private forwarding(pool: DriverPool<Connection>, events: readonly string[]): DriverPool<Connection> {
    for (const event of events) {
      pool.native.on(event, (...args: unknown[]) => {
        // Without a listener, the error of an idle connection would end the process.
        if (this.listeners.listenerCount(event) > 0) this.listeners.emit(event, ...args);
      });
    }
    return pool;
  }
}

/**
 * Applications rarely handle the errors of the statements that set up a session. A login that is only being tried
 * must not end the process with one, so such a statement stays without a result.
 */
function harmless(connection: object): object {
  const query = (...args: unknown[]): unknown => {
    const result = (connection as { query(...args: unknown[]): unknown }).query(...args);
    if (result instanceof Promise) return result.catch(() => new Promise(ignore));
    return result instanceof EventEmitter ? result.on('error', ignore) : result;
  };
  return new Proxy(connection, {
    get: (target, name): unknown => (name === 'query' ? query : Reflect.get(target, name)),
  });
}

function ignore(): void {}
