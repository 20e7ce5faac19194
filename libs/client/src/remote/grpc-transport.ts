import {
  type ClientStream,
  GrpcChannel,
  GrpcError,
  nodeRuntime,
  type Runtime as GrpcRuntime,
  type UnaryResult,
} from '@conclave/grpc';
import { GrpcStatus } from '@conclave/protocol';
import { inNextTurn } from '../base/runtime.js';
import { withoutContext } from '../base/async-context.js';
import {
  type PausableStream,
  type StreamOptions,
  type Transport,
  TransportError,
  type TransportFactory,
  type TransportObserver,
  type TransportOptions,
  type TransportStream,
  type UnaryOptions,
} from '../base/transport.js';
import { standardAuthStatus } from './auth/maintenance-errors.js';
import { product } from './client-name.js';
import { isEncrypted, parseEndpoint } from './connection/endpoint.js';

const probeTimeoutMs = 500;
/** Longer than a round of attempts, and no longer than the default keepalive needs to detect a dead connection. */
const connectTimeoutMs = 13_000;

/** Creates transports over the given sockets and timers: those of the simulator or of this process. */
export function grpcTransportOver(runtime: GrpcRuntime): TransportFactory {
  return (endpoint, options) => new GrpcTransport(endpoint, options, runtime);
}

/** All requests share a connection, so its events keep the context of none. Writes do not wait for fake timers. */
export const clientRuntime: GrpcRuntime = {
  ...nodeRuntime,
  connect: (target) => {
    return withoutContext(() => nodeRuntime.connect(target));
  },
  after: (delayMs, callback) => withoutContext(() => nodeRuntime.after(delayMs, callback)),
  defer: (callback) => void withoutContext(() => inNextTurn(callback)),
};

/** The default transport factory, which opens gRPC connections over TCP or TLS. */
export const grpcTransport: TransportFactory = grpcTransportOver(clientRuntime);

/** A transport over one channel of `libs/grpc`. */
class GrpcTransport implements Transport {
  private readonly channel: GrpcChannel;

  /** @throws InvalidArgumentError when the endpoint is not an address. */
  constructor(
    endpoint: string,
    options: TransportOptions,
    private readonly runtime: GrpcRuntime,
  ) {
    const { host, port } = parseEndpoint(endpoint);
    const { onOverdue, keepalive } = options;
    this.channel = new GrpcChannel(
      {
        target: {
          host,
          port,
          background: options.background ?? false,
          ...(isEncrypted(endpoint, options.tls !== undefined) ? { tls: options.tls ?? {} } : {}),
        },
        connectTimeoutMs,
        keepaliveIntervalMs: options.keepalive.timeMs,
        keepaliveTimeoutMs: options.keepalive.timeoutMs,
        keepaliveToleratesStalls: true,
        ...(keepalive.probeMs === undefined || onOverdue === undefined
          ? {}
          : { probe: { intervalMs: keepalive.probeMs, timeoutMs: probeTimeoutMs, onOverdue } }),
        userAgent: options.userAgent ?? product,
        // Proxies close connections after a number of requests or minutes. That is no failure of the member.
        replacesDrained: true,
        nextTls: options.nextTls,
        onAskedToMove: options.onAskedToMove,
        ...(options.onTooManyPings === undefined ? {} : { onTooManyPings: options.onTooManyPings }),
      },
      runtime,
    );
    this.channel.onState = (state, error) => {
      if (state !== 'disconnected') return;
      options.onLost(
        new TransportError(GrpcStatus.Unavailable, error?.message ?? 'the connection was lost', true, {
          cause: error,
        }),
      );
    };
  }

  unary(path: string, request: Uint8Array, options: UnaryOptions): Promise<Uint8Array> {
    return this.channel.unary(path, request, options).then(messageOf, throwTransportError);
  }

  stream(path: string, options: StreamOptions, observer: TransportObserver): TransportStream {
    const { stream, cancel } = this.open(path, options, observer);
    return {
      send: (message) => {
        stream.send(message);
      },
      cancel,
    };
  }

  serverStream(
    path: string,
    request: Uint8Array,
    options: StreamOptions,
    observer: TransportObserver,
  ): PausableStream {
    const { stream, cancel } = this.open(path, options, observer);
    stream.send(request);
    stream.halfClose();
    let isPaused = false;
    const pause = (): void => {
      isPaused = true;
      stream.pause();
    };
    // The event loop turns before the next message. Megabytes may have arrived while the stream was paused.
    const resume = (): void => {
      isPaused = false;
      this.runtime.defer(() => {
        if (!isPaused) stream.resume();
      });
    };
    return { pause, resume, cancel };
  }

  private open(
    path: string,
    options: StreamOptions,
    observer: TransportObserver,
  ): { readonly stream: ClientStream; readonly cancel: () => void } {
    const stream = this.channel.stream(path, { metadata: options.metadata });
    let isCancelled = false;
    stream.onMessage = (message) => observer.message(message);
    stream.onEnd = (error) => {
      if (!isCancelled) observer.end(error === undefined ? undefined : toTransportError(error));
    };
    const cancel = (): void => {
      isCancelled = true;
      stream.cancel();
    };
    return { stream, cancel };
  }

  close(): void {
    this.channel.onState = undefined;
    void this.channel.close();
  }
}

function messageOf({ message }: UnaryResult): Uint8Array {
  return message;
}

function throwTransportError(error: unknown): never {
  throw toTransportError(error);
}

function toTransportError(error: unknown): TransportError {
  if (error instanceof GrpcError) {
    const status = standardAuthStatus(error.message) ?? error;
    // The code for a call that was cut short. Unlike Unavailable it says nothing about the member.
    const code = error.isAlone ? GrpcStatus.Aborted : status.code;
    return new TransportError(code, status.message, !error.notSent, { cause: error });
  }
  // The channel refuses a malformed path or metadata, such as a token with a line break. A retry would be
  // refused as well.
  const message = error instanceof Error ? error.message : String(error);
  return new TransportError(GrpcStatus.InvalidArgument, message, true, { cause: error });
}
