import { etcdserverpb, GrpcStatus, ProtocolError } from '@conclave/protocol';
import { isEmptyRange, type RangeBounds, rangeBounds } from '../mvcc/range-bounds.js';
import { assert } from '../platform/assert.js';
import { type Timer } from '../platform/clock.js';
import { type ControlResponse } from './response-bytes.js';
import { type WatchHub } from './watch-hub.js';
import { type ChunkLender, type WatchSink } from './watch-sink.js';
import { Watcher } from './watcher.js';

/**
 * Decides whether the caller may watch these keys. They are the very bounds of the watch, so no range can be
 * taken for a single key (GHSA-xg4h-6gfc-h4m8). Returns the refusal, or undefined when the watch is allowed.
 */
export type WatchAuthorizer = (bounds: RangeBounds) => ProtocolError | undefined;

const invalidId = -1n;
/**
 * How many ids of compacted watches are remembered. The limit protects the memory from clients that never
 * cancel them.
 */
const compactedIdsMax = 1_000;
const emptyRange = 'mvcc: watcher range is empty';
const duplicateId = 'mvcc: duplicate watch ID provided on the WatchStream';

/**
 * One Watch call: its watchers by id, and the state of its sink.
 *
 * Invariants: `unsynced` is the number of open watchers that are not synced. While `isBlocked` no events are
 * sent. A watcher that misses events becomes unsynced, and is `parked` until the sink drains.
 */
export class WatchStream {
  readonly watchers = new Map<bigint, Watcher>();
  unsynced = 0;
  isBlocked = false;
  isClosed = false;
  /** True when the sink takes framed chunks of several messages. */
  readonly takesFrames: boolean;
  /** Watchers to be sent to in the current delivery. Only the first `outboxCount` are valid. */
  readonly outbox: Watcher[] = [];
  outboxCount = 0;
  private parked: Watcher[] = [];
  /**
   * Ids of watches that a compaction ended. As in etcd, such an id stays taken until the caller cancels the
   * watch.
   */
  private readonly compactedIds = new Set<bigint>();
  private nextId = 0n;
  private progressTimer: Timer | undefined = undefined;

  /** Called only by `WatchHub.open`. */
  constructor(
    private readonly hub: WatchHub,
    private readonly sink: WatchSink,
    private readonly authorize: WatchAuthorizer | undefined,
  ) {
    this.takesFrames = sink.sendFramed !== undefined;
  }

  /** Handles one request of the caller. */
  handle(request: etcdserverpb.WatchRequest): void {
    const { request_union: union } = request;
    switch (union?.$case) {
      case 'create_request':
        this.create(union.value);
        return;
      case 'cancel_request':
        this.cancel(union.value.watch_id);
        return;
      case 'progress_request':
        this.requestProgress();
        return;
      case undefined:
        return;
    }
  }

  /**
   * Creates a watch. The response `created` is sent at once, before any event of the watch. If the watch
   * cannot be created, the response has both `created` and `canceled`.
   */
  create(request: etcdserverpb.WatchCreateRequest): void {
    if (this.isClosed) return;
    const bounds = watchBounds(request);
    const refusal = this.authorize?.(bounds);
    if (refusal !== undefined) {
      this.refuse(reasonOf(refusal));
      return;
    }
    if (request.start_revision < 0n) {
      this.refuse(ProtocolError.of('Compacted').message);
      return;
    }
    if (isEmptyRange(bounds)) {
      this.refuse(emptyRange);
      return;
    }
    if (request.watch_id !== 0n && this.isTaken(request.watch_id)) {
      this.refuse(duplicateId);
      return;
    }
    this.add(request, bounds);
  }

  /** Cancels a watch, even one that a compaction has ended. An unknown id is ignored. */
  cancel(id: bigint): void {
    const watcher = this.watchers.get(id);
    if (watcher !== undefined) this.remove(watcher);
    else if (!this.compactedIds.delete(id)) return;
    this.sendControl({ id, canceled: true }, this.hub.store.currentRevision);
  }

  /**
   * Sends one response with watch id -1. It says that everything up to its revision was sent. Nothing is sent
   * unless every watcher of the stream is synced and past its start revision (etcd #15220, #20221).
   */
  requestProgress(): void {
    const revision = this.hub.store.currentRevision;
    if (this.isClosed || this.watchers.size === 0 || !this.hub.isCurrent || this.unsynced > 0) return;
    for (const watcher of this.watchers.values()) if (watcher.startRevision > revision) return;
    this.sendControl({ id: invalidId }, revision);
  }

  /** Notifies the watches with `progress_notify` now, also if they have had events in this interval. */
  reportProgress(): void {
    for (const watcher of [...this.watchers.values()]) {
      if (!watcher.progressNotify || watcher.isClosed) continue;
      watcher.wasSent = false;
      this.notifyProgress(watcher);
    }
  }

  /** Ends the watches that the caller may not have any more. Nothing is sent to them after this. */
  reauthorize(): void {
    for (const watcher of [...this.watchers.values()]) {
      const refusal = this.authorize?.(watcher.bounds);
      if (refusal !== undefined) this.cancelWith(watcher, refusal);
    }
  }

  cancelWith(watcher: Watcher, error: ProtocolError): void {
    if (watcher.isClosed) return;
    this.remove(watcher);
    const { currentRevision } = this.hub.store;
    this.sendControl({ id: watcher.id, canceled: true, cancelReason: reasonOf(error) }, currentRevision);
  }

