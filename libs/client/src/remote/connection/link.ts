import { etcdserverpb, GrpcStatus } from '@conclave/protocol';
import { ChurnSet } from '../../base/churn-map.js';
import { inMicrotask, type Clock, type Timer } from '../../base/runtime.js';
import { type Forget, type StopSignal, whenAborted } from '../../base/stop.js';
import {
  type Metadata,
  type PausableStream,
  type StreamOptions,
  type Transport,
  TransportError,
  type TransportFactory,
  type TransportObserver,
  type TransportOptions,
  type TransportStream,
  type UnaryOptions,
} from '../../base/transport.js';

const statusPath = '/etcdserverpb.Maintenance/Status';
/** Calls are overdue when none of them succeeded during a whole period of this length. */
const overdueMs = 500;
/** The next period after an overdue one. A whole fleet would otherwise keep probing a member that is only busy. */
const stillOverdueMs = 2_000;

/**
 * The connection to the member that the client currently uses. After `retire` a link takes no new calls. Its
 * unary calls may finish; its streams end with Unavailable at once, so that they move to the next link.
 *
 * Invariant: the transport is closed exactly when the link is `gone`, or retired with no unary call left.
 */
export class Link {
  private readonly transport: Transport;
  private readonly forgetClosed: Forget;
  private readonly streams = new Set<GuardedObserver>();
  /** Rejects each running call that can be repeated elsewhere. */
  private readonly repeatable = new ChurnSet<(error: TransportError) => void>();
  private unaryRunning = 0;
  private retired = false;
  private gone = false;
  private overdueTimer: Timer | undefined;
  private responses = 0;
  private headerAt = 0;
  private messages = 0;
  private termHeader: etcdserverpb.ResponseHeader | undefined;

  constructor(
    readonly endpoint: string,
    factory: TransportFactory,
    private readonly options: TransportOptions,
    private readonly clock: Clock,
    /** Closes the link, even if calls are running. */
    clientClosed: StopSignal,
  ) {
    this.transport = factory(endpoint, options);
    this.forgetClosed = whenAborted(clientClosed, () => this.close());
  }

  /** Identifies the member and the newest term that it has reported. */
  get header(): etcdserverpb.ResponseHeader | undefined {
    return this.termHeader;
  }

  /** The number of responses and stream messages so far. */
  get received(): number {
    return this.messages;
  }

  noteHeader(header: etcdserverpb.ResponseHeader | undefined): void {
    this.messages += 1;
    if (header === undefined || header.raft_term < (this.termHeader?.raft_term ?? 1n)) return;
    this.termHeader = header;
    this.headerAt = this.clock.monotonic();
  }

  get headerAgeMs(): number {
    return this.clock.monotonic() - this.headerAt;
  }

  get hasPendingCalls(): boolean {
    return this.unaryRunning > 0;
  }

