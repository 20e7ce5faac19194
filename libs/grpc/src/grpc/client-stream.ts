import { Buffer } from 'node:buffer';
import { type CallPlan, ClientCall, type ClientCallOwner } from './client-call.js';
import { type GrpcError } from './error.js';
import { type IncomingMetadata } from './metadata.js';

/** A streaming call of a client. Set the callbacks right after making the call; nothing arrives before. */
export interface ClientStream {
  /**
   * The headers of the response arrived. Not called when the call failed at once, because then there are only
   * trailers.
   */
  onHeaders: ((metadata: IncomingMetadata) => void) | undefined;
  /** Delivers one message of the response. Its bytes are never overwritten. */
  onMessage: ((message: Uint8Array) => void) | undefined;
  /**
   * The call has ended. `error` is undefined when the status was OK. Called exactly once, even after
   * `cancel`, and nothing follows.
   */
  onEnd: ((error: GrpcError | undefined, trailers: IncomingMetadata | undefined) => void) | undefined;
  /** The stream accepts messages again after `send` returned false. */
  onDrain: (() => void) | undefined;
  readonly isEnded: boolean;
  /**
   * Queues one message. The caller must not change its bytes afterwards. Returns false when the caller should
   * wait for `onDrain`. The message is dropped when the call has ended.
   * @throws Error after `halfClose`.
   */
  send(message: Uint8Array): boolean;
  /** Ends the request. No further message may be sent. */
  halfClose(): void;
  /**
   * Cancels the call. `onEnd` gets the error Canceled before this returns. Does nothing when the call has
   * ended.
   */
  cancel(): void;
  /**
   * `pause` stops `onMessage` and `onEnd`, and `resume` starts them again. While paused, the peer can send
   * only until its window is full.
   */
  pause(): void;
  resume(): void;
}

/** Messages can be sent before the stream is open. They wait in `waiting`. */
export class ClientStreamCall extends ClientCall implements ClientStream {
  onHeaders: ((metadata: IncomingMetadata) => void) | undefined = undefined;
  onMessage: ((message: Uint8Array) => void) | undefined = undefined;
  onEnd: ((error: GrpcError | undefined, trailers: IncomingMetadata | undefined) => void) | undefined =
    undefined;
  onDrain: (() => void) | undefined = undefined;
  private waiting: Uint8Array[] = [];
  private isHalfClosed = false;

  constructor(
    host: ClientCallOwner,
    plan: CallPlan,
    private readonly defect: (error: unknown) => void,
  ) {
    super(host, plan);
  }

  send(message: Uint8Array): boolean {
    if (this.isHalfClosed) throw new Error('send after halfClose');
    if (this.isEnded) return true;
    if (this.stream !== undefined) return this.sendMessage(message, false);
    this.waiting.push(message);
    return false;
  }

  halfClose(): void {
    if (this.isHalfClosed) return;
    this.isHalfClosed = true;
    this.sendEnd();
  }

  /** The frame is copied, because the next read overwrites it, and receivers decode messages into views. */
  override data(buffer: Buffer, start: number, end: number, endStream: boolean): void {
    super.data(Buffer.from(buffer.subarray(start, end)), 0, end - start, endStream);
  }

  override writable(): void {
    this.guard(this.onDrain);
  }

  protected override started(): void {
    const waiting = this.waiting;
    this.waiting = [];
    let hasRoom = true;
    for (const message of waiting) hasRoom = this.sendMessage(message, false);
    if (this.isHalfClosed) this.sendEnd();
    else if (hasRoom && waiting.length > 0) this.guard(this.onDrain);
  }

  protected override notifyHeaders(metadata: IncomingMetadata): void {
    this.guard(() => this.onHeaders?.(metadata));
  }

  protected override notifyMessage(message: Uint8Array): void {
    const { onMessage } = this;
    if (onMessage === undefined) return;
    try {
      onMessage(message);
    } catch (error) {
      this.failed(error);
    }
  }

  protected override notifyEnd(error: GrpcError | undefined, trailers: IncomingMetadata | undefined): void {
    this.waiting = [];
    this.guard(() => this.onEnd?.(error, trailers));
  }

  private guard(callback: (() => void) | undefined): void {
    if (callback === undefined) return;
    try {
      callback();
    } catch (error) {
      this.failed(error);
    }
  }

  /**
   * A callback threw, which is a bug of its owner. This call is cancelled; the connection and other calls go
   * on.
   */
  private failed(error: unknown): void {
    this.defect(error);
    this.cancel();
  }
}
