import { type Observable } from 'rxjs';
import { type Duration } from '../base/duration.js';
import { type Codec } from '../watch/state.js';
import { type ConfigClassRef } from './model/config-class.js';
import { type CheckedShape, type ConfigValueOf } from './model/inline-classes.js';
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
 * Reads live configuration: `client.config`. To publish or roll back a release, use the config center.
 *
 * A release reaches all config classes or none, and all have its values before any subscriber is notified of it.
 */
export interface Configs {
  /** The app and the environment that this client reads. Undefined for a client without an app. */
  readonly identity: { readonly app: string; readonly env: string } | undefined;
  /**
   * The status of all requested namespaces, by {@link DocumentView.namespace}. Emits the newest status on
   * subscription.
   */
  readonly status$: Observable<ReadonlyMap<string, NamespaceStatus>>;
  /**
   * Reads a namespace, and returns a reference whose `value` follows every valid release. Each default value declares the
   * type of its key, and a release with a value that does not convert to it is rejected. For other rules, pass a Standard
   * Schema, such as one of Zod, instead. Equal defaults, or the same schema, share one ref.
   *
   * @throws ConfigInvalidError, ConfigUnavailableError, InvalidArgumentError, ClosedError (rejects).
   *
   * @example
   * ```ts
   * import { createClient } from '@conclave/client';
   *
   * const client = createClient();
   * const billing = await client.config.ref('billing', { retry: { max: 3 } });
   *
   * // Read `value` on each use, so that a new release takes effect without a restart.
   * export const mayRetry = (attempt: number): boolean => attempt <= billing.value.retry.max;
   * billing.current$.subscribe(({ retry }) => console.log('retry.max is', retry.max));
   * ```
   */
  ref<Shape extends object>(
    namespace: string,
    defaultsOrSchema: Shape & CheckedShape<Shape>,
  ): Promise<ConfigRef<ConfigValueOf<Shape>>>;
  /**
   * Loads a config class, and returns a reference whose `value` follows every valid release. All callers share one ref.
   * Resolves when the store has responded, or with the fallback that `start.mode` allows.
   *
   * @throws ConfigInvalidError, ConfigUnavailableError, InvalidArgumentError, ClosedError (rejects).
   *
   * @example
   * ```ts
   * import { configClass, createClient } from '@conclave/client';
   * import { z } from 'zod';
   *
   * const Billing = configClass({
   *   name: 'Billing',
   *   namespace: 'billing',
   *   properties: { timeoutMs: { path: 'http.timeoutMs', default: 2000 } },
   *   schema: z.object({ timeoutMs: z.coerce.number().int().positive() }),
   * });
   * const client = createClient();
   * const billing = await client.config.ref(Billing);
   *
   * export function fetchInvoice(id: string): Promise<Response> {
   *   // Read `value` on each use, so that a new release takes effect without a restart.
   *   const signal = AbortSignal.timeout(billing.value.timeoutMs);
   *   return fetch(`https://billing.example/invoices/${id}`, { signal });
   * }
   * ```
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
   * Emits the documents of a namespace that the application's validators and config classes have accepted. Use
   * `app/namespace` for another app's namespace. Emits the current document on subscription, and nothing while a config
   * class waits for its first value. Errors only for a malformed name.
   */
  current$(namespace: string): Observable<DocumentView>;
  /**
   * Like {@link current$}, but it also emits documents that a config class rejects. Shared; emits the newest
   * document on subscription. Errors only for a malformed name.
   */
  document$(namespace: string): Observable<DocumentView>;
  /**
   * All requested namespaces, by {@link DocumentView.namespace}. Emits first when all of them are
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
   * The value of one plain key, under the client's key prefix. Emits the newest value on subscription. The default
   * stands only for a key that the store does not have. It never errors, and waits while it cannot read the key.
   */
  value$<T = string>(key: string, options: { readonly codec?: Codec<T>; readonly default: T }): Observable<T>;
  /**
   * Calls a handler when the values of a config class change, one call at a time. This instance reports the release as
   * in progress until the handler finishes. If the handler throws or times out, it reports the release as failed, until
   * a later call succeeds. A registered handler keeps the process running.
   *
   * @returns a function that removes the handler, and resolves when a running call has finished. Within that call,
   * it resolves at once.
   * @throws InvalidArgumentError, ClosedError.
   *
   * @example
   * ```ts
   * import { createServer } from 'node:http';
   * import { configClass, createClient } from '@conclave/client';
   * import { z } from 'zod';
   *
   * const Http = configClass({
   *   name: 'Http',
   *   namespace: 'http',
   *   schema: z.object({ maxConnections: z.coerce.number().int().positive().default(1000) }),
   * });
   * const client = createClient();
   * const server = createServer((_request, response) => response.end('ok')).listen(3000);
   *
   * client.config.onChange(
   *   await client.config.ref(Http),
   *   ({ current }) => {
   *     server.maxConnections = current.maxConnections;
   *   },
   *   { initial: true },
   * );
   * ```
   */
  onChange<C extends object>(
    ref: ConfigRef<C>,
    handler: ConfigChangeHandler<C>,
    options?: OnChangeOptions<C>,
  ): () => Promise<void>;
  /**
   * Builds an object, such as a connection pool, from a config class. When its keys change, a new one is built and
   * verified, and the old one is disposed of after its users have finished. If that fails, the old object stays in use,
   * this instance reports the release as failed, and the build is retried. The process keeps running until the resource
   * is closed.
   *
   * @throws InvalidArgumentError, ClosedError, or the error of the first build (rejects).
   *
   * @example
   * ```ts
   * import { configClass, createClient } from '@conclave/client';
   * import { Redis } from 'ioredis';
   * import { z } from 'zod';
   *
   * const Cache = configClass({ name: 'Cache', namespace: 'cache', schema: z.object({ url: z.string() }) });
   * const client = createClient();
   *
   * const cache = await client.config.resource(await client.config.ref(Cache), {
   *   name: 'redis',
   *   create: ({ url }) => new Redis(url),
   *   verify: (redis) => redis.ping(), // if a new URL fails here, the old connection stays in use
   *   dispose: (redis) => redis.disconnect(),
   * });
   * await cache.use((redis) => redis.incr('visits'));
   * ```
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
   * Counts one finished unit of work, such as a queue job. A release with which clearly more work fails is treated like
   * one that causes server errors. It sends nothing by itself, and does nothing once the client has begun to stop.
   *
   * @param name a fixed name, such as that of the queue. Viewers of the app see it, so include no user data.
   * @param result `rejected` is for a fault of the caller or its data. More of that is treated like more 4xx responses.
   * @throws InvalidArgumentError.
   *
   * @example
   * ```ts
   * import { type ConclaveClient } from '@conclave/client';
   * import { type Worker } from 'bullmq';
   *
   * export function countJobs(client: ConclaveClient, worker: Worker): void {
   *   worker.on('completed', () => client.config.recordWork(worker.name, 'succeeded'));
   *   worker.on('failed', () => client.config.recordWork(worker.name, 'failed'));
   * }
   * ```
   */
  recordWork(name: string, result: 'succeeded' | 'rejected' | 'failed'): void;
  /**
   * Adds a validator, which may be asynchronous. Later changes are applied only after it has accepted them. A
   * rejection keeps the last good documents and is reported to the center. The validator also runs for preflight
   * checks. Add it before you request namespaces, so that it validates the first documents too. A start's cached
   * fallback is rejected only by violations that it returns within `start.timeout`.
   *
   * @returns a function that removes the validator.
   * @throws InvalidArgumentError, ClosedError.
   */
  addValidator(validator: ConfigValidator, options?: ValidatorOptions): () => void;
}
