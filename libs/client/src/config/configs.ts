import { type Observable } from 'rxjs';
import { type Duration } from '../base/duration.js';
import { type Codec } from '../watch/state.js';
import { type ConfigClassRef } from './model/config-class.js';
import { type Resource, type ResourceOptions } from './resources/resource.js';
import { type ConfigChangeHandler } from './serving/change-handler.js';
import { type OnChangeOptions } from './serving/change-handlers.js';
import { type ConfigRef } from './serving/config-ref.js';
import { type DocumentView, type NamespaceStatus } from './model/document-view.js';
import { type HealthCheck } from './reporting/health-checks.js';
import { type ValidatorOptions } from './admitting/validators.js';
import { type ConfigValidator } from './model/config-validator.js';

export interface LiveOptions {
  /** Default: `config.start.timeout`. */
  readonly timeout?: Duration;
  readonly signal?: AbortSignal;
}

/**
 * Reads configuration: `client.config`. Publishing and rolling back belong to the center.
 *
 * All config classes have the values of a release before any subscriber is notified of it.
 */
export interface Configs {
  /** The app and the environment that this client reads. Undefined for a client without an app. */
  readonly identity: { readonly app: string; readonly env: string } | undefined;
  /**
   * The status of all requested namespaces, under the names that the application used. Emits the newest
   * status on subscription.
   */
  readonly status$: Observable<ReadonlyMap<string, NamespaceStatus>>;
  /**
   * Returns the ref of a config class. All callers share one ref. Resolves when the store has answered, or
   * when the fallback that `start` allows is there.
   *
   * @throws ConfigInvalidError, ConfigUnavailableError, InvalidArgumentError, ClosedError (rejects).
   */
  ref<C extends object>(configClass: ConfigClassRef<C>): Promise<ConfigRef<C>>;
  /**
   * The newest document of a requested namespace that all its config classes have accepted, which can come from
   * the cache. Undefined until there is one. It does not request the namespace, and it still works after `close`.
   *
   * @throws InvalidArgumentError for a malformed name.
   */
  current(namespace: string): DocumentView | undefined;
  /**
   * The documents of a namespace of the app, or of `app/namespace`, that the application's validators and config
   * classes have accepted. Emits the newest one on subscription, and nothing while a config class waits for its
   * first value. Errors only for a malformed name.
   */
  current$(namespace: string): Observable<DocumentView>;
  /**
   * Like {@link current$}, but it also emits documents that a config class rejects. Shared; emits the newest
   * document on subscription. Errors only for a malformed name.
   */
  document$(namespace: string): Observable<DocumentView>;
  /**
   * All requested namespaces, under the names that the application used. Emits first when all of them are
   * known, then once for each revision that changes any of them. A release of several namespaces arrives as
   * one emission. Namespaces without a document are left out. It includes documents that a config class rejects.
   */
  snapshot$(): Observable<ReadonlyMap<string, DocumentView>>;
  /**
   * Resolves when the store has confirmed all requested namespaces, and at once while they are live. Await it where
   * the process may have been frozen, such as at the start of a serverless handler.
   *
   * @throws UnavailableError after the timeout, CancelledError, ClosedError, InvalidArgumentError (rejects).
   */
  whenLive(options?: LiveOptions): Promise<void>;
  /**
   * The value of one plain key, under the client's key prefix. Emits the newest value on subscription. It
   * never errors: while the key is missing, or was never readable, the value is the default.
   */
  value$<T = string>(key: string, options: { readonly codec?: Codec<T>; readonly default: T }): Observable<T>;
  /**
   * Calls a handler when the values of a config class have changed, one call at a time. A release is in progress
   * until the call has ended. If it throws or hangs, the release has failed on this instance, until a later call
   * succeeds. The process keeps running while it has a handler.
   *
   * @returns a function that removes the handler, and resolves when a running call has ended.
   * @throws InvalidArgumentError, ClosedError.
   */
  onChange<C extends object>(
    ref: ConfigRef<C>,
    handler: ConfigChangeHandler<C>,
    options?: OnChangeOptions<C>,
  ): () => Promise<void>;
  /**
   * Builds an object, such as a connection pool, from a config class. When its keys change, a new one is built and
   * verified, and the old one is disposed of after its users have finished. A failure keeps the old one, fails the
   * release on this instance, and is retried. The process keeps running until the resource is closed.
   *
   * @throws InvalidArgumentError, ClosedError, or the error of the first build (rejects).
   */
  resource<C extends object, T>(ref: ConfigRef<C>, options: ResourceOptions<C, T>): Promise<Resource<T>>;
  /**
   * Adds a health check, which runs every 2 s after a change and during a rollout, and every 30 s otherwise. Three
   * consecutive failures after a change fail its release, and abort its rollout.
   *
   * @returns a function that removes the check.
   */
  addHealthCheck(check: HealthCheck): () => void;
  /**
   * Adds a validator, which may be asynchronous. Later changes are applied only after it has accepted them. A
   * rejection keeps the last good documents and is reported to the center. The validator also runs for preflight
   * checks. Add it before you request namespaces, so that it validates the first documents too.
   *
   * @returns a function that removes the validator.
   * @throws InvalidArgumentError, ClosedError.
   */
  addValidator(validator: ConfigValidator, options?: ValidatorOptions): () => void;
  /** @deprecated Use `client.stopAcquiring()`, which also reports the clean shutdown. */
  announceStop(): void;
  /** @deprecated Use `client.close()`. */
  close(options?: { readonly crashed?: boolean }): Promise<void>;
}
