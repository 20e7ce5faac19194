import { type Lender } from '../http2/lender.js';
import { type Pieces } from '../pieces.js';
import { type GrpcStatus } from '../status.js';
import { type Endpoint, type TlsPeer } from '../transport/pipe.js';
import { type IncomingMetadata, type MetadataEntries } from './metadata.js';

/** What a method can do with any kind of call. */
export interface ServerCall {
  /** The metadata of the request. Values are decoded when they are read. */
  readonly metadata: IncomingMetadata;
  /** The method's path, `/package.Service/Method`. */
  readonly path: string;
  /** When the caller gives up, on the clock of {@link Runtime.now}. Infinity when there is no deadline. */
  readonly deadline: number;
  readonly remote: Endpoint;
  /** The same object for all calls of a connection. */
  readonly connection: { readonly isClosed: boolean };
  /** The caller's TLS certificate and protocol. Undefined without TLS. */
  readonly tls: TlsPeer | undefined;
  /**
   * True when the call has ended by a response, a failure or cancellation. Messages sent afterwards are
   * dropped.
   */
  readonly isDone: boolean;
  /**
   * Ends the call with a status other than OK, and with these trailers. Does nothing when the call has ended.
   */
  fail(code: GrpcStatus, message: string, trailers?: MetadataEntries): void;
}

/** A call with one request and one response. */
export interface UnaryCall extends ServerCall {
  /**
   * Called at most once, when the caller has given up (cancellation, deadline, lost connection). The method
   * sets it.
   */
  onCancel: (() => void) | undefined;
  /**
   * Ends the call with one message and status OK. The bytes must not change afterwards. Does nothing when the
   * call has ended.
   */
  respond(message: Pieces): void;
}

/** A call in which the request, the response or both are streams of messages. */
export interface StreamCall extends ServerCall {
  /** Called when the call accepts messages again after `send` returned false. The method sets it. */
  onDrain: (() => void) | undefined;
  /**
   * Queues one message. Its bytes must not change afterwards; several calls may share them. Returns false
   * when the peer reads more slowly than the method sends. The method should then wait for `onDrain`. The
   * message is dropped when the call has ended.
   */
  send(message: Uint8Array): boolean;
  /** True when `sendFramed` may be used. It may not when the caller wants compressed messages. */
  readonly takesFrames: boolean;
  /**
   * Queues several messages at once. `chunk` holds `messages` of them back to back, uncompressed, each behind
   * its prefix of five octets. If there is a `lender`, the chunk may be returned to it. Otherwise this is
   * like `send`.
   */
  sendFramed(chunk: Uint8Array, messages: number, lender?: Lender): boolean;
  /** Sends the headers now instead of with the first message. Does nothing when they were sent. */
  sendHeaders(): void;
  /** Ends the call with status OK after everything that was sent. Does nothing when the call has ended. */
  end(): void;
  /**
   * `pause` stops the delivery of messages, and `resume` starts it again. While paused, the peer can send
   * only until its window is full.
   */
  pause(): void;
  resume(): void;
}

/**
 * Receives the events of an open stream. No method is called after `cancel`, or after the call was ended by
 * the server's method.
 */
export interface StreamHandler {
  /** One message of the request. Its bytes are valid only during the call. */
  message(request: Uint8Array): void;
  /** The caller sends no more messages. It still waits for the response. */
  halfClose(): void;
  /** The caller gave up or is gone. Release all resources of the call. */
  cancel(): void;
}

/**
 * A method with one request and one response. The bytes of `request` are valid only during the call, so copy
 * what must live longer.
 */
export interface UnaryServerMethod {
  readonly kind: 'unary';
  handle(request: Uint8Array, call: UnaryCall): void;
}

/** A method of any other kind. */
export interface StreamServerMethod {
  readonly kind: 'stream';
  open(call: StreamCall): StreamHandler;
}

/**
 * A method of a server. If it throws, the call ends with INTERNAL and the server's owner is told. Other calls
 * are not affected.
 */
export type ServerMethod = UnaryServerMethod | StreamServerMethod;
