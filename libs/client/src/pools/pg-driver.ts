import { type EventEmitter } from 'node:events';
import { checkPrivateParts, missingMembers } from '../base/private-parts.js';
import { type DatabaseLogin } from './database-login.js';
import { type PgOptions, withLogin } from './pg-options.js';
import { pgRowSecurity } from './pg-row-security.js';
import {
  dataErrorStates,
  type DriverPool,
  type OnResult,
  type PoolDriver,
  probeMs,
  queriesNotCounted,
  type Query,
  type QueryError,
  transactionControl,
  withCallback,
} from './pool-driver.js';

export interface PgClient extends EventEmitter {
  readonly host?: string;
  readonly port?: number;
  readonly user?: string;
  readonly database?: string;
  /** Emits the server's messages. The client of `pg-native` has none. */
  readonly connection?: EventEmitter;
  /** True while it runs no query. */
  readonly readyForQuery?: boolean;
  release: (error?: unknown) => void;
  query(sql: string, values?: readonly unknown[]): Promise<{ readonly rows?: readonly unknown[] }>;
}

/** The part of the package `pg` that is used here. */
export interface Pg {
  readonly Pool: new (options: object) => EventEmitter & {
    connect(): Promise<PgClient>;
    end(): Promise<void>;
  };
}

type Callback = (error: unknown, client?: PgClient, release?: PgClient['release']) => void;

/**
 * The SQLSTATE classes of a rejected login and of a missing database or schema; then a read-only server, a denied
 * permission, and a missing table, column or function.
 */
const loginErrors = /^(?:28...|3D...|3F...|25006|42501|42P01|42703|42883)$/;
/** A statement after an error in its transaction, a row that is locked, and an exception that a trigger raises. */
const otherDataErrors: readonly string[] = ['25P02', '55P03', 'P0001'];

export function pgDriver(pg: Pg, options: PgOptions): PoolDriver<PgClient> {
  const poolWith = (login: DatabaseLogin, limits?: object): DriverPool<PgClient> =>
    poolOf(new pg.Pool({ ...withLogin(options, login), ...limits }));
  const connectionTimeoutMillis = options.connectionTimeoutMillis || probeMs;
  return {
    prototype: pg.Pool.prototype as object,
    events: ['connect', 'acquire', 'release', 'remove', 'error'],
    endsLoans: false,
    identitySql: `SELECT session_user AS login, current_database() AS db, current_user, current_setting('search_path')`,
    rowSecurity: pgRowSecurity,
    addressOf: ({ host, port, user, database }) => [host, port, user, database],
    observe,
    createPool: (login) => poolWith(login),
    createProbe: (login) => poolWith(login, { connectionTimeoutMillis, query_timeout: probeMs }),
    queryOn: (client) => (async (sql, values) => (await client.query(sql, values)).rows ?? []) as Query,
    members: (pool) => {
      const borrow = async (): Promise<PgClient> => {
        const { connection, release } = await pool.borrow();
        return Object.assign(connection, { release });
      };
      return {
        connect: (callback?: Callback) =>
          withCallback(
            borrow(),
            callback && ((error, client) => callback(error, client, client?.release ?? ignore)),
          ),
        end: (callback?: (error: unknown) => void) => withCallback(pool.end(), callback),
      };
    },
  };
}

function observe(client: PgClient, onResult: OnResult): void {
  if (!('native' in client)) checkPrivateParts('pg', missingMembers(client, 'connection'), queriesNotCounted);
  const { connection } = client;
  connection?.on('commandComplete', ({ text = '' }: { readonly text?: string }) => {
    if (!transactionControl.test(text)) onResult(undefined);
  });
  connection?.on('errorMessage', ({ code = '' }: { readonly code?: string }) => {
    // The server also sends an error when it closes an idle connection.
    if (client.readyForQuery !== true) onResult({ code, cause: causeOf(code) });
  });
}

function causeOf(code: string): QueryError['cause'] {
  if (loginErrors.test(code)) return 'login';
  return dataErrorStates.test(code) || otherDataErrors.includes(code) ? 'data' : 'other';
}

function poolOf(native: InstanceType<Pg['Pool']>): DriverPool<PgClient> {
  const borrow: DriverPool<PgClient>['borrow'] = async () => {
    const connection = await native.connect();
    const { release } = connection;
    const cut = (error: unknown): void => {
      try {
        // `pg` ends a client silently, so one that only listens would wait forever.
        connection.on('error', ignore).emit('error', error);
      } finally {
        release(true);
      }
    };
    return { connection, release, cut };
  };
  return { native, borrow, end: () => native.end() };
}

function ignore(): void {}
