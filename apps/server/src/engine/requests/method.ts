import { type Pieces, type ProtocolError } from '@conclave/protocol';
import { type Caller } from '../auth/caller.js';
import { type ChunkLender } from '../watch/watch-sink.js';

/** The connection of a client. */
export interface ClientConnection {
  readonly isClosed: boolean;
}

/** What is known about one request beside its message. */
export interface RequestCaller {
  /** The auth token: gRPC metadata `token`, or the HTTP header `Authorization`. */
  readonly token: string | undefined;
  /**
   * The common name in the verified certificate of a client that is connected directly. It is the name of the
   * user when there is no token.
   */
  readonly certificateName?: string | undefined;
  /** True when there is such a name, but it does not count, because the certificate may be that of a proxy. */
  readonly isCertificateIgnored?: boolean;
  /** True when the member itself makes the request, or its own config center. */
  readonly isOwn?: boolean;
  /** The user for whom the member's config center makes the request. It is only logged, and grants nothing. */
  readonly consoleUser?: string | undefined;
  /** The address of the client. */
  readonly address?: string | undefined;
  /** The client's program as it names itself: the header `User-Agent`. */
  readonly program?: string | undefined;
  /** The same object for all requests of a connection. */
  readonly connection?: ClientConnection | undefined;
  /** The caller, once it was let in. {@link AccessControl} sets it. */
  caller?: Caller | undefined;
  /**
   * Set when the request became a command or a question to the leader. Its rights are then checked where it
   * takes effect, and not again with the answer.
   */
  wasPassedOn?: boolean;
  /** True when the call must fail at once while no leader is known (metadata `hasleader: true`). */
  readonly requireLeader: boolean;
  /** True when `MemberAdd` may add a second voter as a learner (metadata `conclave-learner-first: true`). */
  readonly allowsLearnerFirst?: boolean;
  /** True when `MemberUpdate` must not cut off a voter that the quorum needs (metadata `conclave-keep-quorum: true`). */
  readonly keepsQuorum?: boolean;
  /**
   * Called at most once, when the caller has given up (cancellation, deadline, lost connection). The method
   * sets it.
   */
  onCancel: (() => void) | undefined;
}

/** Ends a unary call with an error or with the encoded response. Must be called exactly once. */
export type Reply = (error: ProtocolError | undefined, response: Pieces | undefined) => void;

/**
 * A method with one request and one response. Both are encoded, because the bytes of stored KeyValues are
 * pieces of responses, and are not decoded.
 */
export interface UnaryMethod {
  readonly kind: 'unary';
  /** True when the method does not use `request` after the call, so that the transport need not copy it. */
  readonly readsAtOnce?: boolean;
  call(request: Uint8Array, context: RequestCaller, reply: Reply): void;
}

/** @param lender Told when the chunk is not needed any more, if the transport knows that. */
export type SendFramed = (chunk: Uint8Array, messages: number, lender: ChunkLender) => boolean;

/** The responses of a streaming method. The transport implements this. */
export interface ResponseStream {
  /**
   * Queues one encoded message. Returns false when the peer reads more slowly than the method sends. The
   * method must then wait for `onDrain`.
   */
  send(message: Uint8Array): boolean;
  /**
   * Queues several messages at once, like `send`. Undefined when the transport cannot do that. `chunk` holds
   * `messages` of them back to back, each behind gRPC's prefix of five bytes. It is not overwritten before it
   * is returned.
   */
  readonly sendFramed?: SendFramed | undefined;
  /** Ends the stream. The status is OK when there is no error. Nothing may be sent afterwards. */
  end(error?: ProtocolError): void;
  /** Called when the stream accepts messages again after `send` returned false. The method sets it. */
  onDrain: (() => void) | undefined;
}

/** Receives the events of an open stream. No method is called after `cancel`. */
export interface RequestStream {
  /** One encoded message. Its bytes are valid only during the call. */
  message(request: Uint8Array): void;
  /** The caller sends no more messages. */
  halfClose(): void;
  /** The caller is gone. Release all resources of the stream. */
  cancel(): void;
  /**
   * The rights of the caller may have changed. A method that has this function checks itself what it still may
   * send. All others are ended when the rights for their last request are gone.
   */
  rightsChanged?(): void;
}

/** A server-streaming or bidirectional method. */
export interface StreamMethod {
  readonly kind: 'stream';
  /** True when the method refuses requests without the necessary rights in its own responses. */
  readonly refusesByItself?: boolean;
  open(context: RequestCaller, responses: ResponseStream): RequestStream;
}

export type Method = UnaryMethod | StreamMethod;

/** The served methods by gRPC path, for example `/etcdserverpb.KV/Range`. */
export type MethodTable = ReadonlyMap<string, Method>;

/** The token in a header or in gRPC metadata. Generic clients and proxies send it as `Bearer TOKEN`. */
export function tokenIn(value: string | undefined): string | undefined {
  return value?.replace(/^Bearer +/i, '');
}
