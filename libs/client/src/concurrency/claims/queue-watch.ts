import { Buffer } from 'node:buffer';
import { type Observable, Subject, Subscription } from 'rxjs';
import { type Clock, type Timer } from '../../base/runtime.js';
import { type WatchSignal } from '../../watch/resuming-watch.js';
import { type Watches } from '../../watch/watches.js';

/** Each release is an event for every watcher of the queue, so only waiters with at most this many keys ahead watch it. */
export const shortQueueMax = 12;
/** An unused watch closes after this time or this many deletions, so that former waiters do not multiply the events. */
const idleMs = 1_000;
const idleDeletionsMax = 4;
const keptDeletionsMax = 4 * shortQueueMax;

interface Named {
  readonly key: string;
  readonly keyBytes: Uint8Array;
}

interface Deletion extends Named {
  readonly revision: bigint;
}

/** The position of a waiter that knows every key ahead of its own. */
export interface KnownPosition {
  readonly prefix: string;
  readonly clusterId: bigint;
  readonly key: string;
  /** The revision that created the waiter's key. */
  readonly revision: bigint;
  /** Newest first, and never empty. */
  readonly ahead: readonly Named[];
}

/**
 * One watch on the deletions in each short queue that this client waits in. It stays open between acquisitions, so
 * a contended mutex changes hands without a new watch or a read.
 */
export class QueueWatches {
  private readonly open = new Map<string, QueueWatch>();

  /** @param watches must not keep the process running, because a watch outlasts its waiters. */
  constructor(
    private readonly watches: Watches,
    private readonly clock: Clock,
  ) {}

  /** The caller must call `leave` on the result. */
  join({ prefix, clusterId, revision }: KnownPosition): QueueWatch {
    const existing = this.open.get(prefix);
    if (existing !== undefined) return existing.join(revision);
    const watch = new QueueWatch(this.clock, clusterId, revision, () => this.open.delete(prefix));
    this.open.set(prefix, watch);
    const options = {
      prefix: true,
      fromRevision: revision + 1n,
      filter: ['delete'],
      trackKeys: false,
    } as const;
    return watch.join(revision).follow(this.watches.open(prefix, options));
  }

  /** Closes the watch of a queue that has become long, unless another caller uses it. */
  closeIdle(prefix: string): void {
    this.open.get(prefix)?.closeIfIdle();
  }
}

/**
 * Invariant: until it is closed, `deletions` has every deletion after `completeAfter` that has arrived, oldest first.
 * They are kept because an event can arrive before the response that tells a waiter its position.
 *
 * Any interruption closes it, even one that a watch could resume from: the store may have been restored meanwhile.
 */
export class QueueWatch {
  private readonly changes = new Subject<void>();
  private readonly subscription = new Subscription();
  private readonly deletions: Deletion[] = [];
  private waiters = 0;
  private idleDeletions = 0;
  private idleTimer: Timer | undefined;

  /** Emits after each revision with deletions, and when the watch closes. */
  readonly changes$: Observable<void> = this.changes;

  constructor(
    private readonly clock: Clock,
    private readonly clusterId: bigint,
    private completeAfter: bigint,
    private readonly onClosed: () => void,
  ) {}

  follow(signals$: Observable<WatchSignal>): this {
    const close = (): void => this.close();
    this.subscription.add(
      signals$.subscribe({ next: (signal) => this.onSignal(signal), error: close, complete: close }),
    );
    return this;
  }

  join(revision: bigint): this {
    // A waiter searches the deletions at each event, and needs none from before its key.
    if (this.waiters === 0) this.drop(this.deletions.filter((each) => each.revision <= revision).length);
    this.waiters += 1;
    this.idleDeletions = 0;
    this.idleTimer?.cancel();
    return this;
  }

  leave(): void {
    if (--this.waiters > 0 || this.subscription.closed) return;
    this.idleTimer = this.clock.setTimer(idleMs, () => this.close());
  }

  closeIfIdle(): void {
    if (this.waiters === 0) this.close();
  }

  /** True while the waiter's key and its nearest predecessor both exist, as far as this watch knows. */
  isWaiting(position: KnownPosition): boolean {
    return (
      this.covers(position) &&
      this.deletionOf(position.ahead[0], position) === undefined &&
      !this.isOwnKeyDeleted(position)
    );
  }

  /**
   * The revision at which the waiter became the owner, or undefined if only a read can tell. No key can appear ahead
   * of the waiter's, so it owns once all those are deleted. A revision arrives whole, so a deletion of its own key
   * in the same revision is known by then.
   */
  ownedAt(position: KnownPosition): bigint | undefined {
    if (!this.covers(position) || this.isOwnKeyDeleted(position)) return undefined;
    let last = 0n;
    for (const entry of position.ahead) {
      const revision = this.deletionOf(entry, position)?.revision;
      if (revision === undefined) return undefined;
      if (revision > last) last = revision;
    }
    return last;
  }

  private covers({ clusterId, revision }: KnownPosition): boolean {
    return !this.subscription.closed && clusterId === this.clusterId && revision >= this.completeAfter;
  }

  private isOwnKeyDeleted({ key, revision }: KnownPosition): boolean {
    return this.deletions.some((deletion) => deletion.revision > revision && deletion.key === key);
  }

  /**
   * A session uses the same name for each claim, so only the first deletion after the position's revision is that of
   * this key. The bytes decide, because different names of other clients may decode to the same string.
   */
  private deletionOf({ key, keyBytes }: Named, { revision }: KnownPosition): Deletion | undefined {
    return this.deletions.find(
      (deletion) =>
        deletion.revision > revision &&
        deletion.key === key &&
        Buffer.compare(deletion.keyBytes, keyBytes) === 0,
    );
  }

  private onSignal(signal: WatchSignal): void {
    if (signal.kind === 'live') return;
    if (signal.kind === 'stale' || signal.batch.cause !== 'change' || signal.clusterId !== this.clusterId)
      return this.close();
    const { revision, changes } = signal.batch;
    if (this.waiters === 0 && (this.idleDeletions += changes.length) > idleDeletionsMax) return this.close();
    for (const { key, keyBytes } of changes) this.deletions.push({ key, keyBytes, revision });
    this.drop(this.deletions.length - keptDeletionsMax);
    this.changes.next();
  }

  private drop(count: number): void {
    if (count > 0) this.completeAfter = this.deletions.splice(0, count)[count - 1].revision;
  }

  private close(): void {
    if (this.subscription.closed) return;
    this.subscription.unsubscribe();
    this.idleTimer?.cancel();
    this.onClosed();
    this.changes.next();
  }
}
