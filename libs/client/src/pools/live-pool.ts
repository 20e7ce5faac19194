import { InvalidArgumentError } from '../base/errors.js';
import { checkOptionNames, namesOf } from '../base/unknown-options.js';
import { internalsOf } from '../config/config-internals.js';
import { type Configs } from '../config/configs.js';
import { type ConfigClassRef } from '../config/model/config-class.js';
import { type DatabaseLogin, loginKeysOf } from './database-login.js';
import { type Mysql, mysqlDriver } from './mysql-driver.js';
import { type Pg, pgDriver } from './pg-driver.js';
import { type PoolDriver } from './pool-driver.js';
import { checkVerify, type LoginOptions, loginOptionNames } from './pool-resource.js';
import { SwitchingPool } from './switching-pool.js';

/**
 * The options of `livePgPool` and `liveMysqlPool`. Without `verify`, a rotation to another user, database or server is
 * reported as unconfirmed.
 */
export interface LivePoolOptions<Driver, PoolOptions> extends LoginOptions {
  /** The package `pg` or `mysql2`. */
  readonly driver: Driver;
  /** The driver's options for each pool. The properties of the config class take precedence. */
  readonly pool?: PoolOptions;
  /** Names the pool in outcomes and logs; default `database`. */
  readonly name?: string;
}

const optionNames = namesOf<LivePoolOptions<unknown, unknown>>()({
  ...loginOptionNames,
  driver: true,
  pool: true,
  name: true,
});

/**
 * Opens a `pg` pool that switches to new credentials when its config class changes. A transaction stays on its
 * connection. Close it with `end()`.
 *
 * @throws InvalidArgumentError (rejects), or the driver's error if the first login fails.
 *
 * @example
 * ```ts
 * import { configClass, createClient, livePgPool } from '@conclave/client';
 * import pg from 'pg';
 * import { z } from 'zod';
 *
 * const Database = configClass({ name: 'Database', namespace: 'database', schema: z.object({ url: z.string() }) });
 * const client = createClient();
 *
 * const pool = await livePgPool(client, Database, {
 *   driver: pg,
 *   pool: { max: 10 },
 *   verify: ({ query }) => query('UPDATE orders SET total = total WHERE false'), // tests the permissions
 * });
 * await pool.query('UPDATE orders SET total = $1 WHERE id = $2', [120, 7]);
 * ```
 */
export async function livePgPool<Driver extends { readonly Pool: new (options: never) => object }>(
  client: { readonly config: Configs },
  configClass: ConfigClassRef<DatabaseLogin>,
  options: LivePoolOptions<Driver, ConstructorParameters<Driver['Pool']>[0]>,
): Promise<InstanceType<Driver['Pool']>> {
  const feature = 'livePgPool()';
  checkOptionNames(feature, options, optionNames);
  const pg = options.driver as unknown as Partial<Pg> | undefined;
  if (typeof pg?.Pool !== 'function')
    throw new InvalidArgumentError(`${feature}: pass the package as driver, after import pg from 'pg'`);
  const driver = pgDriver(pg as Pg, options.pool ?? {});
  return open(feature, client.config, configClass, { ...options, driver });
}

/**
 * Opens a `mysql2` pool that switches to new credentials when its config class changes. A transaction stays on its
 * connection. Its `promise()` returns the same pool with promises. Close it with `end()`.
 *
 * @throws InvalidArgumentError (rejects), or the driver's error if the first login fails.
 *
 * @example
 * ```ts
 * import { configClass, createClient, liveMysqlPool } from '@conclave/client';
 * import mysql from 'mysql2';
 * import { z } from 'zod';
 *
 * const Database = configClass({ name: 'Database', namespace: 'database', schema: z.object({ url: z.string() }) });
 * const client = createClient();
 *
 * const pool = await liveMysqlPool(client, Database, { driver: mysql, pool: { connectionLimit: 10 } });
 * await pool.promise().query('UPDATE orders SET total = ? WHERE id = ?', [120, 7]);
 * ```
 */
export async function liveMysqlPool<Driver extends { readonly createPool: (options: never) => object }>(
  client: { readonly config: Configs },
  configClass: ConfigClassRef<DatabaseLogin>,
  options: LivePoolOptions<Driver, Parameters<Driver['createPool']>[0]>,
): Promise<ReturnType<Driver['createPool']>> {
  const feature = 'liveMysqlPool()';
  checkOptionNames(feature, options, optionNames);
  const mysql = options.driver as unknown as Mysql | undefined;
  if (!('promise' in (mysql?.Pool?.prototype ?? {})))
    throw new InvalidArgumentError(
      `${feature}: pass the package as driver, after import mysql from 'mysql2'; for promises, call promise() on the result`,
    );
  const driver = mysqlDriver(mysql!, options.pool ?? {});
  return open(feature, client.config, configClass, { ...options, driver });
}

async function open<Connection, Pool>(
  feature: string,
  config: Configs,
  configClass: ConfigClassRef<DatabaseLogin>,
  {
    driver,
    name = 'database',
    drain,
    timeout,
    preflight,
    verify,
  }: LivePoolOptions<PoolDriver<Connection>, unknown>,
): Promise<Pool> {
  checkVerify(feature, verify);
  // Such a client would confirm a rotation without knowing that the new user is unverified.
  if (internalsOf(config) === undefined)
    throw new InvalidArgumentError(
      `${feature}: the client is from another copy of @conclave/client; load both with import, or both with require`,
    );
  const options = { name, drain, timeout, preflight, verify, keys: loginKeysOf(configClass, feature) };
  const pool = new SwitchingPool({ config, ref: await config.ref(configClass), options, driver });
  await pool.open();
  return pool.facade as Pool;
}
