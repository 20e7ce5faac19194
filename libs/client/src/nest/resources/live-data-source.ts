import { type ModuleMetadata, type Provider, type Type } from '@nestjs/common';
import { ModulesContainer } from '@nestjs/core';
import { InvalidArgumentError } from '../../base/errors.js';
import { namesOf } from '../../base/unknown-options.js';
import { type ConfigClassRef } from '../../config/model/config-class.js';
import { type ConfigRef } from '../../config/serving/config-ref.js';
import { type DatabaseLogin, loginKeysOf } from '../../pools/database-login.js';
import { checkVerify, type LoginOptions, loginOptionNames } from '../../pools/pool-resource.js';
import { ConclaveModule } from '../module/conclave.module.js';
import { Connections } from '../module/connections.js';
import { checkOptions } from '../module/option-checks.js';
import { defaultConnection, getConfigToken } from '../module/tokens.js';
import { feature, type SourceContext, withSwitchingDriver } from './typeorm-options.js';

export type { DatabaseLogin };

/**
 * The options of `liveDataSource`. Without `verify`, the permissions on the entities' tables are compared whenever
 * the user, database or server changes.
 */
export interface LiveDataSourceOptions extends LoginOptions {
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

const optionNames = namesOf<LiveDataSourceOptions>()({ ...loginOptionNames, connection: true });

/**
 * Wraps the options of `TypeOrmModule.forRootAsync`, so that the data source gets a new pool when its credentials or
 * address change. Repositories keep working, and a transaction stays on its connection. It supports PostgreSQL with
 * `pg`, and MySQL and MariaDB with `mysql2`.
 *
 * @param configClass its {@link DatabaseLogin} properties take precedence over the factory's.
 * @throws InvalidArgumentError, also when the application starts.
 */
export function liveDataSource<Options extends TypeOrmAsyncOptions>(
  configClass: ConfigClassRef<DatabaseLogin>,
  typeOrm: Options,
  options: LiveDataSourceOptions = {},
): Options {
  checkOptions(feature, options, optionNames);
  checkVerify(feature, options.verify);
  const { connection = defaultConnection, ...limits } = options;
  const { useFactory, inject = [], extraProviders } = asFactory(typeOrm);
  const resource = { ...limits, name: typeOrm.name ?? 'database', keys: loginKeysOf(configClass, feature) };
  const wrapped: TypeOrmAsyncOptions = {
    ...{ ...typeOrm, useClass: undefined, useExisting: undefined, extraProviders },
    imports: [...(typeOrm.imports ?? []), ConclaveModule.forFeature([configClass], { connection })],
    inject: [getConfigToken(configClass, connection), Connections, ModulesContainer, ...inject],
    useFactory: async (
      ref: ConfigRef<DatabaseLogin>,
      connections: Connections,
      modules: ModulesContainer,
      ...injected: unknown[]
    ) => {
      const client = connections.client(connection);
      const [{ config }, { variables }] = [client, connections.values];
      const followed = variables.ofClass(client, configClass, resource.keys);
      variables.readers.addFollower(dataSourceFactory.name, followed);
      variables.readers.addResourceKeys(followed);
      return dataSourceFactory(() => useFactory(...injected), { config, ref, modules, options: resource });
    },
  };
  return wrapped as Options;
}

/** While the application's factory runs, this is on the call stack. So its reads of the login cause no warning. */
async function dataSourceFactory(
  factory: () => object | Promise<object>,
  context: SourceContext,
): Promise<object> {
  return withSwitchingDriver(await factory(), context);
}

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
