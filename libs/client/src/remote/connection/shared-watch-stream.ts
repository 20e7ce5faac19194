import { type etcdserverpb as pb } from '@conclave/protocol';
import { type ConclaveError, UnavailableError } from '../../base/errors.js';
import { type RequestStream, type StreamObserver } from '../../base/kv-store.js';
import { type Authorization } from '../auth/tokens.js';

/** The gRPC stream that carries the watches. */
export interface WatchWire extends RequestStream<pb.WatchRequest> {
  /** The authorization with which the stream was opened; undefined before. */
  readonly authorization: Authorization | undefined;
}

/** One watch on the stream, from the request for it to its end. */
export interface SharedWatch {
  readonly request: pb.WatchCreateRequest;
  readonly observer: StreamObserver<pb.WatchResponse>;
  /** The watch id: first the one that the client proposed, then the one that the server gave. */
  id: bigint;
  /** True when the owner has cancelled the watch. */
  isLeft: boolean;
}

/**
 * Many watches on one gRPC stream, as etcd's own client has them.
 *
 * Members accept the watch ids that the client proposes and answer creations in order. A refusal names no
 * watch, so it belongs to the oldest creation without an answer. etcd's gRPC proxy, and etcd before 3.4,
 * choose the ids themselves, and the proxy answers in any order. So the first creation is sent alone. If the
 * server accepts the proposed id, the others follow without waiting; otherwise they are sent one by one.
 *
 * Invariants: until it ends, a watch is in exactly one of `waiting` (not sent), `creating` (sent, not
 * answered) and `running`. `members` counts the watches whose owner has not left. The stream is given up when
 * that count reaches zero.
 */
export class SharedWatchStream implements StreamObserver<pb.WatchResponse> {
  private readonly wire: WatchWire;
  private readonly waiting = new Set<SharedWatch>();
  private readonly creating = new Set<SharedWatch>();
  private readonly running = new Map<bigint, SharedWatch>();
  private members = 0;
  private lastId = 0n;
  /** Whether the server accepts proposed ids; undefined until the first creation is answered. */
  private takesIds: boolean | undefined;
  private isEnded = false;

  constructor(
    open: (observer: StreamObserver<pb.WatchResponse>) => WatchWire,
    private readonly onOver: (stream: SharedWatchStream) => void,
  ) {
    this.wire = open(this);
  }

  get authorization(): Authorization | undefined {
    return this.wire.authorization;
  }

  /** The number of watches whose owner has not left. */
  get size(): number {
    return this.members;
  }

  add(request: pb.WatchCreateRequest, observer: StreamObserver<pb.WatchResponse>): SharedWatch {
    const watch: SharedWatch = { request, observer, id: 0n, isLeft: false };
    this.waiting.add(watch);
    this.members += 1;
    this.createNext();
    return watch;
  }

  /** Ends a watch: its observer gets nothing more. Idempotent. */
  leave(watch: SharedWatch): void {
    if (watch.isLeft || this.isEnded) return;
    watch.isLeft = true;
    this.members -= 1;
    if (this.members === 0) {
      this.end();
      return this.wire.cancel('done');
    }
    // A watch that is still being created has no id yet. It is cancelled when the server answers.
    this.waiting.delete(watch);
    // A proxy may have given the id that this watch proposed to another one.
    if (this.running.get(watch.id) !== watch) return;
    this.running.delete(watch.id);
    this.sendCancel(watch.id);
  }

  /** Ends every watch with an error, so that its owner opens it again on another stream. */
  giveUp(error: ConclaveError): void {
    if (this.isEnded) return;
    this.wire.cancel('done');
    this.error(error);
  }

  next(response: pb.WatchResponse): void {
    if (this.isEnded) return;
    if (response.created) return this.onCreated(response);
    // The answer may belong to a watch whose owner has left, or be about the whole stream. Both are ignored.
    const watch = this.running.get(response.watch_id);
    if (watch === undefined) return;
    if (response.canceled) {
      this.running.delete(watch.id);
      // A member keeps the id of a watch that ended through compaction until the client cancels it.
      if (response.compact_revision > 0n) this.sendCancel(watch.id);
    }
    watch.observer.next(response);
  }

  error(error: ConclaveError): void {
    if (this.isEnded) return;
    const all = [...this.running.values(), ...this.creating, ...this.waiting];
    this.end();
    for (const { isLeft, observer } of all) if (!isLeft) observer.error(error);
  }

  private onCreated(response: pb.WatchResponse): void {
    if (this.creating.size === 0 || this.running.has(response.watch_id)) return;
    const watch = this.answered(response);
    if (watch === undefined) {
      return this.giveUp(new UnavailableError('the server responded to a watch that was not requested'));
    }
    this.creating.delete(watch);
    if (!response.canceled) {
      this.takesIds ??= response.watch_id === watch.id;
      watch.id = response.watch_id;
      if (watch.isLeft) this.sendCancel(watch.id);
      else this.running.set(watch.id, watch);
    }
    this.createNext();
    if (!watch.isLeft) watch.observer.next(response);
  }

  /** Finds the creation that this response answers. */
  private answered({ watch_id: id, canceled }: pb.WatchResponse): SharedWatch | undefined {
    for (const watch of this.creating) {
      if (canceled || this.takesIds !== true || watch.id === id) return watch;
    }
    return undefined;
  }

  private createNext(): void {
    for (const watch of this.waiting) {
      if (this.creating.size > 0 && this.takesIds !== true) return;
      this.waiting.delete(watch);
      this.lastId += 1n;
      watch.id = this.lastId;
      this.creating.add(watch);
      const value = { ...watch.request, watch_id: watch.id };
      this.wire.send({ request_union: { $case: 'create_request', value } });
    }
  }

  private sendCancel(id: bigint): void {
    this.wire.send({ request_union: { $case: 'cancel_request', value: { watch_id: id } } });
  }

  private end(): void {
    this.isEnded = true;
    this.waiting.clear();
    this.creating.clear();
    this.running.clear();
    this.onOver(this);
  }
}
