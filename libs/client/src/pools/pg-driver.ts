import { type EventEmitter } from 'node:events';
import { type DatabaseLogin } from './database-login.js';
import { type PgOptions, withLogin } from './pg-options.js';
import { type ObservedClient, observeQueries } from './pg-results.js';
import { pgRowSecurity } from './pg-row-security.js';
import { type DriverPool, type PoolDriver, probeMs, type Query, withCallback } from './pool-driver.js';

export interface PgClient extends EventEmitter, ObservedClient {
  readonly host?: string;
  readonly port?: number;
  readonly user?: string;
  readonly database?: string;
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
    observe: observeQueries,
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
