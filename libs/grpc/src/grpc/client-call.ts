import { type Buffer } from 'node:buffer';
import { type HeaderBlock } from '../http2/header-block.js';
import { type Stream } from '../http2/stream.js';
import { GrpcStatus } from '../status.js';
import { type ClientConnection } from './client-connection.js';
import { DecompressionError, gunzip, gzip, parseEncoding } from './compression.js';
import { type DeadlineQueue, type Expiring } from './deadline-queue.js';
import { GrpcError } from './error.js';
import { MessageReader, MessageReadError, prefixBytes, writePrefix } from './message-reader.js';
import { IncomingMetadata } from './metadata.js';
import { outcomeOfTrailers, problemOfHeaders } from './response-status.js';
import { SignalCalls } from './signal-calls.js';

/** Every watch ends with a cancellation, and capturing a stack trace for it would cost more than the rest. */
const canceled = new GrpcError(GrpcStatus.Canceled, 'context canceled');
const canceledUnsent = new GrpcError(GrpcStatus.Canceled, canceled.message, { notSent: true });

/** The prefix of the message being sent. The core copies it at once, so all calls share this buffer. */
const prefix = new Uint8Array(prefixBytes);

/** What a call needs from its channel. */
export interface ClientCallOwner {
  readonly deadlines: DeadlineQueue;
  readonly maxReceiveBytes: number;
  readonly maxSendBytes: number;
  readonly gzipMinBytes: number;
  /** The call ended before it had a stream. */
  forget(call: ClientCall): void;
  /** Why a call still waits although there is a connection. Empty when there is no such reason. */
  readonly obstacle: string;
}

/** What is needed to start a call. */
export interface CallPlan {
  readonly path: string;
  /** The metadata as header fields, with names and values in turn. */
  readonly fields: readonly string[];
  /** The deadline on the clock of the runtime; Infinity when there is none. */
  readonly deadline: number;
  readonly timeoutMs: number | undefined;
  readonly isGzip: boolean;
  readonly signal: AbortSignal | undefined;
}

/**
 * The common part of a client's unary and streaming calls. A call waits without a stream until its channel
 * starts it.
 *
 * Invariant: `isEnded` becomes true exactly once, in `end`; `end` reports the outcome to the subclass, which
 * is told nothing afterwards.
 */
export abstract class ClientCall implements Expiring {
  isEnded = false;
  protected stream: Stream | undefined;
  protected connection: ClientConnection | undefined;
  protected reader: MessageReader | undefined;
  private receivedMetadata: IncomingMetadata | undefined;
  private isResponseGzip = false;
  private isPaused = false;
  private isPumping = false;
  private owedOctets = 0;
  /** The outcome, while it waits until all messages before it are delivered. */
  private waitingOutcome:
    | { readonly error: GrpcError | undefined; readonly trailers: IncomingMetadata }
    | undefined;

  constructor(
    protected readonly host: ClientCallOwner,
    readonly plan: CallPlan,
  ) {
    if (plan.deadline !== Infinity) host.deadlines.add(this);
    if (plan.signal !== undefined) SignalCalls.of(plan.signal).add(this);
  }

  /** The stream is open, so waiting messages can be sent. */
  protected abstract started(): void;
  protected abstract notifyHeaders(metadata: IncomingMetadata): void;
  /** Delivers one message of the response. Its bytes are valid only during the call. */
  protected abstract notifyMessage(message: Uint8Array): void;
  /** Reports the end of the call. `trailers` is undefined when the peer sent none. */
  protected abstract notifyEnd(error: GrpcError | undefined, trailers: IncomingMetadata | undefined): void;
  abstract writable(): void;

  get deadline(): number {
    return this.plan.deadline;
  }

  get isSettled(): boolean {
    return this.isEnded;
  }

  /** The headers of the response, after they have arrived. */
  get responseMetadata(): IncomingMetadata | undefined {
    return this.receivedMetadata;
  }

  /** Starts the call on a stream. The channel calls this. */
  start(connection: ClientConnection, stream: Stream): void {
    this.connection = connection;
    this.stream = stream;
    this.started();
  }

  expire(): void {
    const notSent = this.stream === undefined;
    const why = notSent ? this.host.obstacle : '';
    const text = `context deadline exceeded${why === '' ? '' : `: ${why}`}`;
    this.abort(new GrpcError(GrpcStatus.DeadlineExceeded, text, { notSent }));
  }

  /** Cancels the call. Does nothing when it has ended. */
  cancel(): void {
    this.abort(this.stream === undefined ? canceledUnsent : canceled);
  }

  /**
   * Detaches the call from a stream that the server has not processed, so that it can start again. Returns
   * false when the call cannot be repeated.
   */
  letGo(): boolean {
    return false;
  }

  /** Ends the call from this side, and tells the peer. */
  protected abort(error: GrpcError): void {
    if (this.isEnded) return;
    const { stream, connection } = this;
    this.end(error);
    if (stream !== undefined) connection?.cancelStream(stream);
  }

