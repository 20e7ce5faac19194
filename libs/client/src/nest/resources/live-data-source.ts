import { type ModuleMetadata, type Provider, type Type } from '@nestjs/common';
import { InvalidArgumentError } from '../../base/errors.js';
import { namesOf } from '../../base/unknown-options.js';
import { internalsOf } from '../../config/config-internals.js';
import { type ConfigClassRef, definitionOf } from '../../config/model/config-class.js';
import { type ResourceOptions } from '../../config/resources/resource.js';
import { type ConfigRef } from '../../config/serving/config-ref.js';
import { ConclaveModule } from '../module/conclave.module.js';
import { Connections } from '../module/connections.js';
import { checkOptions } from '../module/option-checks.js';
import { optionalPeer } from '../module/optional-peer.js';
import { defaultConnection, getConfigToken } from '../module/tokens.js';
import { type Mysql, switchingMysql } from './mysql-driver.js';
import { type Pg, switchingPg } from './pg-driver.js';
import { type DatabaseLogin, type DriverPool, type OpenPools } from './switching-pool.js';

export type { DatabaseLogin };

export interface LiveDataSourceOptions extends Pick<
  ResourceOptions<object, unknown>,
  'drain' | 'timeout' | 'preflight'
> {
  /** The name of the Conclave connection; default `default`. */
  readonly connection?: string;
}

/** The part of `TypeOrmModuleAsyncOptions` that is used here. It is the same for TypeORM 0.3 and 1. */
export interface TypeOrmAsyncOptions extends Pick<ModuleMetadata, 'imports'> {
  readonly name?: string;
  readonly inject?: readonly unknown[];
  readonly extraProviders?: readonly Provider[];
  // The factory declares the types of what it injects.
  // eslint-disable-next-line @typescript-eslint/no-explicit-any
  readonly useFactory?: (...injected: any[]) => object | Promise<object>;
  readonly useClass?: Type<{ createTypeOrmOptions(name?: string): object | Promise<object> }>;
  readonly useExisting?: TypeOrmAsyncOptions['useClass'];
}

interface SourceOptions {
  readonly type?: string;
  readonly driver?: unknown;
  readonly replication?: unknown;
}

const feature = 'liveDataSource()';
const optionNames = namesOf<LiveDataSourceOptions>()({
  drain: true,
  timeout: true,
  preflight: true,
  connection: true,
});
const loginKeys = ['url', 'host', 'port', 'username', 'password', 'database'] as const;

/**
 * Wraps the options of `TypeOrmModule.forRootAsync`, so that the data source gets a new pool when its login changes.
 * Repositories keep working, and a transaction stays on its connection. It supports PostgreSQL with `pg`, and MySQL and
 * MariaDB with `mysql2`.
 *
 * @param configClass its properties of {@link DatabaseLogin} take precedence over the factory's.
 * @throws InvalidArgumentError, also when the application starts.
 */
export function liveDataSource<Options extends TypeOrmAsyncOptions>(
  configClass: ConfigClassRef<DatabaseLogin>,
  typeOrm: Options,
  options: LiveDataSourceOptions = {},
): Options {
  checkOptions(feature, options, optionNames);
  const { connection = defaultConnection, ...limits } = options;
  const { useFactory, inject = [], extraProviders } = asFactory(typeOrm);
  const resource = { ...limits, name: typeOrm.name ?? 'database', keys: keysOf(configClass) };
  const wrapped: TypeOrmAsyncOptions = {
    ...{ ...typeOrm, useClass: undefined, useExisting: undefined, extraProviders },
    imports: [...(typeOrm.imports ?? []), ConclaveModule.forFeature([configClass], { connection })],
    inject: [getConfigToken(configClass, connection), Connections, ...inject],
    useFactory: async (ref: ConfigRef<DatabaseLogin>, connections: Connections, ...injected: unknown[]) => {
      const client = connections.client(connection);
      const [{ config }, { variables }] = [client, connections.values];
      const followed = variables.ofClass(client, configClass, resource.keys);
      variables.readers.addFollower(dataSourceFactory.name, followed);
      variables.readers.addResourceKeys(followed);
      const open: OpenPools = (create) => {
        const all = { ...resource, create, verify, dispose } as ResourceOptions<
          DatabaseLogin,
          ReturnType<typeof create>
        >;
        // TypeORM closes it, because providers can still run queries after the client has closed.
        return internalsOf(config)?.resources.add(ref, all, true) ?? config.resource(ref, all);
      };
      return dataSourceFactory(() => useFactory(...injected), open);
    },
  };
  return wrapped as Options;
}

/** While the application's factory runs, this is on the call stack. So its reads of the login cause no warning. */
async function dataSourceFactory(factory: () => object | Promise<object>, open: OpenPools): Promise<object> {
  return withDriver(await factory(), open);
}

const verify = (pool: DriverPool<unknown>): Promise<void> => pool.verify();
const dispose = (pool: DriverPool<unknown>): Promise<void> => pool.end();

function asFactory(
  typeOrm: TypeOrmAsyncOptions,
): TypeOrmAsyncOptions & Required<Pick<TypeOrmAsyncOptions, 'useFactory'>> {
  const { useFactory, useClass, useExisting = useClass, extraProviders = [], name } = typeOrm;
  if (useFactory !== undefined) return { ...typeOrm, useFactory };
  if (useExisting === undefined)
    throw new InvalidArgumentError(
      `${feature}: pass the options of TypeOrmModule.forRootAsync, such as { useFactory: () => ({ type: 'postgres' }) }`,
    );
  return {
    inject: [useExisting],
    extraProviders: useExisting === useClass ? [...extraProviders, useClass] : extraProviders,
    useFactory: (factory: InstanceType<typeof useExisting>) => factory.createTypeOrmOptions(name),
  };
}

function keysOf(configClass: ConfigClassRef<DatabaseLogin>): readonly (keyof DatabaseLogin)[] {
  const { properties } = definitionOf(configClass);
  const keys = loginKeys.filter((key) => properties === undefined || key in properties);
  if (keys.length > 0) return keys;
  throw new InvalidArgumentError(
    `${feature}: ${configClass.name} has none of the properties ${loginKeys.join(', ')}; name them as TypeORM does, with @ConfigKey for their paths`,
  );
}

function withDriver(source: SourceOptions, open: OpenPools): object {
  const { type, driver, replication } = source;
  if (replication !== undefined)
    throw new InvalidArgumentError(
      `${feature} does not support replication; use one data source for each server`,
    );
  if (type === 'postgres')
    return { ...source, driver: switchingPg((driver ?? optionalPeer('pg', feature)) as Pg, open) };
  if (type === 'mysql' || type === 'mariadb') {
    const mysql = (driver ?? optionalPeer('mysql2', feature)) as Mysql;
    // TypeORM 0.3 cannot recognize a driver that it is given.
    return { ...source, connectorPackage: 'mysql2', driver: switchingMysql(mysql, open) };
  }
  throw new InvalidArgumentError(
    `${feature} supports the types postgres, mysql and mariadb, not '${type}'; use ConclaveModule.forResource for other databases`,
  );
}
