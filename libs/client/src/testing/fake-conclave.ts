import { type Duration, durationMs } from '../base/duration.js';
import { type LeaseId } from '../base/entry.js';
import { ConclaveError } from '../base/errors.js';
import { type ClientWarning } from '../base/host.js';
import { type Clock } from '../base/runtime.js';
import { checkOptionNames, namesOf } from '../base/unknown-options.js';
import { type ConclaveClient } from '../client.js';
import { internalsOf } from '../config/config-internals.js';
import { type ConfigOptions } from '../config/model/config-options.js';
import { type MigrationOptions } from '../index.js';
import { FakeWorld } from './fake-client.js';
import { FakeReleases } from './fake-releases.js';
import { type PublishListener, warnOfStartupVariables } from './startup-variables.js';
import { type TestValues } from './test-documents.js';
import { type PartitionDirection } from '../memory/fake-store.js';

export interface FakeClientOptions extends MigrationOptions {
  readonly keyPrefix?: string;
  /** The configuration to read. By default the client has no cache and reports nothing. */
  readonly config?: ConfigOptions;
  /** The client's own view of the time; default: that of the fake. */
  readonly clock?: Clock;
  /** Receives the client's warnings, which the fake's `warnings` also lists. Default: none. */
  readonly onWarning?: (warning: ClientWarning) => void;
}

export interface PublishOptions {
  /** The environment of the release. Default: that of the fake's clients, or `dev` before the first one. */
  readonly env?: string;
}

/**
 * An in-memory store that behaves like a member, with a virtual clock. Nothing waits for real time: a one-hour lease
 * expires when the test advances the clock by an hour.
 *
 * It has no other members, sockets, disk, quotas or authentication. To test with those, use `startEmbedded`.
 */
export interface FakeConclave {
  readonly clock: Clock;
  /** The warnings of the clients, oldest first. */
  readonly warnings: readonly ClientWarning[];
  /** The exit codes with which clients would have exited their process (`onLost: 'exit'`). */
  readonly exits: readonly number[];
  /** Options that connect ConclaveModule.forRoot to this store. */
  readonly connection: {
    readonly endpoints: readonly string[];
    readonly clock: Clock;
    readonly clientFactory: (options: ModuleOptions) => ConclaveClient;
  };
  /** Creates a client that acts like a separate process. */
  client(options?: FakeClientOptions): ConclaveClient;
  /**
   * Releases a namespace of the clients' app, or `app/namespace`. The given values are merged over those of the last
   * release; null removes a path. Resolves when refs and handlers have the new values.
   *
   * @throws InvalidArgumentError (rejects) for values that cannot be in a document, or if the app or the environment is
   * ambiguous.
   */
  publish(namespace: string, values: TestValues, options?: PublishOptions): Promise<void>;
  /** Publishes several namespaces in one release. */
  publishAll(changes: Readonly<Record<string, TestValues>>, options?: PublishOptions): Promise<void>;
  /**
   * Advances the clock. Due timers fire in order, and the work that each one triggers finishes before the next one
   * fires.
   */
  advance(by: Duration): Promise<void>;
  /** Waits for all pending work that does not need the clock to advance. */
  settle(): Promise<void>;
  /**
   * Expires a lease now, which deletes its keys.
   *
   * @throws ConclaveError `lease-not-found` (rejects).
   */
  expireLease(id: LeaseId): Promise<void>;
  /**
   * Simulates a network partition until {@link heal}. Clients notice it only when a response is overdue. After 13 s,
   * as with the default keepalive, `connection$` emits `suspended`, and states and configuration become stale.
   *
   * - `requests`: their requests are lost.
   * - `answers`: their requests are applied, but the responses are lost.
   * - `both` (the default): they cannot connect either, so calls time out and are known not to be applied.
   */
  partition(direction?: PartitionDirection): void;
  /** Ends a partition. Streams from before it are lost, and the clients open new ones. */
  heal(): void;
  /** Simulates a leader change: a new term begins, every lease gets its full TTL again, and streams are reopened. */
  moveLeader(): void;
  /**
   * Deletes the history before this revision; default: before the newest. @throws ProtocolError when it is
   * compacted or in the future.
   */
  compact(revision?: bigint): void;
  /** Replaces the store with an empty one that has another cluster ID. */
  replaceStore(): void;
  /** Simulates a blocked event loop: time passes, but nothing runs. Overdue timers fire at the next {@link advance}. */
  stallEventLoop(by: Duration): void;
}

