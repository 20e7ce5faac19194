import { type DynamicModule, Module, type Provider } from '@nestjs/common';
import { ModulesContainer } from '@nestjs/core';
import { withoutContext } from '../../base/async-context.js';
import { type ConclaveClient } from '../../client.js';
import { type ConfigClassRef } from '../../config/model/config-class.js';
import { type ConfigRef } from '../../config/serving/config-ref.js';
import { resourceNames } from '../../option-names.js';
import { namesOf, unusableOptionError } from '../../base/unknown-options.js';
import { configProviders } from '../config/config-providers.js';
import { configServiceAttached, configServiceModules } from '../config-service/config-service.module.js';
import { Connections } from './connections.js';
import { ConclaveCoreModule } from './core.module.js';
import {
  type ConclaveModuleAsyncOptions,
  type ConclaveModuleOptions,
  type FeatureOptions,
  type ResourceModuleOptions,
} from './options.js';
import { fromClient } from './from-client.js';
import { declareName } from './named-scopes.js';
import { oncePerApplication } from './once-per-application.js';
import { registrationProvider } from './registrations.js';
import { startedClient } from './started-client.js';
import {
  defaultConnection,
  getConclaveToken,
  getConfigToken,
  getElectionToken,
  getLockToken,
  getOptionsToken,
  getResourceToken,
  getStartedToken,
} from './tokens.js';
import { checkOptions, choiceNames, chosenConnection } from './option-checks.js';

/** The module of one connection. It is global, but its tokens are private to the SDK. */
@Module({})
class ConclaveConnectionModule {}

/** The module that `forFeature` returns for one module of the application. */
@Module({})
class ConclaveFeatureModule {}

@Module({})
class ConclaveResourceModule {}

const optionNames = namesOf<FeatureOptions>()({ ...choiceNames, locks: true, elections: true });

let registrations = 0;

/** Provides clients, config classes, locks and elections to a Nest application. */
@Module({})
export class ConclaveModule {
  /**
   * Configures a connection. Import it in the root module. Without `endpoints`, it uses `CONCLAVE_URL`. The client
   * connects on first use. With `start.mode: 'require-live'`, application startup waits for the connection.
   *
   * @throws InvalidArgumentError, ConfigUnavailableError (startup fails).
   *
   * @example
   * ```ts
   * import { ConclaveModule } from '@conclave/client/nest';
   * import { Module } from '@nestjs/common';
   *
   * @Module({
   *   imports: [ConclaveModule.forRoot()],
   * })
   * export class AppModule {}
   * ```
   */
  static forRoot(options: ConclaveModuleOptions = {}): DynamicModule {
    const { name, isGlobal } = options;
    const module = rootModule({ ...defined({ name, isGlobal }), useFactory: () => options }, options);
    module.providers?.push(registrationProvider({ name: name ?? defaultConnection, options }));
    return module;
  }

  /** Configures a connection with options that depend on other providers. */
  static forRootAsync(options: ConclaveModuleAsyncOptions): DynamicModule {
    return rootModule(options, undefined);
  }

  /**
   * Provides the config classes, locks and elections that a module injects, and the client of the connection. Startup
   * fails if a config class has no valid value.
   *
   * @throws ConfigInvalidError, ConfigUnavailableError, InvalidArgumentError (startup fails).
   */
  static forFeature(
    configClasses: readonly ConfigClassRef<object>[] = [],
    options: FeatureOptions = {},
  ): DynamicModule {
    const name = chosenConnection(options);
    checkOptions('forFeature()', options, optionNames);
    const providers = [
      { provide: getConclaveToken(name), ...fromClient(name, (client) => client) },
      ...(options.locks ?? []).map((lock) => ({
        provide: getLockToken(lock, name),
        ...fromClient(name, (client, connections) => {
          connections.addFeature({ kind: 'lock', feature: lock, name });
          return client.locks.mutex(lock, declareName(connections, name, 'locks', lock));
        }),
      })),
      ...(options.elections ?? []).map((election) => ({
        provide: getElectionToken(election, name),
        ...fromClient(name, (client, connections) => {
          connections.addFeature({ kind: 'election', feature: election, name });
          const { releaseOnExit } = connections.options(name).elections ?? {};
          const scoping = declareName(connections, name, 'elections', election);
          return client.elections.election(election, { ...scoping, ...defined({ releaseOnExit }) });
        }),
      })),
      ...configProviders(configClasses, name),
    ] satisfies Provider[];
    return {
      module: ConclaveFeatureModule,
      imports: [ConclaveCoreModule],
      providers: [...providers, registrationProvider({ name, classes: configClasses })],
      exports: providers.map((provider) => provider.provide),
    };
  }

