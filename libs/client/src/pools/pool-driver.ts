import { type EventEmitter } from 'node:events';
import { type DatabaseLogin } from './database-login.js';

export interface QueryError {
  readonly code: string;
  /**
   * `data`: the database has rejected the query's values, or it conflicts with another transaction. `login`: the login
   * or its database cannot do this work at all. `other`: any other failure, such as a timeout.
   */
  readonly cause: 'data' | 'login' | 'other';
}

/** Gets undefined for a success. */
export type OnResult = (error: QueryError | undefined) => void;

/** Many errors that a driver creates itself have no code. */
export function codeOf(error: unknown, fallback: string): string {
  const { code } = (error ?? {}) as { readonly code?: unknown };
  return typeof code === 'string' ? code : fallback;
}

/** An error that the server has not sent, such as a timeout or a lost connection. It can happen with any login. */
export function driverFailure(error: unknown, fallback = 'DRIVER_ERROR'): QueryError {
  return { code: codeOf(error, fallback), cause: 'other' };
}

/** The SQLSTATE classes of invalid data, of violated constraints and of conflicts between transactions. */
export const dataErrorStates = /^(?:21|22|23|40|44)/;

/**
 * Such statements succeed even if all work fails, so they count as no success. It matches the tag of a statement, or a
 * text that has only that statement and leading comments.
 */
export const transactionControl =
  /^(?:\s|\/\*[^*]*\*\/)*(?:begin|start\s+transaction|commit|rollback|savepoint|release|set(?!\s+statement))\b[^;]*(?:;\s*)?$/i;

/** Runs a statement, and resolves to its rows. */
export type Query = <Row = Record<string, unknown>>(
  sql: string,
  parameters?: readonly unknown[],
) => Promise<readonly Row[]>;

/** A connection that a pool has lent. Only the first call of either function counts. */
export interface Loan<Connection> {
  readonly connection: Connection;
  readonly release: (error?: unknown) => void;
  /** Closes the connection. Its statements and listeners get the error, which is never an uncaught one. */
  readonly cut: (error: unknown) => void;
}

/** One pool of a database driver. */
export interface DriverPool<Connection> {
  readonly native: EventEmitter;
  borrow(): Promise<Loan<Connection>>;
  end(): Promise<void>;
}

/** What differs between `pg` and `mysql2`. */
export interface PoolDriver<Connection> {
  /** That of the driver's pools. */
  readonly prototype: object;
  /** The events of a pool. The first is that of a new connection, with which applications set up their sessions. */
  readonly events: readonly [string, ...string[]];
  /** True when the end of a pool also closes the connections that it has lent. */
  readonly endsLoans: boolean;
  /** Returns the columns `login` and `db`, and whatever else selects the tables and permissions of a session. */
  readonly identitySql: string;
  /** Reads a `RowSecurity`. Absent for a database without row security. */
  readonly rowSecurity?: (query: Query) => Promise<ReadonlyMap<string, string | null>>;
  /** Where the driver has connected, and as whom. */
  addressOf(connection: Connection): readonly unknown[];
  /** Follows the server's responses and the driver's own errors on a new connection. It changes no result. */
  observe(connection: Connection, onResult: OnResult): void;
  createPool(login: DatabaseLogin): DriverPool<Connection>;
  /** A pool with time limits. In the application's pool, they would also end the wait for a free connection. */
  createProbe(login: DatabaseLogin): DriverPool<Connection>;
  queryOn(connection: Connection): Query;
  /** The methods of the switching pool that lend connections and end it. */
  members(pool: Lender<Connection>): object;
}

export interface Lender<Connection> {
  borrow(): Promise<Loan<Connection>>;
  end(): Promise<void>;
}

export const queriesNotCounted = 'the queries of live pools are not counted';

/** The limit of a probe for its login, and for each statement. */
export const probeMs = 10_000;

/** Calls a callback outside the promise chain, so that its own error is not taken for that of the promise. */
export function withCallback<T>(
  promise: Promise<T>,
  callback: ((error: unknown, value?: T) => void) | undefined,
): Promise<T> | undefined {
  if (callback === undefined) return promise;
  promise.then(
    (value) => queueMicrotask(() => callback(undefined, value)),
    (error: unknown) => queueMicrotask(() => callback(error)),
  );
  return undefined;
}