  /** The sink accepts events again. */
  drained(): void {
    if (this.isClosed || !this.isBlocked) return;
    this.isBlocked = false;
    const { parked } = this;
    this.parked = [];
    for (const watcher of parked) {
      watcher.isParked = false;
      if (!watcher.isClosed) this.hub.catchUp.enqueue(watcher);
    }
  }

  /** The caller is gone. Nothing is sent any more. Idempotent. */
  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.progressTimer?.cancel();
    for (const watcher of this.watchers.values()) this.hub.detach(watcher);
    this.watchers.clear();
    this.parked = [];
    this.unsynced = 0;
    this.hub.forget(this);
  }

  /** For the hub: lets a watcher wait until the sink drains. */
  park(watcher: Watcher): void {
    assert(this.isBlocked, 'a watcher is parked while its stream holds back');
    if (watcher.isParked) return;
    watcher.isParked = true;
    this.parked.push(watcher);
  }

  /** For the hub: ends a watch whose next revision was compacted. */
  cancelCompacted(watcher: Watcher): void {
    this.remove(watcher);
    this.compactedIds.add(watcher.id);
    if (this.compactedIds.size > compactedIdsMax) this.forgetOldestCompacted();
    const { compactRevision } = this.hub.store;
    this.sendControl({ id: watcher.id, canceled: true, compactRevision }, 0);
  }

  /**
   * For the writer: sends encoded responses. They have their prefixes if `takesFrames`; otherwise `chunk` is
   * a single message without one.
   */
  take(chunk: Uint8Array, messages: number, lender: ChunkLender): void {
    if (this.isClosed) return lender.returned();
    const { sink } = this;
    const accepts =
      sink.sendFramed !== undefined ? sink.sendFramed(chunk, messages, lender) : sink.send(chunk);
    if (!accepts) this.isBlocked = true;
  }

  private add(request: etcdserverpb.WatchCreateRequest, bounds: RangeBounds): void {
    const { store } = this.hub;
    const { NOPUT, NODELETE } = etcdserverpb.WatchCreateRequest_FilterType;
    const requested = request.start_revision;
    const startRevision =
      requested > BigInt(Number.MAX_SAFE_INTEGER) ? Number.MAX_SAFE_INTEGER : Number(requested);
    const watcher = new Watcher(
      this,
      {
        id: request.watch_id === 0n ? this.freeId() : request.watch_id,
        bounds,
        startRevision,
        noPut: request.filters.includes(NOPUT),
        noDelete: request.filters.includes(NODELETE),
        prevKv: request.prev_kv,
        fragment: request.fragment,
        progressNotify: request.progress_notify,
      },
      startRevision === 0 ? store.currentRevision + 1 : startRevision,
    );
    this.watchers.set(watcher.id, watcher);
    this.unsynced++;
    this.sendControl({ id: watcher.id, created: true }, store.currentRevision);
    if (watcher.isClosed) return;
    this.hub.attach(watcher);
    if (request.progress_notify) this.startProgress();
  }

  private freeId(): bigint {
    while (this.isTaken(this.nextId)) this.nextId++;
    return this.nextId++;
  }

  private isTaken(id: bigint): boolean {
    return this.watchers.has(id) || this.compactedIds.has(id);
  }

  private forgetOldestCompacted(): void {
    for (const id of this.compactedIds) {
      this.compactedIds.delete(id);
      return;
    }
  }

  private refuse(cancelReason: string): void {
    const { currentRevision } = this.hub.store;
    this.sendControl({ id: invalidId, created: true, canceled: true, cancelReason }, currentRevision);
  }

  private remove(watcher: Watcher): void {
    this.watchers.delete(watcher.id);
    if (!watcher.isSynced) this.unsynced--;
    this.hub.detach(watcher);
  }

  private sendControl(response: ControlResponse, revision: number): void {
    if (this.isClosed) return;
    if (!this.sink.send(this.hub.encodeControl(response, revision))) this.isBlocked = true;
  }

  /**
   * Starts the one timer for all watchers with progress_notify. It fires after `interval` plus up to a tenth
   * of it.
   */
  private startProgress(): void {
    if (this.progressTimer !== undefined || this.isClosed) return;
    this.progressTimer = this.hub.afterProgressInterval(() => this.tick());
  }

  private tick(): void {
    this.progressTimer = undefined;
    if (this.isClosed) return;
    let isWanted = false;
    for (const watcher of [...this.watchers.values()]) {
      if (!watcher.progressNotify || watcher.isClosed) continue;
      isWanted = true;
      this.notifyProgress(watcher);
    }
    if (isWanted) this.startProgress();
  }

  /**
   * Sends a progress response, unless events were sent during the interval, or some events up to the current
   * revision are still to be sent.
   */
  private notifyProgress(watcher: Watcher): void {
    const revision = this.hub.store.currentRevision;
    const { wasSent } = watcher;
    watcher.wasSent = false;
    if (wasSent || this.isBlocked || !watcher.isSynced || !this.hub.isCurrent) return;
    if (watcher.startRevision <= revision) this.sendControl({ id: watcher.id }, revision);
  }
}

/** The text with which etcd tells why a watch is refused. */
function reasonOf({ code, message }: ProtocolError): string {
  return `rpc error: code = ${GrpcStatus[code]} desc = ${message}`;
}

/**
 * The range of a watch by etcd's rules: an empty key means the smallest key, and `"\0"` as range_end means
 * everything from the key on.
 */
export function watchBounds(
  request: Pick<etcdserverpb.WatchCreateRequest, 'key' | 'range_end'>,
): RangeBounds {
  const key = request.key.length === 0 ? '\0' : request.key.toString('latin1');
  return rangeBounds(key, request.range_end.toString('latin1'));
}