  /** Ends the call for any reason. */
  end(error: GrpcError | undefined, trailers?: IncomingMetadata): void {
    if (this.isEnded) return;
    this.isEnded = true;
    if (this.plan.deadline !== Infinity) this.host.deadlines.noteSettled();
    if (this.plan.signal !== undefined) SignalCalls.of(this.plan.signal).remove(this);
    if (this.stream === undefined) this.host.forget(this);
    this.returnWindow();
    this.notifyEnd(error, trailers ?? error?.metadata);
  }

  headers(block: HeaderBlock, endStream: boolean): void {
    if (this.isEnded) return;
    const problem = problemOfHeaders(block);
    if (problem !== undefined) {
      this.abort(problem);
      return;
    }
    if (endStream) {
      this.end(outcomeOfTrailers(block), new IncomingMetadata(block));
      return;
    }
    const encoding = parseEncoding(block.get('grpc-encoding'));
    if (encoding === undefined) {
      const name = block.get('grpc-encoding') ?? '';
      this.abort(
        new GrpcError(GrpcStatus.Internal, `grpc: Decompressor is not installed for grpc-encoding "${name}"`),
      );
      return;
    }
    this.isResponseGzip = encoding === 'gzip';
    this.receivedMetadata = new IncomingMetadata(block);
    this.notifyHeaders(this.receivedMetadata);
  }

  data(buffer: Buffer, start: number, end: number, endStream: boolean): void {
    if (this.isEnded) return;
    this.owedOctets += end - start;
    this.reader ??= new MessageReader(this.host.maxReceiveBytes);
    this.reader.push(buffer.subarray(start, end));
    this.pump();
    this.reader.settle();
    if (endStream) this.end(new GrpcError(GrpcStatus.Internal, 'the response ended without trailers'));
  }

  trailers(block: HeaderBlock): void {
    if (this.isEnded) return;
    this.waitingOutcome = { error: outcomeOfTrailers(block), trailers: new IncomingMetadata(block) };
    this.pump();
  }

  pause(): void {
    this.isPaused = true;
  }

  resume(): void {
    if (!this.isPaused) return;
    this.isPaused = false;
    this.pump();
  }

  /**
   * Sends one message on the open stream. `endStream` ends this side of the stream. Returns false when the
   * caller should wait for `writable`.
   */
  protected sendMessage(message: Uint8Array, endStream: boolean): boolean {
    if (this.isEnded || this.stream === undefined || this.connection === undefined) return true;
    const { maxSendBytes, gzipMinBytes } = this.host;
    if (message.length > maxSendBytes) {
      const text = `grpc: trying to send message larger than max (${message.length} vs. ${maxSendBytes})`;
      this.abort(new GrpcError(GrpcStatus.ResourceExhausted, text));
      return true;
    }
    const isCompressed = this.plan.isGzip && message.length >= gzipMinBytes;
    const sent = isCompressed ? gzip(message) : message;
    writePrefix(prefix, 0, isCompressed, sent.length);
    return this.connection.connection.sendData(this.stream, sent, endStream, prefix);
  }

  protected sendEnd(): void {
    if (this.isEnded || this.stream === undefined) return;
    this.connection?.connection.sendData(this.stream, noBytes, true);
  }

  /** Delivers messages while the receiver accepts them, and then the outcome. */
  private pump(): void {
    if (this.isPumping) return;
    this.isPumping = true;
    try {
      while (!this.isPaused && !this.isEnded) {
        const message = this.reader?.next();
        if (message === undefined) break;
        const unpacked = this.unpack(message);
        if (unpacked !== undefined) this.notifyMessage(unpacked);
      }
    } catch (error) {
      this.abort(errorOfMessage(error));
    } finally {
      this.isPumping = false;
    }
    if (this.isPaused || this.isEnded) return;
    this.returnWindow();
    this.deliverOutcome();
  }

  private deliverOutcome(): void {
    const outcome = this.waitingOutcome;
    if (outcome === undefined) return;
    const isCut = outcome.error === undefined && this.reader !== undefined && !this.reader.isBetweenMessages;
    this.end(isCut ? new GrpcError(GrpcStatus.Internal, 'unexpected EOF') : outcome.error, outcome.trailers);
  }

  private unpack(message: Uint8Array): Uint8Array | undefined {
    if (this.reader?.compressed !== true) return message;
    if (this.isResponseGzip) return gunzip(message, this.host.maxReceiveBytes);
    const text = 'grpc: compressed flag set with identity or empty encoding';
    this.abort(new GrpcError(GrpcStatus.Internal, text));
    return undefined;
  }

  private returnWindow(): void {
    const octets = this.owedOctets;
    if (octets === 0 || this.stream === undefined) return;
    this.owedOctets = 0;
    this.connection?.connection.consumed(this.stream, octets);
  }
}

const noBytes = new Uint8Array(0);

function errorOfMessage(error: unknown): GrpcError {
  if (error instanceof MessageReadError) {
    const code = error.fault === 'too-large' ? GrpcStatus.ResourceExhausted : GrpcStatus.Internal;
    return new GrpcError(code, error.message);
  }
  if (error instanceof DecompressionError) {
    return new GrpcError(
      error.isTooLarge ? GrpcStatus.ResourceExhausted : GrpcStatus.Internal,
      error.message,
    );
  }
  throw error;
}
