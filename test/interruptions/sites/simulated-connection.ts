import {
  type Clock,
  type StreamOptions,
  type Timer,
  type Transport,
  type TransportError,
  type TransportObserver,
  type TransportOptions,
  type TransportStream,
  type UnaryOptions,
} from '@conclave/client';
import { GrpcStatus } from '@conclave/protocol';
import { type Sdk } from './site.js';

type Fail = (error: TransportError) => void;

/** A connection to one member that can fail as a TCP connection does. */
export class SimulatedConnection implements Transport {
  private state: 'open' | 'silent' | 'closed' = 'open';
  private readonly calls = new Set<Fail>();
  private readonly streams = new Set<Fail>();
  private keepalive: Timer | undefined;

  constructor(
    private readonly sdk: Sdk,
    private readonly clock: Clock,
    private readonly member: Transport,
    private readonly options: TransportOptions,
  ) {}

  get isClosed(): boolean {
    return this.state === 'closed';
  }

  unary(path: string, request: Uint8Array, options: UnaryOptions): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      if (this.isClosed) throw new this.sdk.TransportError(GrpcStatus.Unavailable, 'no connection', false);
      const end = (): void => {
        deadline.cancel();
        options.signal?.removeEventListener('abort', abort);
        this.calls.delete(fail);
      };
      const fail: Fail = (error) => {
        end();
        reject(error);
      };
      const abort = (): void => fail(this.error(GrpcStatus.Canceled, 'cancelled'));
      const expire = (): void => fail(this.error(GrpcStatus.DeadlineExceeded, 'deadline exceeded'));
      const deadline = this.clock.setTimer(options.timeoutMs, expire);
      options.signal?.addEventListener('abort', abort);
      this.calls.add(fail);
      if (this.state === 'silent') return;
      this.member.unary(path, request, options).then(
        (response) => {
          if (this.state !== 'open') return;
          end();
          resolve(response);
        },
        ({ code, message }: TransportError) => {
          if (this.state === 'open') fail(this.error(code, message));
        },
      );
    });
  }

  stream(path: string, options: StreamOptions, observer: TransportObserver): TransportStream {
    const cancel = (): void => {
      this.streams.delete(end);
      stream?.cancel();
    };
    const end = (error: TransportError | undefined): void => {
      cancel();
      observer.end(error);
    };
    const relayed: TransportObserver = {
      message: (bytes) => {
        if (this.state === 'open') observer.message(bytes);
      },
      end: (error) => {
        if (this.state === 'open') end(error && this.error(error.code, error.message));
      },
    };
    const stream = this.state === 'open' ? this.member.stream(path, options, relayed) : undefined;
    this.streams.add(end);
    return {
      send: (message) => {
        if (this.state === 'open') stream?.send(message);
      },
      cancel,
    };
  }

  /** Ends the streams and keeps the connection, as a proxy does after its idle timeout. */
  resetStreams(): void {
    if (this.state !== 'open') return;
    for (const end of [...this.streams]) end(this.error(GrpcStatus.Aborted, 'the stream was reset'));
  }

  fallSilent(): void {
    if (this.state !== 'open') return;
    this.state = 'silent';
    const { timeMs, timeoutMs } = this.options.keepalive;
    this.keepalive = this.clock.setTimer(timeMs + timeoutMs, () => this.reset());
  }

  reset(): void {
    if (this.isClosed) return;
    this.close();
    this.options.onLost(this.error(GrpcStatus.Unavailable, 'the connection was lost'));
  }

  close(): void {
    this.state = 'closed';
    this.keepalive?.cancel();
    for (const fail of [...this.calls, ...this.streams])
      fail(this.error(GrpcStatus.Unavailable, 'the connection was closed'));
  }

  /** The SDK recognizes only the errors of its own build. */
  private error(code: GrpcStatus, message: string): TransportError {
    return new this.sdk.TransportError(code, message, true);
  }
}
