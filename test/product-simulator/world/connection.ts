import {
  type ClientOptions,
  type ConclaveClient,
  createClient,
  type StreamOptions,
  type Transport,
  TransportError,
  type TransportObserver,
  type TransportStream,
  type UnaryOptions,
} from '@conclave/client';
import { GrpcStatus, joined, type ProtocolError } from '@conclave/protocol';
import { type Engine } from '../../../apps/server/src/engine/engine.js';
import { type RequestCaller } from '../../../apps/server/src/engine/requests/method.js';
import { type Draw } from '../../simulator/world/fate.js';
import { type Process } from './time.js';

export const endpoint = 'http://member:2379';

export interface ConnectionOptions {
  /** True for a connection that needs no credentials, like that of a member's own center. */
  readonly isOwn?: boolean;
  /** The delay of each response; default 1 ms, so that concurrent requests interleave. */
  readonly latencyMs?: number;
  /** Called after the store has processed a call. */
  readonly losesResponse?: (path: string, request: Uint8Array) => boolean;
}

/** Connects the production client of one process to the engine's method table. */
export class Connection implements Transport {
  private readonly state = { isClosed: false };
  private readonly streams = new Set<TransportStream>();

  constructor(
    private readonly engine: Engine,
    private readonly process: Process,
    private readonly options: ConnectionOptions = {},
  ) {}

  client(random: Draw, options: Partial<ClientOptions> = {}): ConclaveClient {
    return createClient({
      endpoints: [endpoint],
      transport: () => this.link(),
      clock: this.process,
      random: () => random.next(),
      onWarning: () => undefined,
      auth: 'none',
      ...options,
    });
  }

  unary(
    path: string,
    request: Uint8Array,
    { metadata, timeoutMs, signal }: UnaryOptions,
  ): Promise<Uint8Array> {
    const method = this.engine.methods.get(path);
    if (method?.kind !== 'unary') throw new Error(`${path} is not a unary method`);
    return new Promise((resolve, reject) => {
      const abort = (): void => reject(new TransportError(GrpcStatus.Canceled, 'cancelled', true));
      const expire = (): void => reject(new TransportError(GrpcStatus.DeadlineExceeded, 'late', true));
      signal?.addEventListener('abort', abort, { once: true });
      this.send(() =>
        method.call(request, this.caller(metadata), (error, pieces) => {
          if (this.options.losesResponse?.(path, request) === true)
            return void this.process.setTimer(timeoutMs, expire);
          const response = error === undefined ? new Uint8Array(joined(pieces!)) : undefined;
          this.receive(() => {
            signal?.removeEventListener('abort', abort);
            if (response === undefined) reject(errorOf(error!));
            else resolve(response);
          });
        }),
      );
    });
  }

  stream(path: string, { metadata }: StreamOptions, observer: TransportObserver): TransportStream {
    const method = this.engine.methods.get(path);
    if (method?.kind !== 'stream') throw new Error(`${path} is not a streaming method`);
    const stream: TransportStream = {
      send: (message) => this.send(() => void (this.streams.has(stream) && requests.message(message))),
      cancel: () => void (this.streams.delete(stream) && requests.cancel()),
    };
    this.streams.add(stream);
    const requests = method.open(this.caller(metadata), {
      onDrain: undefined,
      send: (message) => {
        const copy = new Uint8Array(message);
        this.receive(() => void (this.streams.has(stream) && observer.message(copy)));
        return true;
      },
      end: (error) =>
        this.receive(() => void (this.streams.delete(stream) && observer.end(error && errorOf(error)))),
    });
    return stream;
  }

  close(): void {
    for (const stream of [...this.streams]) stream.cancel();
  }

  /** Ends the process without a shutdown. Its leases stay until they expire. */
  kill(): void {
    this.process.isKilled = true;
    this.state.isClosed = true;
    this.process.time.after(0, () => this.close());
  }

  /** A client can have several connections at once, and closing one must not end the streams of another. */
  private link(): Transport {
    const own = new Set<TransportStream>();
    return {
      unary: (...call) => this.unary(...call),
      stream: (...call) => {
        for (const ended of own) if (!this.streams.has(ended)) own.delete(ended);
        const stream = this.stream(...call);
        own.add(stream);
        return stream;
      },
      close: () => own.forEach((stream) => stream.cancel()),
    };
  }

  private caller(metadata: UnaryOptions['metadata']): RequestCaller {
    return {
      token: metadata['token'],
      isOwn: this.options.isOwn ?? false,
      address: '127.0.0.1',
      connection: this.state,
      requireLeader: metadata['hasleader'] === 'true',
      onCancel: undefined,
    };
  }

  private send(run: () => void): void {
    this.process.setTimer(0, run);
  }

  private receive(run: () => void): void {
    this.process.setTimer(this.options.latencyMs ?? 1, run);
  }
}

function errorOf({ code, message }: ProtocolError): TransportError {
  return new TransportError(code, message, true);
}
