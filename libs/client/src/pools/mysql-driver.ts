import { EventEmitter } from 'node:events';
import { promisify } from 'node:util';
import { checkPrivateParts, missingMembers } from '../base/private-parts.js';
import { type DatabaseLogin, loginFields, loginIn } from './database-login.js';
import { type CommandQueue, observeCommands } from './mysql-results.js';
import {
  type DriverPool,
  type Loan,
  type PoolDriver,
  probeMs,
  type Query,
  withCallback,
} from './pool-driver.js';

type Callback<T = void> = (error: unknown, value: T) => void;

export interface MysqlConnection extends EventEmitter, CommandQueue {
  readonly config: Readonly<Record<'host' | 'port' | 'socketPath' | 'user', unknown>>;
  readonly stream?: { destroy(error: unknown): void };
  release(): void;
  destroy(): void;
  query(options: object, values: readonly unknown[] | undefined, callback: Callback<unknown>): unknown;
}

interface MysqlPool extends EventEmitter {
  getConnection(callback: Callback<MysqlConnection>): void;
  end(callback: Callback): void;
}

/** The part of the package `mysql2` that is used here. */
export interface Mysql {
  readonly Pool?: { readonly prototype: object };
  createPool(options: object): MysqlPool;
}

export function mysqlDriver(mysql: Mysql, options: object): PoolDriver<MysqlConnection> {
  const createPool = (login: DatabaseLogin): DriverPool<MysqlConnection> => {
    // The driver reads further options from a URL, but prefers the fields to its login.
    const url = login.url !== undefined && { ...loginFields(loginIn(login.url) ?? {}), uri: login.url };
    return poolOf(mysql.createPool({ ...options, ...url, ...loginFields(login) }));
  };
  return {
    prototype: mysql.Pool?.prototype ?? EventEmitter.prototype,
    events: ['connection', 'acquire', 'release', 'enqueue'],
    endsLoans: true,
    identitySql: 'SELECT CURRENT_USER() AS login, DATABASE() AS db',
    addressOf: ({ config: { host, port, socketPath, user } }) => [host, port, socketPath, user],
    observe: observeCommands,
    createPool,
    // The driver limits the login by default.
    createProbe: createPool,
    queryOn,
    members: (pool) => ({
      getConnection: (callback: Callback<MysqlConnection | undefined>) =>
        void withCallback(pool.borrow().then(lent), callback),
      releaseConnection: (connection: MysqlConnection) => connection.release(),
      end: (callback?: Callback) => void withCallback(pool.end(), callback),
      [Symbol.dispose]: () => void pool.end(),
    }),
  };
}

function queryOn(connection: MysqlConnection): Query {
  const run = promisify(connection.query.bind(connection));
  return (async (sql, values) => {
    const rows = await run({ sql, timeout: probeMs, rowsAsArray: false, nestTables: false }, values);
    return Array.isArray(rows) ? (rows as unknown[]) : [];
  }) as Query;
}

/** A connection that is destroyed or broken leaves its pool without a `release`, which must end its loan too. */
function lent({ connection, release }: Loan<MysqlConnection>): MysqlConnection {
  const end = (): void => {
    connection.off('error', end).off('end', end);
    release();
  };
  const destroy = (): void => {
    inherited(connection).destroy.call(connection);
    end();
  };
  return Object.assign(connection.on('error', end).on('end', end), { release: end, destroy });
}

function poolOf(native: MysqlPool): DriverPool<MysqlConnection> {
  const borrow: DriverPool<MysqlConnection>['borrow'] = async () => {
    const connection = await promisify<MysqlConnection>(native.getConnection.bind(native))();
    const cut = (error: unknown): void => {
      inherited(connection).destroy.call(connection.on('error', () => undefined));
      // `destroy` only stops writing, so the statements in progress would get no result.
      checkPrivateParts(
        'mysql2',
        missingMembers(connection, 'stream'),
        'a statement that outlasts the drain may never end',
      );
      connection.stream?.destroy(error);
    };
    return { connection, release: () => inherited(connection).release.call(connection), cut };
  };
  // The pool has ended even if one of its connections was broken, and reports that.
  const end = (): Promise<void> => new Promise((resolve) => native.end(() => resolve()));
  return { native, borrow, end };
}

/** The methods of a loan hide those of the class. */
function inherited(connection: MysqlConnection): Record<'release' | 'destroy', (this: object) => void> {
  return Object.getPrototypeOf(connection) as ReturnType<typeof inherited>;
}
