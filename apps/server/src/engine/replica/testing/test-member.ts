import { Buffer } from 'node:buffer';
import { joined, type ProtocolError } from '@conclave/protocol';
import { type PendingRestore, RestoreState } from '../../apply/restore-state.js';
import { quickPasswords } from '../../auth/testing/quick-passwords.js';
import { MemoryBackend } from '../../backend/memory-backend.js';
import { type Flip, flipBit } from '../../damage/testing/flip-bit.js';
import { createEngine, type Engine } from '../../engine.js';
import { type EngineOptions, type FoundingMember } from '../../engine-options.js';
import { type EnginePlatform } from '../../engine-storage.js';
import { type JsonWebTokens } from '../../platform/json-web-tokens.js';
import { type ManualClock } from '../../platform/manual-clock.js';
import { SeededRandom } from '../../platform/seeded-random.js';
import { SimulatedDisk } from '../../platform/simulated-disk.js';
import { DiskModel } from '../../platform/simulated-disk-model.js';
import { type RequestCaller, type RequestStream } from '../../requests/method.js';
import { type TestNetwork, type TestTransport } from './test-network.js';

/** A generated message class, which encodes requests and decodes responses. */
interface Codec<T> {
  encode(message: T): { finish(): Uint8Array };
  decode(bytes: Uint8Array): T;
}

/** The outcome of one call. */
export interface Call<T> {
  answer: T | undefined;
  /** The name of the error, or its text when etcd has no name for it. */
  error: string | undefined;
  readonly isDone: boolean;
}

/** A stream of one caller. */
export interface TestStream<T> {
  readonly answers: readonly T[];
  /** Undefined while the stream is open, `''` when it ended without an error. */
  readonly ended: string | undefined;
  readonly requests: RequestStream;
}

const silent = { debug() {}, info() {}, warn() {}, error() {} };
const nothing = { add() {}, set() {}, observe() {} };

/** One member with the production engine. Its simulated disk and its store in memory survive restarts. */
export class TestMember {
  /** The messages that it has logged at the level info. */
  readonly infos: string[] = [];
  readonly warnings: string[] = [];
  engine: Engine | undefined;
  transport: TestTransport | undefined;
  /** The error with which the member stopped by itself. */
  failure: Error | undefined;
  /** How long each effect on the disk takes. */
  diskMs = 0.05;
  disk: SimulatedDisk | undefined;
  /** Signs and verifies tokens from the next start on. */
  jsonWebTokens: JsonWebTokens | undefined;
  private model = new DiskModel();
  private store: MemoryBackend | undefined;
  private starts = 0;
  private stalledEffects: (() => void)[] | undefined;

  constructor(
    readonly id: bigint,
    readonly peerUrl: string,
    private readonly clock: ManualClock,
    private readonly network: TestNetwork,
    private readonly overrides: Partial<EngineOptions> = {},
  ) {}

  /** @param once Options for this start only. */
  async start(foundingMembers: readonly FoundingMember[], once: Partial<EngineOptions> = {}): Promise<void> {
    this.starts++;
    this.failure = undefined;
    const disk = new SimulatedDisk({
      schedule: (_effect, callback) =>
        this.clock.after(this.diskMs, () => this.stalledEffects?.push(callback) ?? callback()),
      random: new SeededRandom(Number(this.id) * 100 + this.starts),
      model: this.model,
    });
    this.disk = disk;
    this.transport = this.network.attach(this.id, disk);
    const { transport } = this;
    const engine = await createEngine(
      { ...this.options(foundingMembers), ...once },
      this.platform(disk),
      transport,
    );
    this.engine = engine;
    void engine.failed.then((error) => (this.failure = error));
  }

  /** Simulates a hardware fault that no checksum notices: the newest version of the key disappears. */
  loseKey(key: string): void {
    this.store!.delete('head', key);
  }

  async flipBit(flip: Flip): Promise<void> {
    await this.flush();
    flipBit(this.store!, flip);
  }

  /** Holds back copies of the store from now on, until `release` is called. */
  holdCopies(): { readonly isCopied: boolean; readonly release: () => void } {
    const store = this.store!;
    const hold = { isCopied: false, release: () => {} };
    const released = new Promise<void>((resolve) => (hold.release = resolve));
    const copyTo = store.copyTo.bind(store);
    store.copyTo = async (path) => {
      const copied = await copyTo(path);
      hold.isCopied = true;
      await released;
      return copied;
    };
    return hold;
  }

  /** Marks the store as a restore does. It takes effect after `kill`, and nothing may be written before. */
  markRestored(restore: Omit<PendingRestore, 'index'>): Promise<void> {
    const store = this.store!;
    RestoreState.prepare(store, { ...restore, index: store.applied.index });
    store.setApplied(store.applied);
    return store.flush();
  }

