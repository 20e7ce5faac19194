import { createMemoryPipePair, type Pipe } from '@conclave/grpc';
import { type LeaseId } from '../base/entry.js';
import { InvalidArgumentError } from '../base/errors.js';
import { testTransport, type TransportFactory } from '../base/transport.js';
import { type ClientOptions, type ConclaveClient, createClient } from '../client.js';
import { clientRuntime, grpcTransportOver } from '../remote/grpc-transport.js';
import {
  loadServerPackage,
  type RunningServer,
  type ServerOptions,
  type ServerPackage,
} from './server-package.js';

export interface EmbeddedOptions {
  /** The data directory, which a later member can reopen. Default: data is kept in memory. */
  readonly directory?: string;
  /** Also listens on 127.0.0.1, for other processes. 0 means any free port. Default: no port at all. */
  readonly port?: number;
  /** Flags of `conclave server`, with string values as on the command line: `{ maxTxnOps: '64' }`. */
  readonly options?: Readonly<Record<string, string>>;
}

/**
 * A real single-member cluster in this process: the production server with its log, store and gRPC, which clients reach
 * without a socket. Several can run in one process. It uses real time. To control time, drop responses or change the
 * leader, use `fakeConclave`.
 */
export interface EmbeddedMember extends AsyncDisposable {
  /** `http://127.0.0.1:<port>`, or undefined without a port. */
  readonly address: string | undefined;
  /** Options that connect {@link createClient} or ConclaveModule.forRoot to this member. */
  readonly connection: Pick<ClientOptions, 'endpoints'> & { readonly transport: TransportFactory };
  /** Creates a client, which is closed together with the member. */
  client(options?: Omit<ClientOptions, 'endpoints' | 'transport'>): ConclaveClient;
  /**
   * Expires a lease now, which deletes its keys.
   *
   * @throws ConclaveError `lease-not-found`.
   */
  expireLease(id: LeaseId): Promise<void>;
  /**
   * Deletes the history before this revision; default: before the newest. @throws CompactedError,
   * ConclaveError `future-revision`.
   */
  compact(revision?: bigint): Promise<void>;
  /** Closes the connections of clients in this process, and rejects new ones until {@link heal}. */
  cutConnections(): void;
  heal(): void;
  /**
   * Restarts the member as a new, empty cluster, as if the store had been wiped or restored elsewhere. It rejects for a
   * member with a `directory`, which you must empty yourself.
   */
  replaceStore(): Promise<void>;
  /** Closes the clients and stops the member. Idempotent. */
  stop(): Promise<void>;
}

/**
 * Starts a real member inside the test process, in a fraction of a second. Requires `@conclave/server`.
 *
 * @throws InvalidArgumentError when `@conclave/server` is not installed; the server's errors for an invalid option, or
 * an unusable port or directory.
 *
 * @example
 * ```ts
 * import assert from 'node:assert/strict';
 * import { startEmbedded } from '@conclave/client/testing';
 *
 * await using member = await startEmbedded();
 * const client = member.client();
 * const lease = await client.leases.grant({ ttl: '10s' });
 * await client.kv.put('workers/1', 'ready', { lease: lease.id });
 *
 * await member.expireLease(lease.id);
 * assert.equal(await client.kv.get('workers/1'), null);
 * ```
 */
export async function startEmbedded(options: EmbeddedOptions = {}): Promise<EmbeddedMember> {
  const server = await loadServerPackage();
  return new InProcessMember(server, options, await server.startEmbedded(serverOptions(options)));
}

function serverOptions({ directory, port, options }: EmbeddedOptions): ServerOptions {
  return {
    ...(directory === undefined ? {} : { dataDir: directory }),
    ...(port === undefined ? {} : { port }),
    ...(options === undefined ? {} : { options }),
  };
}

/** Only a name. Connections inside the process always go to the member that runs. */
const endpoint = 'embedded:2379';

/** Invariant: `pipes` holds every client connection that may be open. While `isCut` it is empty. */
class InProcessMember implements EmbeddedMember {
  readonly connection: EmbeddedMember['connection'];
  private readonly clients = new Set<ConclaveClient>();
  private readonly pipes = new Set<Pipe>();
  private isCut = false;
  private stopping: Promise<void> | undefined;

  constructor(
    private readonly server: ServerPackage,
    private readonly options: EmbeddedOptions,
    private running: RunningServer,
  ) {
    const transport = grpcTransportOver({ ...clientRuntime, connect: () => this.connect() });
    this.connection = {
      endpoints: [endpoint],
      transport: Object.assign(transport, { [testTransport]: true }),
    };
  }

  get address(): string | undefined {
    return this.running.endpoint;
  }

  client(options: Omit<ClientOptions, 'endpoints' | 'transport'> = {}): ConclaveClient {
    // The cache is off by default. A service with the same name may run on this machine, and the test must
    // not write into its cache file.
    const config =
      options.config === undefined ? {} : { config: { cache: false as const, ...options.config } };
    const client = createClient({ auth: 'none', ...options, ...config, ...this.connection });
    this.clients.add(client);
    return client;
  }

  async expireLease(id: LeaseId): Promise<void> {
    await this.administer((client) => client.leases.revoke(id));
  }

  async compact(revision?: bigint): Promise<void> {
    await this.administer(async ({ kv, store }) => {
      const upTo = revision ?? (await kv.range('a', { countOnly: true })).revision;
      await store.compact({ revision: upTo, physical: true });
    });
  }

  cutConnections(): void {
    this.isCut = true;
    for (const pipe of this.pipes) pipe.destroy(new Error('the test cut the connection'));
    this.pipes.clear();
  }

  heal(): void {
    this.isCut = false;
  }

  async replaceStore(): Promise<void> {
    if (this.options.directory !== undefined) {
      throw new InvalidArgumentError(
        `the store in ${this.options.directory} is not replaced, because its data would be lost: stop the member, empty the directory and start it again`,
      );
    }
    const { address } = this;
    const port = address === undefined ? {} : { port: Number(new URL(address).port) };
    await this.running.stop();
    this.running = await this.server.startEmbedded({ ...serverOptions(this.options), ...port });
  }

  stop(): Promise<void> {
    this.stopping ??= this.end();
    return this.stopping;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  private async end(): Promise<void> {
    // A client without a connection could not release its locks, and `close` would wait for that.
    this.heal();
    await Promise.all([...this.clients].map((client) => client.close({ drain: '5s' })));
    await this.running.stop();
  }

  /** Makes a change as an operator, over a connection that is never cut. */
  private async administer(work: (client: ConclaveClient) => Promise<void>): Promise<void> {
    const transport = grpcTransportOver({ ...clientRuntime, connect: () => this.running.connect() });
    const client = createClient({ endpoints: [endpoint], transport, auth: 'none' });
    try {
      await work(client);
    } finally {
      await client.close();
    }
  }

  private connect(): Pipe {
    if (this.isCut) return refused();
    const pipe = this.running.connect();
    this.pipes.add(pipe);
    return pipe;
  }
}

/** A connection that fails like one to a closed port. */
function refused(): Pipe {
  const [client] = createMemoryPipePair(clientRuntime);
  client.destroy(new Error('connection refused: the test cut the connections'));
  return client;
}
