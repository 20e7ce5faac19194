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

export interface InternalCallOptions extends CallOptions {
  readonly [repeatable]?: boolean;
}

/**
 * Receives what a stream of the store delivers. `error` is the last call. After `cancel` nothing is
 * delivered.
 */
export interface StreamObserver<T> {
  next(message: T): void;
  /**
   * The stream is over, also when the server ended it without an error. `retryable` says whether to open
   * another one.
   */
  error(error: ConclaveError): void;
}

/**
 * The sending half of a stream. It never throws: a message that can no longer be sent is dropped, and the
 * observer's `error` reports the end of the stream.
 */
export interface RequestStream<T> {
  send(message: T): void;
  /** `stalled` means that answers are overdue. The connection below is checked then. */
  cancel(why?: 'done' | 'stalled'): void;
  /**
   * Reports that an answer is overdue while the stream goes on waiting for it. The connection below is
   * checked, and the next stream uses another connection if there is one.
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
 * The port that everything else in the SDK, and the config center, is built on: the key-value, watch and
 * lease calls of the etcd v3 API on plain messages. Implementations: remote members over gRPC, a member in
 * the same machine, and the in-memory store of the tests.
 *
 * Contract of every implementation:
 * - All promises reject with a `ConclaveError`.
 * - Calls that change nothing, and calls that provably never reached a member, are retried inside until the
 *   timeout. A write whose outcome is unknown is never sent twice: it rejects with `MaybeAppliedError`.
 * - Reads never go back in time: a read that starts after an answer at revision R is answered at R or later,
 *   or rejects with `StoreReplacedError` after `replaced$` has emitted. The only exception are serializable
 *   reads of a client with `monotonicReads: false`.
 * - Streams never deliver inside the call that opens them or sends on them.
 * - A watch stream carries what the server sends, unchanged and in order. The caller resumes it.
 * - Leases survive the loss of a stream. Answers of `leaseKeepAlive` come in the order of the requests.
 */
export interface KvStore {
  range(request: etcdserverpb.RangeRequest, options?: CallOptions): Promise<etcdserverpb.RangeResponse>;
  /**
   * Streams a range in pieces, as fast as the caller takes them. The entries of all pieces together are the
   * range at one revision. Returns undefined, or is absent, when the store has no such call. It does not
   * retry: after a retryable error the caller continues behind the last entry, with the revision in the
   * request.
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
   * Opens one watch, which may share a stream with others. The observer gets only the answers to this watch,
   * `created` first. The store chooses the id. Absent when every watch needs a stream of its own.
   */
  watchRange?(
    request: etcdserverpb.WatchCreateRequest,
    observer: StreamObserver<etcdserverpb.WatchResponse>,
  ): OpenWatch;
  leaseKeepAlive(
    observer: StreamObserver<etcdserverpb.LeaseKeepAliveResponse>,
  ): RequestStream<etcdserverpb.LeaseKeepAliveRequest>;

  /** Hot. Emits each time the store was replaced. */
  readonly replaced$: Observable<StoreReplacement>;
}