/** The options of ConclaveModule that are used. */
type ModuleOptions = Pick<FakeClientOptions, 'keyPrefix' | 'onWarning'> &
  MigrationOptions &
  Partial<ConfigOptions>;

/**
 * Creates an in-memory store with a virtual clock, for testing releases, locks, leases, elections and network failures.
 *
 * @example
 * ```ts
 * import assert from 'node:assert/strict';
 * import { fakeConclave } from '@conclave/client/testing';
 *
 * const conclave = fakeConclave();
 * const lock = await conclave.client().locks.mutex('invoices', { ttl: '10s' }).acquire();
 *
 * conclave.partition();
 * await conclave.advance('10s'); // takes no real time
 * assert.equal(lock.isHeld(), false);
 * ```
 */
export function fakeConclave(): FakeConclave {
  return new InMemoryConclave();
}

const publishNames = namesOf<PublishOptions>()({ env: true });

class InMemoryConclave implements FakeConclave {
  readonly connection: FakeConclave['connection'];
  private readonly world = new FakeWorld();
  private readonly releases = new FakeReleases(this);

  constructor() {
    this.world.failsAfterClose = true;
    this.connection = {
      endpoints: [],
      clock: this.clock,
      clientFactory: ({ keyPrefix, scope, migrateFrom, onWarning, ...options }) => {
        const { app } = options;
        return this.connect({
          ...(onWarning === undefined ? {} : { onWarning }),
          ...(keyPrefix === undefined ? {} : { keyPrefix }),
          ...(scope === undefined ? {} : { scope }),
          ...(migrateFrom === undefined ? {} : { migrateFrom }),
          ...(app === undefined ? {} : { config: { ...options, app } }),
        });
      },
    };
  }

  get clock(): Clock {
    return this.world.clock;
  }

  get warnings(): readonly ClientWarning[] {
    return this.world.warnings;
  }

  get exits(): readonly number[] {
    return this.world.exits;
  }

  client(options: FakeClientOptions = {}): ConclaveClient {
    const { config, onWarning } = options;
    const client = this.connect(options, (name, before, after) => {
      const { identity } = client.config;
      // What a test publishes before the first read is what the application starts with.
      if (identity === undefined || internalsOf(client.config)?.peek(name) === undefined) return;
      warnOfStartupVariables({ liveVariables: config?.liveVariables, onWarning }, identity)(
        name,
        before,
        after,
      );
    });
    return client;
  }

  private connect(options: FakeClientOptions, listener?: PublishListener): ConclaveClient {
    const { keyPrefix = '', clock = this.clock, config } = options;
    if (config !== undefined)
      this.releases.addReader({ app: config.app, env: config.env ?? 'dev', listener });
    const reading: ConfigOptions | undefined = config && { cache: false, report: false, ...config };
    return this.world.client(keyPrefix, clock, reading, options);
  }

  publish(namespace: string, values: TestValues, options?: PublishOptions): Promise<void> {
    return this.publishAll({ [namespace]: values }, options);
  }

  async publishAll(
    changes: Readonly<Record<string, TestValues>>,
    options: PublishOptions = {},
  ): Promise<void> {
    checkOptionNames('publish()', options, publishNames);
    await this.releases.publish(changes, options);
  }

  advance(by: Duration): Promise<void> {
    return this.world.clock.advance(durationMs(by, 'by'));
  }

  settle(): Promise<void> {
    return this.world.clock.settle();
  }

  async expireLease(id: LeaseId): Promise<void> {
    if (!this.world.store.liveLeases.includes(id)) {
      throw new ConclaveError('lease-not-found', `there is no lease ${id.toString(16)}`, false);
    }
    this.world.store.expireLease(id);
    await this.settle();
  }

  partition(direction: PartitionDirection = 'both'): void {
    this.world.connection.partition(direction);
  }

  heal(): void {
    this.world.connection.heal();
  }

  moveLeader(): void {
    this.world.store.moveLeader();
  }

  compact(revision: bigint = this.world.store.revision): void {
    this.world.store.compactTo(revision);
  }

  replaceStore(): void {
    this.world.store.replaceStore();
  }

  stallEventLoop(by: Duration): void {
    this.world.clock.stall(durationMs(by, 'by'));
  }
}
