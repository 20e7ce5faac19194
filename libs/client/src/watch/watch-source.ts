import { etcdserverpb as pb, type mvccpb } from '@conclave/protocol';
import { Observable } from 'rxjs';
import { inMicrotask } from '../base/runtime.js';
import { withoutContext } from '../base/async-context.js';
import { asConclaveError } from '../base/error-mapping.js';
import { type KeyRange } from '../base/key-range.js';
import { type KvStore, type OpenWatch, type StreamObserver } from '../base/kv-store.js';
import { serverInfoOf } from '../base/server-info.js';
import { RangeReader } from '../kv/range-reader.js';

/** The keys of a range at one revision. */
export interface Listing {
  readonly clusterId: bigint;
  readonly revision: bigint;
  readonly kvs: readonly mvccpb.KeyValue[];
}

export interface ListOptions {
  readonly values: boolean;
  /** The revision to read. 0n means now, including every write that was acknowledged before. */
  readonly revision: bigint;
  /** The maximum number of entries. Default, and with 0n: all. */
  readonly limit?: bigint;
  /**
   * Called with the entries piece by piece, in order, before the list is complete. So they can be processed
   * while the rest arrives.
   */
  readonly arrived?: (kvs: readonly mvccpb.KeyValue[]) => void;
}

/** The requests that a watch of one range makes. The observables are cold, and fail with a ConclaveError. */
export interface WatchSource {
  /**
   * Opens one watch on one stream, beginning with the changes of revision `from`. A watch that resumes after a failure
   * may begin with the revision before it.
   */
  open(from: bigint, isResuming?: boolean): Observable<pb.WatchResponse>;
  /** Emits once and completes. */
  list(options: ListOptions): Observable<Listing>;
  /** Emits when the store was replaced, before any response of the new store. */
  replaced(): Observable<void>;
}

export interface SourceOptions {
  readonly prevKv: boolean;
  readonly puts: boolean;
  readonly deletes: boolean;
}

/** Watches and lists a range of a KvStore. */
export class StoreWatchSource implements WatchSource {
  constructor(
    private readonly store: KvStore,
    private readonly range: KeyRange,
    private readonly options: SourceOptions,
  ) {}

  open(from: bigint, isResuming = false): Observable<pb.WatchResponse> {
    return new Observable((subscriber) => {
      const start = isResuming ? this.resumeRevision(from) : from;
      const watch = openWatch(this.store, this.requestFrom(start), {
        // Subscribers run in a microtask, outside of the transport's call, so that their errors cannot
        // disturb the connection.
        next: (response) => deliver(() => subscriber.next(response)),
        error: (error) => deliver(() => subscriber.error(error)),
      });
      return () => watch.cancel();
    });
  }

  /**
   * etcd 3.4 accepts a watch at the compacted revision, but omits that revision's deletes. One revision earlier, it
   * reports the compaction instead.
   */
  private resumeRevision(from: bigint): bigint {
    return from > 1n && serverInfoOf(this.store)?.compactionLosesDeletes === true ? from - 1n : from;
  }

  private requestFrom(from: bigint): pb.WatchCreateRequest {
    const filters: pb.WatchCreateRequest_FilterType[] = [];
    if (!this.options.puts) filters.push(pb.WatchCreateRequest_FilterType.NOPUT);
    if (!this.options.deletes) filters.push(pb.WatchCreateRequest_FilterType.NODELETE);
    return {
      key: this.range.start,
      range_end: this.range.end,
      start_revision: from,
      progress_notify: true,
      filters,
      prev_kv: this.options.prevKv,
      watch_id: 0n,
      fragment: true,
    };
  }

  list(options: ListOptions): Observable<Listing> {
    return new Observable((subscriber) => {
      const stop = new AbortController();
      this.read(options, stop.signal).then(
        (listing) => {
          subscriber.next(listing);
          subscriber.complete();
        },
        (error: unknown) => subscriber.error(asConclaveError(error)),
      );
      return () => stop.abort();
    });
  }

  replaced(): Observable<void> {
    return new Observable((subscriber) =>
      this.store.replaced$.subscribe(() => deliver(() => subscriber.next())),
    );
  }

  /** Reads the whole range at the revision of the first piece. */
  private async read(options: ListOptions, signal: AbortSignal): Promise<Listing> {
    const { revision, values, limit = 0n, arrived } = options;
    const { start: key, end: range_end } = this.range;
    const request = pb.RangeRequest.create({ key, range_end, revision, limit, keys_only: !values });
    const reader = new RangeReader(this.store, request, { pageSize: 'by bytes', call: { signal } });
    const kvs: mvccpb.KeyValue[] = [];
    for await (const piece of reader.pieces()) {
      arrived?.(piece);
      for (const kv of piece) kvs.push(kv);
    }
    return { clusterId: reader.clusterId, revision: reader.revision, kvs };
  }
}

/** A store in this process calls its watchers in the writer's context. */
function deliver(notify: () => void): void {
  withoutContext(() => inMicrotask(notify));
}

/** Opens the watch on a shared stream if the store has those, otherwise on a stream of its own. */
function openWatch(
  store: KvStore,
  request: pb.WatchCreateRequest,
  observer: StreamObserver<pb.WatchResponse>,
): OpenWatch {
  if (store.watchRange !== undefined) return store.watchRange(request, observer);
  const stream = store.watch(observer);
  stream.send({ request_union: { $case: 'create_request', value: request } });
  return { cancel: () => stream.cancel('done') };
}