  /**
   * Provides an object, such as a Redis client, that is rebuilt when its keys change. Inject it with
   * `@InjectResource(name)`. Each call builds its own, so export the module to share one.
   *
   * @throws the errors of `forFeature`, or that of the first build (startup fails).
   */
  static forResource<C extends object, T>(
    configClass: ConfigClassRef<C>,
    options: ResourceModuleOptions<C, T>,
  ): DynamicModule {
    checkOptions('forResource()', options, { ...resourceNames, connection: true });
    const { connection = defaultConnection, ...resource } = options;
    const provide = getResourceToken(resource.name, connection);
    const build = async (connections: Connections, ref: ConfigRef<C>): Promise<unknown> => {
      const client = connections.client(connection);
      // The request that loads a lazy module is unrelated to later builds.
      const built = await withoutContext(() => client.config.resource(ref, resource)).catch(
        async (error: unknown) => {
          await connections.abandon();
          throw error;
        },
      );
      const { variables } = connections.values;
      variables.readers.addResourceKeys(variables.ofClass(client, configClass, resource.keys));
      return built;
    };
    return {
      module: ConclaveResourceModule,
      imports: [ConclaveCoreModule, this.forFeature([configClass], { connection })],
      providers: [
        {
          provide,
          inject: [Connections, getConfigToken(configClass, connection)],
          useFactory: oncePerApplication(build),
        },
      ],
      exports: [provide],
    };
  }
}

/** @param known the result of the factory, for `forRoot`. */
function rootModule(
  options: ConclaveModuleAsyncOptions,
  known: ConclaveModuleOptions | undefined,
): DynamicModule {
  const { imports = [], inject = [], useFactory, ...fixed } = options;
  const name = fixed.name ?? defaultConnection;
  const started = getStartedToken(name);
  const connection: DynamicModule = {
    module: ConclaveConnectionModule,
    global: true,
    imports: [ConclaveCoreModule, ...imports],
    providers: [
      {
        provide: getOptionsToken(name),
        inject: [...inject],
        useFactory: async (...dependencies: unknown[]) => ({
          ...fixed,
          ...checkedAgainst(fixed, await useFactory(...dependencies)),
          name,
        }),
      },
      // Versions before 11 treat modules with the same description as one. The number keeps them apart.
      { provide: Symbol('registration'), useValue: `${name} ${(registrations += 1)}` },
      {
        provide: started,
        inject: [
          Connections,
          getOptionsToken(name),
          ModulesContainer,
          { token: configServiceAttached, optional: true },
        ],
        useFactory: oncePerApplication(startedClient),
      },
    ],
    exports: [getOptionsToken(name), started],
  };
  const client = getConclaveToken(name);
  return {
    module: ConclaveModule,
    global: fixed.isGlobal ?? false,
    imports: [connection, ...configServiceModules(known)],
    providers: [{ provide: client, inject: [started], useFactory: (made: ConclaveClient) => made }],
    exports: [client],
  };
}

/** The module is built before its factory runs, so the factory cannot change these options. */
function checkedAgainst(
  fixed: ConclaveModuleOptions,
  made: ConclaveModuleOptions | undefined,
): ConclaveModuleOptions | undefined {
  const used = { name: fixed.name ?? defaultConnection, isGlobal: fixed.isGlobal ?? false };
  for (const option of ['name', 'isGlobal'] as const) {
    // A JavaScript factory may return nothing.
    if ((made?.[option] ?? used[option]) === used[option]) continue;
    throw unusableOptionError('useFactory of forRootAsync()', option, 'pass it next to useFactory');
  }
  return made;
}

function defined<T extends object>(members: T): Partial<T> {
  return Object.fromEntries(Object.entries(members).filter(([, value]) => value !== undefined)) as Partial<T>;
}