  unary(path: string, request: Uint8Array, options: UnaryOptions, isRepeatable = false): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      if (this.retired) throw replaced();
      const response = this.transport.unary(path, request, options);
      let isRunning = true;
      const end = (): void => {
        if (!isRunning) return;
        isRunning = false;
        if (isRepeatable) this.repeatable.delete(fail);
        this.unaryRunning -= 1;
        if (this.retired && this.unaryRunning === 0) this.close();
      };
      const fail = (error: unknown): void => {
        // The transport may report a cancellation although the caller has cancelled nothing.
        reject(this.gone && options.signal?.aborted !== true ? closed(error) : error);
        end();
      };
      this.unaryRunning += 1;
      if (this.overdueTimer === undefined) this.armOverdueTimer();
      if (isRepeatable) this.repeatable.add(fail);
      response.then((bytes) => {
        this.responses += 1;
        resolve(bytes);
        end();
      }, fail);
    });
  }

  /** On a retired link the stream ends at once, but not inside this call. */
  stream(path: string, options: StreamOptions, observer: TransportObserver): TransportStream {
    const guarded = new GuardedObserver(observer, this.streams);
    if (this.retired) {
      guarded.endLater(replaced());
      return { send: () => undefined, cancel: () => guarded.leave() };
    }
    const stream = this.transport.stream(path, options, guarded);
    return {
      send: (message) => {
        if (!guarded.isOver) stream.send(message);
      },
      cancel: () => {
        guarded.leave();
        stream.cancel();
      },
    };
  }

  /** Undefined when the transport has no streams that can be paused. */
  serverStream(
    path: string,
    request: Uint8Array,
    options: StreamOptions,
    observer: TransportObserver,
  ): PausableStream | undefined {
    if (this.transport.serverStream === undefined) return undefined;
    const guarded = new GuardedObserver(observer, this.streams);
    if (this.retired) {
      guarded.endLater(replaced());
      return { pause: () => undefined, resume: () => undefined, cancel: () => guarded.leave() };
    }
    const stream = this.transport.serverStream(path, request, options, guarded);
    return {
      pause: () => stream.pause(),
      resume: () => stream.resume(),
      cancel: () => {
        guarded.leave();
        stream.cancel();
      },
    };
  }

  /** Asks the member for its status. Every live member answers, with or without a leader. */
  async probe(timeoutMs: number, metadata: Metadata): Promise<etcdserverpb.StatusResponse> {
    const request = etcdserverpb.StatusRequest.encode(etcdserverpb.StatusRequest.create()).finish();
    const bytes = await this.transport.unary(statusPath, request, { metadata, timeoutMs });
    const status = etcdserverpb.StatusResponse.decode(bytes);
    this.noteHeader(status.header);
    return status;
  }

  /** Takes no new calls, and closes when the running ones are done. */
  retire(): void {
    this.retired = true;
    this.endStreams('the connection was replaced');
    if (this.unaryRunning === 0) this.close();
  }

  /** Fails the running calls that can be repeated elsewhere. Other writes keep waiting for their response. */
  abandonRepeatable(): void {
    for (const reject of this.repeatable.keys())
      reject(new TransportError(GrpcStatus.Unavailable, 'the member is not responding', true));
  }

  close(): void {
    if (this.gone) return;
    this.gone = true;
    this.forgetClosed();
    this.overdueTimer?.cancel();
    this.retired = true;
    this.endStreams('the connection was closed');
    this.transport.close();
  }

  /** All calls share one timer, so that a busy link does not pay for one per call. */
  private armOverdueTimer(delayMs: number = overdueMs): void {
    const { responses } = this;
    this.overdueTimer = this.clock.setTimer(delayMs, () => {
      this.overdueTimer = undefined;
      if (this.unaryRunning === 0) return;
      const isOverdue = this.responses === responses;
      this.armOverdueTimer(isOverdue ? stillOverdueMs : overdueMs);
      if (isOverdue) this.options.onOverdue?.();
    });
  }

  private endStreams(message: string): void {
    for (const observer of [...this.streams])
      observer.end(new TransportError(GrpcStatus.Unavailable, message, true));
  }
}

function closed(cause: unknown): TransportError {
  return new TransportError(GrpcStatus.Unavailable, 'the connection was closed', true, { cause });
}

function replaced(): TransportError {
  return new TransportError(GrpcStatus.Unavailable, 'the connection was replaced', false);
}

/**
 * Passes on the messages of a stream until it ends or its owner has left. Both the link and the transport may
 * end it.
 */
class GuardedObserver implements TransportObserver {
  isOver = false;

  constructor(
    private readonly observer: TransportObserver,
    private readonly open: Set<GuardedObserver>,
  ) {
    open.add(this);
  }

  message(bytes: Uint8Array): void {
    if (!this.isOver) this.observer.message(bytes);
  }

  end(error: TransportError | undefined): void {
    if (this.isOver) return;
    this.leave();
    this.observer.end(error);
  }

  /** Ends the stream after the current call, because streams never end inside the call that opens them. */
  endLater(error: TransportError): void {
    inMicrotask(() => this.end(error));
  }

  leave(): void {
    this.isOver = true;
    this.open.delete(this);
  }
}
