import { type Duration, durationMs } from '../base/duration.js';
import { type LeaseId } from '../base/entry.js';
import { ConclaveError } from '../base/errors.js';
import { type ClientWarning } from '../base/host.js';
import { type Clock } from '../base/runtime.js';
import { type ConclaveClient } from '../client.js';
import { type ConfigOptions } from '../config/model/config-options.js';
import { type MigrationOptions } from '../index.js';
import { FakeWorld } from './fake-client.js';
import { type PartitionDirection } from '../memory/fake-store.js';

export interface FakeClientOptions extends MigrationOptions {
  readonly keyPrefix?: string;
  /** The configuration to read. By default the client has no cache and reports nothing. */
  readonly config?: ConfigOptions;
  /** The client's own view of the time; default: that of the fake. */
  readonly clock?: Clock;
}

/**
 * A store in memory that answers like a member, on a clock that only the test moves. Nothing waits for real
 * time: a lease of an hour ends when the test has advanced the clock by an hour.
 *
 * It has no other members, sockets, disk, quotas or authentication. To test with those, use `startEmbedded`.
 */
export interface FakeConclave {
  readonly clock: Clock;
  /** The warnings of the clients, oldest first. */
  readonly warnings: readonly ClientWarning[];
  /** The exit codes with which clients would have ended their process (`onLost: 'exit'`). */
  readonly exits: readonly number[];
  /** Options that connect ConclaveModule.forRoot to this store. */
  readonly connection: {
    readonly endpoints: readonly string[];
    readonly clock: Clock;
    readonly clientFactory: (options: ModuleOptions) => ConclaveClient;
  };
  /** Makes another client, as if in another process. */
  client(options?: FakeClientOptions): ConclaveClient;
  /**
   * Advances the clock. All due timers fire in order, and everything that one causes is done before the next
   * one fires.
   */
  advance(by: Duration): Promise<void>;
  /** Waits until everything is done that needs no time. */
  settle(): Promise<void>;
  /** Ends a lease as the server does after its TTL. @throws ConclaveError `lease-not-found` (rejects). */
  expireLease(id: LeaseId): Promise<void>;
  /**
   * Cuts the clients off until {@link heal}. They notice it only when an answer is overdue. `requests`: what
   * they send is lost. `answers`: their requests are applied, but the answers are lost. `both` (the default):
   * no connection can be made either, so calls time out and are known not to be applied.
   */
  partition(direction?: PartitionDirection): void;
  /** Ends a partition. Streams from before it are lost, and the clients open new ones. */
  heal(): void;
  /**
   * Makes another member the leader: a new term begins, every lease gets its full TTL again, and streams are
   * opened again.
   */
  moveLeader(): void;
  /**
   * Deletes the history before this revision; default: before the newest. @throws ProtocolError when it is
   * compacted or in the future.
   */
  compact(revision?: bigint): void;
  /** Replaces the store by an empty one with another cluster id. */
  replaceStore(): void;
  /**
   * Lets time pass while nothing in this process runs. Timers that became due fire with the next
   * {@link advance}.
   */
  stallEventLoop(by: Duration): void;
}

/** The options of ConclaveModule that are used. */
type ModuleOptions = { readonly keyPrefix?: string } & MigrationOptions & Partial<ConfigOptions>;

/**
 * ```ts
 * const conclave = fakeConclave();
 * const handle = await conclave.client().locks.mutex('invoices').acquire();
 * conclave.partition();
 * await conclave.advance('15s');
 * handle.isHeld(); // false
 * ```
 */
export function fakeConclave(): FakeConclave {
  return new InMemoryConclave();
}

class InMemoryConclave implements FakeConclave {
  readonly connection: FakeConclave['connection'];
  private readonly world = new FakeWorld();

  constructor() {
    this.connection = {
      endpoints: [],
      clock: this.clock,
      clientFactory: ({ keyPrefix, scope, migrateFrom, ...options }) => {
        const { app } = options;
        return this.client({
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
    const { keyPrefix = '', clock = this.clock, config } = options;
    const reading: ConfigOptions | undefined = config && { cache: false, report: false, ...config };
    return this.world.client(keyPrefix, clock, reading, options);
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
    this.world.store.partition(direction);
  }

  heal(): void {
    this.world.store.heal();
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
