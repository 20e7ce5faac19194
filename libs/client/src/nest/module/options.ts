import { type InjectionToken, type ModuleMetadata, type OptionalFactoryDependency } from '@nestjs/common';
import { type Duration } from '../../base/duration.js';
import { type ClientOptions, type ConclaveClient } from '../../client.js';
import { type MigrationOptions } from '../../concurrency/claims/scopes.js';
import { type ConfigOptions } from '../../config/model/config-options.js';
import { type MetricsOptions } from '../metrics/metrics-options.js';
import { type ResourceOptions } from '../../config/resources/resource.js';

/**
 * The options of a connection: the client options, plus the configuration options such as `app`. Without an `app`, only
 * plain keys can be read.
 */
export interface ConclaveModuleOptions extends Omit<ClientOptions, 'config'>, Partial<ConfigOptions> {
  /** The name of this connection; default `default`. */
  readonly name?: string;
  /**
   * Lets every module inject the client without importing this one. `forFeature` does not need it. Default:
   * false.
   */
  readonly isGlobal?: boolean;
  /**
   * If false, this process runs no scheduled jobs, and does not campaign in the elections of decorators and guards. It
   * can still acquire locks. Default: true.
   */
  readonly background?: boolean;
  readonly shutdown?: {
    /**
     * How long lock holders and leaders may work at shutdown, before the next holder begins. With 3 s added, it must be less
     * than the TTL. Default: the shutdown waits for 8 s, and work that takes longer keeps its lock or leadership.
     */
    readonly drain?: Duration;
  };
  /** Options for every election that decorators and guards of this connection name. */
  readonly elections?: RoleOptions;
  /**
   * Overrides `scope` for individual locks and elections by name, in decorators, guards and injection.
   * Default: none.
   */
  readonly scopes?: NamedScopes;
  /** Makes `ConfigService` of `@nestjs/config` read live values. Default: enabled. */
  readonly configService?: ConfigServiceOptions | false;
  /** Registers application and client metrics with prom-client. Default: false. */
  readonly metrics?: MetricsOptions | boolean;
  /** Creates the client, for tests. Default: `createClient`. */
  readonly clientFactory?: (options: ConclaveModuleOptions) => ConclaveClient;
}

export interface NamedScopes {
  readonly locks?: Readonly<Record<string, MigrationOptions>>;
  readonly elections?: Readonly<Record<string, MigrationOptions>>;
}

export interface RoleOptions {
  /** How long after the last renewal leadership expires. Default: 15 s. */
  readonly ttl?: Duration;
  /** The pause before campaigning again. Default: 1 s. */
  readonly cooldown?: Duration;
  /**
   * Resigns when the process exits, also after an uncaught error. `'always'` declares that no thread or child process
   * continues the work, and on Linux also covers `kill -9`. Default: true.
   */
  readonly releaseOnExit?: boolean | 'always';
  /**
   * The URL that `LeaderGuard` redirects to while this instance leads. A function is called at each election.
   * Default: none (observers see host and process ID).
   */
  readonly advertiseUrl?: string | (() => string | Promise<string>);
}

export interface ConfigServiceOptions {
  /**
   * Namespaces of the app, or `app/namespace` for public ones. The first takes precedence. Default: those of
   * the classes in `forFeature`.
   */
  readonly namespaces?: readonly string[];
}

/**
 * Options that depend on other providers. Options next to `useFactory` are defaults, which the factory can override.
 * `name` and `isGlobal` can only be set here.
 */
export interface ConclaveModuleAsyncOptions extends Partial<ConclaveModuleOptions> {
  /** Modules that export the providers in `inject`. Default: none. */
  readonly imports?: ModuleMetadata['imports'];
  /** Providers to pass to `useFactory`. Default: none. */
  readonly inject?: readonly (InjectionToken | OptionalFactoryDependency)[];
  /** Returns options that override those next to it, except `name` and `isGlobal`. */
  readonly useFactory: (
    // eslint-disable-next-line @typescript-eslint/no-explicit-any -- what is injected has the types that the application gives it
    ...dependencies: any[]
  ) => Partial<ConclaveModuleOptions> | Promise<Partial<ConclaveModuleOptions>>;
}

/** Selects one of several connections. */
export interface ConnectionChoice {
  /** The name of the connection; default `default`. */
  readonly connection?: string;
}

export interface FeatureOptions extends ConnectionChoice {
  /** The elections that this module injects. Default: none. */
  readonly elections?: readonly string[];
  /** The locks that this module injects. Default: none. */
  readonly locks?: readonly string[];
}

export interface ResourceModuleOptions<C extends object, T> extends ResourceOptions<C, T> {
  /** The name of the connection; default `default`. */
  readonly connection?: string;
}
