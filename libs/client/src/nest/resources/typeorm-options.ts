import { type ModulesContainer } from '@nestjs/core';
import { InvalidArgumentError } from '../../base/errors.js';
import { snapshotOf } from '../../base/snapshot-of.js';
import { formatUrl, urlParts } from '../../config/resources/connection-string.js';
import { type DatabaseLogin, loginIn } from '../../pools/database-login.js';
import { type Mysql, mysqlDriver } from '../../pools/mysql-driver.js';
import { mysqlPermissions } from '../../pools/mysql-permissions.js';
import { type Pg, pgDriver } from '../../pools/pg-driver.js';
import { pgPermissions } from '../../pools/pg-permissions.js';
import { type PoolDriver } from '../../pools/pool-driver.js';
import { type PoolSource } from '../../pools/pool-resource.js';
import { SwitchingPool } from '../../pools/switching-pool.js';
import { optionalPeer } from '../module/optional-peer.js';
import { type Dialect, EntityWorkload } from './entity-workload.js';

export const feature = 'liveDataSource()';

export interface SourceOptions {
  readonly type?: string;
  readonly driver?: unknown;
  readonly replication?: unknown;
  readonly url?: string | undefined;
  readonly port?: number;
  readonly database?: string | undefined;
}

export interface SourceContext extends Pick<PoolSource<object>, 'config' | 'ref' | 'options'> {
  readonly modules: ModulesContainer;
}

const postgres: Dialect = {
  qualifier: 'schema',
  unquoted: (name) => name.toLowerCase(),
  permissions: pgPermissions,
};
const mysql: Dialect = { qualifier: 'database', unquoted: (name) => name, permissions: mysqlPermissions };

/** The options of a data source, with a driver whose pool switches. @throws InvalidArgumentError */
export function withSwitchingDriver(source: SourceOptions, context: SourceContext): object {
  const { type, replication } = source;
  if (replication !== undefined)
    throw new InvalidArgumentError(
      `${feature} does not support replication; use one data source for each server`,
    );
  const start = withStartDatabase(source, snapshotOf(context.ref));
  const poolOf = (dialect: Dialect, owner: () => object, driver: PoolDriver<object>): object => {
    const workload = new EntityWorkload(context.modules, dialect, owner);
    const complete = (login: DatabaseLogin): DatabaseLogin => {
      const full =
        start === source ? login : { ...login, database: databaseOf(login) ?? databaseOf(source, true) };
      return dialect === mysql ? withUrlFields(full, source) : full;
    };
    return new SwitchingPool({ ...context, workload, driver: completing(driver, complete) }).facade;
  };
  if (type === 'postgres') {
    const pg = (source.driver ?? optionalPeer('pg', feature)) as Pg;
    function Pool(options: object): object {
      return poolOf(postgres, () => driver, pgDriver(pg, options));
    }
    // TypeORM would prefer the pool of `native`.
    const driver: object = { ...pg, Pool, native: undefined };
    return { ...start, driver };
  }
  if (type === 'mysql' || type === 'mariadb') {
    const loaded = (source.driver ?? optionalPeer('mysql2', feature)) as Mysql;
    const createPool = (options: object): object => poolOf(mysql, () => driver, mysqlDriver(loaded, options));
    const driver: object = { ...loaded, createPool };
    // TypeORM 0.3 cannot recognize a driver that it is given.
    return { ...start, connectorPackage: 'mysql2', driver };
  }
  throw new InvalidArgumentError(
    `${feature} supports the types postgres, mysql and mariadb, not '${type}'; use ConclaveModule.forResource for other databases`,
  );
}

/** TypeORM looks for its migrations in the database of its options, and prefers that of their URL. */
function withStartDatabase(source: SourceOptions, login: DatabaseLogin): SourceOptions {
  const database = databaseOf(login);
  if (database === undefined) return source;
  const parts = source.url?.startsWith('socket:') === false ? urlParts(source.url) : undefined;
  return { ...source, database, ...(parts && { url: formatUrl({ ...parts, path: encodeURI(database) }) }) };
}

/** @param prefersUrl TypeORM does, whereas the fields of a config class override its URL. */
function databaseOf({ url, database }: DatabaseLogin, prefersUrl = false): string | undefined {
  const inUrl = url?.startsWith('socket:') === true ? undefined : loginIn(url)?.database;
  const name = prefersUrl ? (inUrl ?? database) : (database ?? inUrl);
  return name === undefined ? undefined : String(name);
}

/** For MySQL, TypeORM reads only the login of a URL, and takes a missing port from its options. */
function withUrlFields({ url, ...fields }: DatabaseLogin, source: SourceOptions): DatabaseLogin {
  if (url === undefined) return fields;
  const inUrl = loginIn(url);
  if (inUrl === undefined)
    throw new InvalidArgumentError('the database URL is invalid; write it as mysql://host:port/database');
  const given = Object.entries(fields).filter(([, value]) => value !== undefined);
  return { ...inUrl, port: inUrl.port ?? source.port ?? 3306, ...Object.fromEntries(given) };
}

function completing(
  driver: PoolDriver<object>,
  complete: (login: DatabaseLogin) => DatabaseLogin,
): PoolDriver<object> {
  return {
    ...driver,
    createPool: (login) => driver.createPool(complete(login)),
    createProbe: (login) => driver.createProbe(complete(login)),
  };
}
