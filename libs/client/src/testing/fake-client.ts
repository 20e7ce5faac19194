import { type BackoffOptions } from '../base/backoff.js';
import { type Host, type ClientWarning } from '../base/host.js';
import { type Clock, type Runtime } from '../base/runtime.js';
import { type ClientOptions, StoreClient } from '../client.js';
import { type MigrationOptions } from '../index.js';
import { type ConfigOptions } from '../config/model/config-options.js';
import { FakeStore } from '../memory/fake-store.js';
import { type ClientNetwork } from '../remote/client-network.js';
import { closingStore } from './closing-store.js';
import { FakeConnection } from './fake-connection.js';
import { VirtualClock } from './virtual-clock.js';

/** A store in memory, its clock, and clients of it. */
export class FakeWorld {
  readonly clock = new VirtualClock();
  readonly store = new FakeStore(this.clock);
  readonly connection = new FakeConnection(this.store, this.clock);
  /** All warnings of the clients. */
  readonly warnings: ClientWarning[] = [];
  /** The exit codes with which clients have ended their process. */
  readonly exits: number[] = [];
  /** The members' time for the clients that are created from now on. Default: unknown. */
  time: ClientNetwork['time'];
  /** The addresses of the clients that are created from now on, as their caches record them. Default: none. */
  endpoints: Host['endpoints'];
  /** How the clients that are created from now on keep their process running. Default: they do not. */
  hold: Host['hold'];
  /** Whether the calls of the clients that are created from now on fail after `close()`, as with a member. */
  failsAfterClose = false;
  private clients = 0;

  /**
   * Makes another client of the same store, as if in another process (`host:1`, `host:2` and so on). With
   * `clock` it has its own view of the time; default: that of the world.
   */
  client(
    keyPrefix = '',
    clock: Clock = this.clock,
    config?: ConfigOptions,
    { onWarning, ...scoping }: MigrationOptions & Pick<ClientOptions, 'onWarning'> = {},
  ): StoreClient {
    const runtime: Runtime = { clock, random: () => 0.5 };
    this.clients += 1;
    const host: Host = {
      identity: `host:${this.clients}`,
      endpoints: this.endpoints,
      hold: this.hold,
      warn: (warning) => {
        this.warnings.push(warning);
        onWarning?.(warning);
      },
      exit: (code) => this.exits.push(code),
    };
    const backoff: BackoffOptions = { baseMs: 100, maxMs: 1_000, jitter: 'full' };
    const network = { ...this.connection.network(), time: this.time };
    const store = this.failsAfterClose ? closingStore(this.store, network.closed$) : this.store;
    return new StoreClient(store, runtime, backoff, keyPrefix, network, host, config, scoping);
  }
}
