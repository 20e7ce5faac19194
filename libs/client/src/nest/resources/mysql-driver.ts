import { promisify } from 'node:util';
import {
  type DatabaseLogin,
  type DriverPool,
  loginFields,
  type OpenPools,
  SwitchingPool,
  withCallback,
} from './switching-pool.js';

type Callback<T = void> = (error: unknown, value: T) => void;

interface MysqlConnection {
  release(): void;
  destroy(): void;
  query(options: { sql: string; timeout: number }, callback: Callback): unknown;
}

type MysqlPool = DriverPool<MysqlConnection>['native'] & {
  getConnection(callback: Callback<MysqlConnection>): void;
  end(callback: Callback): void;
};

/** The part of the package `mysql2` that is used here. */
export interface Mysql {
  createPool(options: object): MysqlPool;
}

/** The driver limits the login to the same time. */
const verifyMs = 10_000;

/** `mysql2`, with a `createPool` that follows its configuration. */
export function switchingMysql(mysql: Mysql, open: OpenPools): object {
  const createPool = (options: object): object => {
    const pool = new SwitchingPool(open, (login) =>
      poolOf(mysql.createPool({ ...options, ...loginFields(loginIn(login.url)), ...loginFields(login) })),
    );
    const borrow = async (): Promise<MysqlConnection> => {
      const { connection, release } = await pool.borrow();
      return Object.assign(connection, { release });
    };
    return pool.facade({
      getConnection: (callback: Callback<MysqlConnection | undefined>) =>
        void withCallback(borrow(), callback),
      end: (callback?: Callback) => void withCallback(pool.end(), callback),
    });
  };
  return { ...mysql, createPool };
}

function poolOf(native: MysqlPool): DriverPool<MysqlConnection> {
  const borrow: DriverPool<MysqlConnection>['borrow'] = async () => {
    const connection = await promisify<MysqlConnection>(native.getConnection.bind(native))();
    // The `release` of an earlier loan hides that of the class.
    const { release } = Object.getPrototypeOf(connection) as { release: (this: MysqlConnection) => void };
    return { connection, release: () => release.call(connection), destroy: () => connection.destroy() };
  };
  const verify = async (): Promise<void> => {
    const { connection, release } = await borrow();
    await promisify(connection.query.bind(connection))({ sql: 'SELECT 1', timeout: verifyMs }).finally(
      release,
    );
  };
  // The pool has ended even if one of its connections was broken, and reports that.
  const end = (): Promise<void> => new Promise((resolve) => native.end(() => resolve()));
  return { native, borrow, verify, end };
}

/** TypeORM reads only these parts of a URL. */
function loginIn(url: string | undefined): DatabaseLogin {
  if (url === undefined) return {};
  const { hostname, port, username, password, pathname } = new URL(url);
  return {
    host: hostname,
    port: port || 3306,
    username: decodeURIComponent(username),
    password: decodeURIComponent(password),
    database: decodeURIComponent(pathname.slice(1)) || undefined,
  };
}