  /** Makes what is applied durable. */
  flush(): Promise<void> {
    return this.store!.flush();
  }

  /** From now on the disk has room for only this many more bytes, until the process ends. */
  leaveRoom(bytes: number): void {
    this.disk!.capacityBytes = this.disk!.model.usedBytes + bytes;
  }

  /** The disk completes nothing until the returned function is called. */
  stallDisk(): () => void {
    const effects: (() => void)[] = [];
    this.stalledEffects = effects;
    return () => {
      this.stalledEffects = undefined;
      for (const complete of effects) complete();
    };
  }

  /** Takes a snapshot of the disk. The returned function puts it back, after `kill`. */
  snapshotDisk(): () => void {
    const [files, store] = [this.disk!.model.clone(), this.store!.clone()];
    return () => {
      this.model = files.clone();
      this.store = store.clone();
    };
  }

  /** Kills the process. Its written data stays. */
  kill(): void {
    this.disk?.crash();
    if (this.disk !== undefined) this.model = this.disk.model.clone();
    if (this.transport !== undefined) this.network.detach(this.transport);
    // A dead process sends and receives nothing. The engine is closed only to release its resources.
    void this.engine?.close().catch(() => undefined);
    this.engine = undefined;
  }

  call<Request, Response>(
    method: string,
    requests: Codec<Request>,
    request: Request,
    responses: Codec<Response>,
    token?: string,
    caller: Partial<RequestCaller> = {},
  ): Call<Response> {
    const path = method.startsWith('/') ? method : `/etcdserverpb.${method}`;
    const found = this.engine?.methods.get(path);
    if (found?.kind !== 'unary') throw new Error(`${method} is not a method with one answer`);
    const call = {
      answer: undefined as Response | undefined,
      error: undefined as string | undefined,
      isDone: false,
    };
    const context = { token, requireLeader: false, onCancel: undefined, ...caller };
    found.call(requests.encode(request).finish(), context, (error, response) => {
      call.isDone = true;
      if (error !== undefined) call.error = nameOf(error);
      else call.answer = responses.decode(joined(response!));
    });
    return call;
  }

  open<Response>(method: string, responses: Codec<Response>, token?: string): TestStream<Response> {
    const found = this.engine?.methods.get(`/etcdserverpb.${method}`);
    if (found?.kind !== 'stream') throw new Error(`${method} is not a stream`);
    const answers: Response[] = [];
    const state = { ended: undefined as string | undefined };
    const context = { token, requireLeader: false, onCancel: undefined };
    const requests = found.open(context, {
      send: (message) => answers.push(responses.decode(Buffer.from(message))) > 0,
      end: (error) => (state.ended = error === undefined ? '' : nameOf(error)),
      onDrain: undefined,
    });
    return {
      answers,
      requests,
      get ended() {
        return state.ended;
      },
    };
  }

  private options(foundingMembers: readonly FoundingMember[]): EngineOptions {
    return {
      directory: '/data',
      name: `m${this.id}`,
      clusterId: 0xc1n,
      memberId: this.id,
      foundingMembers,
      peerUrls: [this.peerUrl],
      clientUrls: [`http://client-${this.id}`],
      heartbeatMs: 100,
      electionMs: 1_000,
      limits: { maxRequestBytes: 1_572_864, maxTxnOps: 128, quotaBackendBytes: 0, minLeaseTtlSeconds: 2 },
      autoCompaction: { mode: 'periodic', retention: 0 },
      watchProgressIntervalMs: 600_000,
      // Tests isolate a member to make it need a snapshot.
      maxRetainedEntries: 0,
      walSegmentBytes: 1 << 16,
      walBatchBytes: 1 << 16,
      ...this.overrides,
    };
  }

  private platform(disk: SimulatedDisk): EnginePlatform {
    return {
      clock: this.clock,
      disk,
      random: new SeededRandom(Number(this.id) * 1_000 + this.starts),
      logger: {
        ...silent,
        info: (message) => void this.infos.push(message),
        warn: (message) => void this.warnings.push(message),
      },
      passwords: quickPasswords,
      jsonWebTokens: this.jsonWebTokens,
      meter: {
        counter: () => nothing,
        gauge: () => nothing,
        histogram: () => nothing,
        observed() {},
        observedCounter() {},
      },
      openBackend: async (directory) => {
        if (this.starts === 1) await disk.makeDirectory(directory);
        const options = { clock: this.clock, snapshots: { disk, directory, logger: silent } };
        // The store that survived the crash continues with the new process's disk.
        const survivor = this.store?.crash(() => 0, options);
        this.store =
          survivor === undefined ? new MemoryBackend(options) : await MemoryBackend.recover(survivor);
        return this.store;
      },
      lockDirectory: () => Promise.resolve({ release: () => Promise.resolve() }),
    };
  }
}

function nameOf(error: ProtocolError): string {
  return error.reason ?? error.message;
}
