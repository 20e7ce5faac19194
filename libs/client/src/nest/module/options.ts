import { type InjectionToken, type ModuleMetadata, type OptionalFactoryDependency } from '@nestjs/common';
import { type Duration } from '../../base/duration.js';
import { type ClientOptions, type ConclaveClient } from '../../client.js';
import { type MigrationOptions } from '../../concurrency/scopes.js';
import { type ConfigOptions } from '../../config/config-options.js';
import { type MetricsOptions } from '../metrics/metrics-options.js';

/**
 * The options of a connection: those of the client, and beside them those of the configuration (`app` and so
 * on). Without an `app` only plain keys can be read.
 */
export interface ConclaveModuleOptions extends Omit<ClientOptions, 'config'>, Partial<ConfigOptions> {
  /** The name of this connection; default `default`. */
  readonly name?: string;
  /**
   * Lets every module inject the client without importing this one; default false. `forFeature` never needs
   * it.
   */
  readonly isGlobal?: boolean;
  readonly shutdown?: {
    /**
     * How long work under locks and leaderships may take to finish at shutdown; default 8 s, always less than
     * the TTL.
     */
    readonly drain?: Duration;
  };
  /** Options for every election that decorators and guards of this connection name. */
  readonly elections?: RoleOptions;
  /**
   * Scopes of single locks and elections by name, where they differ from the connection's `scope`.
   * They apply to every decorator, guard and injected lock or election with that name.
   */
  readonly scopes?: NamedScopes;
  /**
   * The namespaces that `ConfigService` of @nestjs/config reads live; default: those of the config classes in
   * `forFeature`.
   */
  readonly configService?: ConfigServiceOptions | false;
  /**
   * Puts the metrics of the application and of this client into a registry of prom-client. True means its
   * default registry; default false.
   */
  readonly metrics?: MetricsOptions | boolean;
  /** Makes the client, for tests; default {@link createClient}. */
  readonly clientFactory?: (options: ConclaveModuleOptions) => ConclaveClient;
}

export interface NamedScopes {
  readonly locks?: Readonly<Record<string, MigrationOptions>>;
  readonly elections?: Readonly<Record<string, MigrationOptions>>;
}

export interface RoleOptions {
  /** How long after a leader's last sign of life another one may lead; default 15 s. */
  readonly ttl?: Duration;
  /** The pause after a leadership before this process is a candidate again; default 1 s. */
  readonly cooldown?: Duration;
  /**
   * The URL of this instance, which it proclaims while it leads. `LeaderGuard` redirects there. A function is
   * called at each election, for URLs that are known only after the application listens. Default: host and
   * process id are proclaimed.
   */
  readonly advertiseUrl?: string | (() => string | Promise<string>);
}

export interface ConfigServiceOptions {
  /**
   * Namespaces of the app, or `app/namespace` for public ones. If several have the same path, the first one
   * takes precedence.
   */
  readonly namespaces?: readonly string[];
}

/**
 * Options that depend on other providers. Options beside `useFactory` apply unless the factory returns
 * another value. `name` and `isGlobal` can only be given here.
 */
export interface ConclaveModuleAsyncOptions extends Partial<ConclaveModuleOptions> {
  readonly imports?: ModuleMetadata['imports'];
  readonly inject?: readonly (InjectionToken | OptionalFactoryDependency)[];
  readonly useFactory: (
    // eslint-disable-next-line @typescript-eslint/no-explicit-any -- what is injected has the types that the application gives it
    ...dependencies: any[]
  ) => Partial<ConclaveModuleOptions> | Promise<Partial<ConclaveModuleOptions>>;
}

export interface FeatureOptions {
  /** The elections that this module injects. */
  readonly elections?: readonly string[];
  /** The locks that this module injects. */
  readonly locks?: readonly string[];
  /** The name of the connection; default `default`. */
  readonly name?: string;
}
