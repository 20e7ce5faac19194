import { type Observable, type Subscription } from 'rxjs';
import { asConclaveError } from '../base/error-mapping.js';
import { type Runtime, type Timer } from '../base/runtime.js';
import { type SlicedWork, type Steps } from '../base/sliced-work.js';
import { type Differences, type KnownKeys } from './known-keys.js';
import { type Listing, type WatchSource } from './watch-source.js';

/** The watch that is audited. */
export interface AuditedWatch {
  /** The audit looks at the watch between two of these jobs only, so it never sees half a revision. */
  readonly jobs: SlicedWork;
  /**
   * The known keys and the position of the watch. Undefined while the stream is not up to date, since there
   * is nothing to compare then.
   */
  current(): { readonly known: KnownKeys; readonly position: bigint } | undefined;
  /** Called with the differences, only when there are some. */
  differs(found: Differences, position: bigint): void;
}

/**
 * Detects changes that a server did not deliver. At intervals it lists the names and revisions of a range,
 * and compares them with what the watch has delivered. The list is read at the position of the watch, so a
 * difference cannot be a change that is still on its way.
 *
 * Invariant: while a list is being read, `touched` has every key that the watch has reported meanwhile. At
 * most one of a timer and a list is pending.
 */
export class RangeAudit {
  private timer: Timer | undefined;
  private reading: Subscription | undefined;
  private touched = new Set<string>();
  /** Counts the stops. A job that was added before a stop does nothing. */
  private round = 0;

  /** @param everyMs the interval between two lists, which varies by a tenth; more than 0. */
  constructor(
    private readonly source: WatchSource,
    private readonly watch: AuditedWatch,
    private readonly everyMs: number,
    private readonly runtime: Runtime,
  ) {}

  /**
   * Starts the audit. Called again after the watch has started from a new list; a running comparison is
   * dropped.
   */
  restart(): void {
    this.stop();
    // After an outage all watches begin at the same moment. The random factor keeps their audits apart.
    const delayMs = this.everyMs * (0.9 + 0.2 * this.runtime.random());
    const { round } = this;
    this.timer = this.runtime.clock.setTimer(delayMs, () => this.watch.jobs.add(() => this.read(round)));
  }

  stop(): void {
    this.round += 1;
    this.timer?.cancel();
    this.reading?.unsubscribe();
    this.reading = undefined;
  }

  /** Records that a key has changed. */
  touch(name: string): void {
    if (this.reading !== undefined) this.touched.add(name);
  }

  private read(round: number): void {
    if (round !== this.round) return;
    const start = this.watch.current();
    if (start === undefined) return this.restart();
    this.touched = new Set();
    this.list(this.source.list({ values: false, revision: start.position }), start.position, () => {
      // The position was compacted meanwhile, so the newest revision is listed.
      this.list(this.source.list({ values: false, revision: 0n }), start.position, () => this.restart());
    });
  }

  private list(listing$: Observable<Listing>, position: bigint, compacted: () => void): void {
    this.reading = listing$.subscribe({
      next: (listing) => this.watch.jobs.add(this.compare(listing, position, this.round)),
      error: (error: unknown) => {
        if (asConclaveError(error).code === 'compacted') compacted();
        else this.restart();
      },
    });
  }

  private *compare(listing: Listing, position: bigint, round: number): Steps {
    if (round !== this.round) return;
    const now = this.watch.current();
    const found =
      now && (yield* now.known.differences(listing.kvs, position, listing.revision, this.touched));
    this.restart();
    if (found !== undefined && found.lost + found.later > 0) this.watch.differs(found, position);
  }
}
