import { type etcdserverpb } from '@conclave/protocol';
import { type Observable } from 'rxjs';
import { type ConclaveError } from './errors.js';

export interface CallOptions {
  /** Aborting rejects with CancelledError. A write that was already sent may still be applied. */
  readonly signal?: AbortSignal;
  /**
   * Time limit of the whole call with its retries, in milliseconds. Default: the client's request timeout.
   */
  readonly timeoutMs?: number;
}

/** Marks a write whose caller sends it again after an unknown outcome. It need not wait for a silent member. */
export const repeatable: unique symbol = Symbol.for('conclave.repeatable');

/** Additional gRPC metadata of a unary call. */
export const extraMetadata: unique symbol = Symbol.for('conclave.extraMetadata');

export interface InternalCallOptions extends CallOptions {
  readonly [repeatable]?: boolean;
  readonly [extraMetadata]?: Readonly<Record<string, string>>;
}

/** Receives the messages of a stream. `error` is the last call. After `cancel`, nothing is delivered. */
export interface StreamObserver<T> {
  next(message: T): void;
  /**
   * Called when the stream closes, even if the server closed it without an error. If `retryable` is true, open a new
   * stream.
   */
  error(error: ConclaveError): void;
}

/**
 * The sending half of a stream. It never throws: a message that can no longer be sent is dropped, and the
 * observer's `error` reports the end of the stream.
 */
export interface RequestStream<T> {
  send(message: T): void;
  /** Closes the stream. `stalled` means that responses are overdue, and triggers a check of the connection. */
  cancel(why?: 'done' | 'stalled'): void;
  /**
   * Reports that a response is overdue, without closing the stream. This triggers a check of the connection, and the
   * next stream uses another connection if there is one.
   */
  doubt?(): void;
}

/** An open watch. After `cancel` nothing is delivered. */
export interface OpenWatch {
  cancel(): void;
}

/** The store was replaced: it is another cluster, or the same one restored to an earlier revision. */
export interface StoreReplacement {
  readonly previousClusterId: bigint;
  readonly clusterId: bigint;
}

/**
 * The low-level interface on which the SDK and the config center are built: the key-value, watch and lease calls of the
 * etcd v3 API on plain messages. Implementations: remote members over gRPC, a member on the same machine, and the
 * in-memory store of the tests.
 *
 * Contract of every implementation:
 * - All promises reject with a `ConclaveError`.
 * - Read-only calls, and calls that provably never reached a member, are retried internally until the timeout. A write
 *   whose outcome is unknown is never sent twice: it rejects with `MaybeAppliedError`.
 * - Reads never go back in time: a read that starts after a response at revision R returns R or later, or rejects with
 *   `StoreReplacedError` after `replaced$` has emitted. The only exceptions are serializable reads of a client with
 *   `monotonicReads: false`.
 * - Streams never deliver synchronously, during the call that opens them or sends on them.
 * - A watch stream carries what the server sends, unchanged and in order. The caller resumes it.
 * - Leases survive the loss of a stream. Responses of `leaseKeepAlive` arrive in the order of the requests.
 */
export interface KvStore {
  range(request: etcdserverpb.RangeRequest, options?: CallOptions): Promise<etcdserverpb.RangeResponse>;
  /**
   * Streams a range in chunks, with backpressure. Together, the chunks are the range at one revision. Returns
   * undefined, or is absent, if the store does not support it. It does not retry: after a retryable error, the caller
   * continues after the last entry, and sets the revision in the request.
   */
  rangeStream?(
    request: etcdserverpb.RangeRequest,
    options?: CallOptions,
  ): AsyncIterable<etcdserverpb.RangeResponse> | undefined;
  put(request: etcdserverpb.PutRequest, options?: CallOptions): Promise<etcdserverpb.PutResponse>;
  deleteRange(
    request: etcdserverpb.DeleteRangeRequest,
    options?: CallOptions,
  ): Promise<etcdserverpb.DeleteRangeResponse>;
  txn(request: etcdserverpb.TxnRequest, options?: CallOptions): Promise<etcdserverpb.TxnResponse>;
  compact(
    request: etcdserverpb.CompactionRequest,
    options?: CallOptions,
  ): Promise<etcdserverpb.CompactionResponse>;

  leaseGrant(
    request: etcdserverpb.LeaseGrantRequest,
    options?: CallOptions,
  ): Promise<etcdserverpb.LeaseGrantResponse>;
  /**
   * Revokes a lease. For a lease that does not exist it rejects with code `lease-not-found`, unless an
   * earlier attempt of this call has revoked it.
   */
  leaseRevoke(
    request: etcdserverpb.LeaseRevokeRequest,
    options?: CallOptions,
  ): Promise<etcdserverpb.LeaseRevokeResponse>;
  leaseTimeToLive(
    request: etcdserverpb.LeaseTimeToLiveRequest,
    options?: CallOptions,
  ): Promise<etcdserverpb.LeaseTimeToLiveResponse>;
  leaseLeases(options?: CallOptions): Promise<etcdserverpb.LeaseLeasesResponse>;

  watch(observer: StreamObserver<etcdserverpb.WatchResponse>): RequestStream<etcdserverpb.WatchRequest>;
  /**
   * Opens one watch, which may share a stream with others. The observer receives only the responses for this watch,
   * `created` first. If the store was replaced, `replaced$` emits before that. The store assigns the ID. Absent if every watch needs its own stream.
   */
  watchRange?(
    request: etcdserverpb.WatchCreateRequest,
    observer: StreamObserver<etcdserverpb.WatchResponse>,
  ): OpenWatch;
  leaseKeepAlive(
    observer: StreamObserver<etcdserverpb.LeaseKeepAliveResponse>,
  ): RequestStream<etcdserverpb.LeaseKeepAliveRequest>;

  /**
   * Shortens the pauses between connection attempts until the returned function is called, because a lock or a
   * leadership depends on the connection. It can be absent.
   */
  expediteReconnection?(): () => void;

  /** Hot. Emits each time the store was replaced. */
  readonly replaced$: Observable<StoreReplacement>;
}
