import { type etcdserverpb as pb } from '@conclave/protocol';
import {
  type CallOptions,
  type KvStore,
  type OpenWatch,
  type RequestStream,
  type StreamObserver,
} from './kv-store.js';
import {
  heldUntil,
  heldWhilePulled,
  heldWhileSubscribed,
  type Holder,
  type Release,
} from './process-hold.js';
import { type ServerInfo, serverInfo, serverInfoOf } from './server-info.js';

type WatchObserver = StreamObserver<pb.WatchResponse>;

/**
 * A store whose calls keep the process running until they are answered. Its streams do not: the owner of a
 * stream takes its own hold, which outlives the single stream.
 */
export class HeldCalls implements KvStore {
  /** Undefined when the wrapped store has no `watchRange`. */
  readonly watchRange: KvStore['watchRange'];

  constructor(
    protected readonly store: KvStore,
    protected readonly holder: Holder,
  ) {
    const { watchRange } = store;
    if (watchRange === undefined) return;
    this.watchRange = (request, observer) =>
      this.openRange(observer, (all) => watchRange.call(store, request, all));
  }

  range(request: pb.RangeRequest, options?: CallOptions): Promise<pb.RangeResponse> {
    return heldUntil(this.holder, () => this.store.range(request, options));
  }

  rangeStream(request: pb.RangeRequest, options?: CallOptions): AsyncIterable<pb.RangeResponse> | undefined {
    const answers = this.store.rangeStream?.(request, options);
    return answers && heldWhilePulled(this.holder, answers);
  }

  put(request: pb.PutRequest, options?: CallOptions): Promise<pb.PutResponse> {
    return heldUntil(this.holder, () => this.store.put(request, options));
  }

  deleteRange(request: pb.DeleteRangeRequest, options?: CallOptions): Promise<pb.DeleteRangeResponse> {
    return heldUntil(this.holder, () => this.store.deleteRange(request, options));
  }

  txn(request: pb.TxnRequest, options?: CallOptions): Promise<pb.TxnResponse> {
    return heldUntil(this.holder, () => this.store.txn(request, options));
  }

  compact(request: pb.CompactionRequest, options?: CallOptions): Promise<pb.CompactionResponse> {
    return heldUntil(this.holder, () => this.store.compact(request, options));
  }

  leaseGrant(request: pb.LeaseGrantRequest, options?: CallOptions): Promise<pb.LeaseGrantResponse> {
    return heldUntil(this.holder, () => this.store.leaseGrant(request, options));
  }

  leaseRevoke(request: pb.LeaseRevokeRequest, options?: CallOptions): Promise<pb.LeaseRevokeResponse> {
    return heldUntil(this.holder, () => this.store.leaseRevoke(request, options));
  }

  leaseTimeToLive(
    request: pb.LeaseTimeToLiveRequest,
    options?: CallOptions,
  ): Promise<pb.LeaseTimeToLiveResponse> {
    return heldUntil(this.holder, () => this.store.leaseTimeToLive(request, options));
  }

  leaseLeases(options?: CallOptions): Promise<pb.LeaseLeasesResponse> {
    return heldUntil(this.holder, () => this.store.leaseLeases(options));
  }

  watch(observer: StreamObserver<pb.WatchResponse>): RequestStream<pb.WatchRequest> {
    return this.store.watch(observer);
  }

  leaseKeepAlive(
    observer: StreamObserver<pb.LeaseKeepAliveResponse>,
  ): RequestStream<pb.LeaseKeepAliveRequest> {
    return this.store.leaseKeepAlive(observer);
  }

  get replaced$(): KvStore['replaced$'] {
    return this.store.replaced$;
  }

  get [serverInfo](): ServerInfo | undefined {
    return serverInfoOf(this.store);
  }

  protected openRange(observer: WatchObserver, open: (observer: WatchObserver) => OpenWatch): OpenWatch {
    return open(observer);
  }
}

/**
 * The store as an application gets it. Its streams keep the process running as well, until they end or are
 * cancelled.
 */
export class HeldStore extends HeldCalls {
  override watch(observer: StreamObserver<pb.WatchResponse>): RequestStream<pb.WatchRequest> {
    return this.stream(observer, (all) => this.store.watch(all));
  }

  override leaseKeepAlive(
    observer: StreamObserver<pb.LeaseKeepAliveResponse>,
  ): RequestStream<pb.LeaseKeepAliveRequest> {
    return this.stream(observer, (all) => this.store.leaseKeepAlive(all));
  }

  protected override openRange(
    observer: WatchObserver,
    open: (observer: WatchObserver) => OpenWatch,
  ): OpenWatch {
    return this.stream(observer, (all) => {
      const watch = open(all);
      return { send: () => undefined, cancel: () => watch.cancel() };
    });
  }

  override get replaced$(): KvStore['replaced$'] {
    return heldWhileSubscribed(this.holder, this.store.replaced$);
  }

  private stream<Q, S>(
    observer: StreamObserver<S>,
    open: (observer: StreamObserver<S>) => RequestStream<Q>,
  ): RequestStream<Q> {
    const release: Release = this.holder.hold?.() ?? (() => undefined);
    const stream = open({
      next: (message) => observer.next(message),
      error: (error) => {
        release();
        observer.error(error);
      },
    });
    return {
      send: (message) => stream.send(message),
      cancel: (why) => {
        release();
        stream.cancel(why);
      },
    };
  }
}
