import { filter, firstValueFrom, merge, Observable, skip, type Subscriber, type Subscription } from 'rxjs';
import { type ConfigWarningCode, type OnConfigWarning } from '../base/config-warning.js';
import { type GivenAddresses } from '../base/host.js';
import { type Clock, type Timer } from '../base/runtime.js';
import { SlicedWork, type Steps } from '../base/sliced-work.js';
import { type CacheOwner, endpointsAfter, whyForeign } from '../cache/cache-owner.js';
import { type CachedState, type CacheStore, type PinnedState } from '../cache/cache-store.js';
import { delayed$ } from './delayed.js';
import { type WatchSignal } from './resuming-watch.js';
import { StateFold } from './state-fold.js';
import { type StateReading, type StateView } from './state.js';

/** The cache in which a state survives a restart. */
export interface StateKeeping {
  readonly store: CacheStore;
  readonly id: readonly string[];
  readonly clock: Clock;
  readonly warn: OnConfigWarning;
  readonly owner: () => CacheOwner;
  readonly endpoints$?: GivenAddresses | undefined;
}

/**
 * Like `stateOf`, with a cache: shows the last known state until the store answers, and saves what the store
 * says. A state that an operator has pinned under the id is shown instead, for as long as it exists.
 */
export function keptStateOf<T>(
  signals$: Observable<WatchSignal>,
  reading: StateReading<T>,
  keeping: StateKeeping,
): Observable<StateView<T>> {
  return new Observable((subscriber) => {
    const kept = new KeptState(reading, keeping, subscriber);
    subscriber.add(() => kept.stop());
    kept.start(signals$);
  });
}

/** The first state is saved after this time. */
const firstSaveMs = 200;
const saveEveryMs = 5_000;
/** The delay before the retry of a failed save doubles up to this. */
const retryMaxMs = 300_000;
/** The interval between two checks of the pinned file. */
const lookEveryMs = 5_000;
/** How long a cached state waits for the first list of endpoints, which may show that it is from another cluster. */
const firstListMs = 1_000;

/**
 * The state of one subscriber.
 *
 * Invariants: nothing is shown before the pinned file was checked. A cached view is never shown after one of
 * the store. Only states of the store are saved.
 */
class KeptState<T> {
  private readonly fold: StateFold<T>;
  private readonly jobs: SlicedWork;
  private shown: StateView<T> | undefined;
  private pin: PinnedState | undefined;
  /** The text of the pinned file at the last check; undefined before the first one. */
  private seenPin: string | undefined;
  private watching: Subscription | undefined;
  private lookTimer: Timer | undefined;
  private saveTimer: Timer | undefined;
  /** Separate from `saveTimer`, so that a long retry delay does not postpone the save of a change. */
  private retryTimer: Timer | undefined;
  private retryMs = saveEveryMs;
  private hasSaved = false;
  /** The cached state without its entries. */
  private loaded: CachedState | undefined;

  constructor(
    reading: StateReading<T>,
    private readonly keeping: StateKeeping,
    private readonly subscriber: Subscriber<StateView<T>>,
  ) {
    this.fold = new StateFold(reading, keeping.clock, { keepsRows: true });
    this.jobs = new SlicedWork(keeping.clock);
  }

  start(signals$: Observable<WatchSignal>): void {
    void this.look();
    void this.load();
    this.watching = signals$.subscribe({
      next: (signal) => this.jobs.add(this.take(signal)),
      error: (error: unknown) => this.jobs.add(() => this.subscriber.error(error)),
      complete: () => this.jobs.add(() => this.subscriber.complete()),
    });
    const newAddresses$ = this.keeping.endpoints$?.pipe(
      skip(1),
      filter(() => this.fold.isLive),
    );
    this.watching.add(newAddresses$?.subscribe(() => this.saveSoon()));
  }

  stop(): void {
    this.jobs.stop();
    this.watching?.unsubscribe();
    this.lookTimer?.cancel();
    if (this.saveTimer !== undefined || this.retryTimer !== undefined) void this.save();
  }

  private *take(signal: WatchSignal): Steps {
    const view = yield* this.fold.take(signal);
    if (view === undefined) return;
    if (signal.kind === 'batch') this.saveSoon();
    this.showUnlessPinned(view);
  }

  private showUnlessPinned(view: StateView<T> | undefined): void {
    if (view === undefined || this.seenPin === undefined || this.pin !== undefined) return;
    // A removed pin stays visible until there is another view, whose changes must be relative to that pin.
    this.show(this.shown?.freshness.kind === 'pinned' ? this.fold.after(this.shown) : view);
  }

  private show(view: StateView<T> | undefined): void {
    if (view === undefined || this.subscriber.closed) return;
    this.shown = view;
    this.subscriber.next(view);
  }

  private async load(): Promise<void> {
    const { store, id, owner, endpoints$, clock } = this.keeping;
    let cached: CachedState | undefined;
    try {
      cached = await store.load(id);
    } catch (error) {
      this.warn('cache-unusable', `the cached state ${id.join(' ')} cannot be read: ${messageOf(error)}`);
    }
    this.loaded = cached && { ...cached, entries: [] };
    if (cached?.endpoints !== undefined && endpoints$ !== undefined && endpoints$.value === undefined)
      await firstValueFrom(merge(endpoints$.pipe(filter(Boolean)), delayed$(clock, firstListMs)));
    if (cached === undefined || this.fold.isLive || this.subscriber.closed) return;
    const reason = whyForeign(cached, owner());
    if (reason !== undefined)
      return this.warn('cache-unusable', `the cached state ${id.join(' ')} ${reason}`);
    this.jobs.add(this.seed(cached));
  }

  private *seed(cached: CachedState): Steps {
    this.showUnlessPinned(yield* this.fold.seed(cached));
  }

  private async look(): Promise<void> {
    const { store, id, clock } = this.keeping;
    let pin = this.pin;
    try {
      pin = await store.pinned?.(id);
    } catch (error) {
      this.warn('pinned-unusable', `the pinned state ${id.join(' ')} is ignored: ${messageOf(error)}`);
    }
    if (this.subscriber.closed) return;
    const seen = pin === undefined ? '' : JSON.stringify([...pin.entries]);
    if (seen !== this.seenPin) {
      this.seenPin = seen;
      this.pin = pin;
      this.show(pin === undefined ? this.fold.after(this.shown) : this.fold.pinned(pin, this.shown));
    }
    if (store.pinned !== undefined) this.lookTimer = clock.setTimer(lookEveryMs, () => void this.look());
  }

  private saveSoon(): void {
    const delayMs = this.hasSaved ? saveEveryMs : firstSaveMs;
    this.saveTimer ??= this.keeping.clock.setTimer(delayMs, () => void this.save());
  }

  private async save(): Promise<void> {
    this.saveTimer?.cancel();
    this.retryTimer?.cancel();
    this.saveTimer = undefined;
    this.retryTimer = undefined;
    this.hasSaved = true;
    const state = this.fold.toCache();
    if (state === undefined) return;
    const { store, id, owner } = this.keeping;
    try {
      await store.save(id, { ...state, ...endpointsAfter(this.loaded, owner()) });
      this.retryMs = saveEveryMs;
    } catch (error) {
      this.warn('cache-not-written', `the state ${id.join(' ')} could not be cached: ${messageOf(error)}`);
      this.retrySave();
    }
  }

  private retrySave(): void {
    if (this.subscriber.closed) return;
    this.retryTimer ??= this.keeping.clock.setTimer(this.retryMs, () => void this.save());
    this.retryMs = Math.min(2 * this.retryMs, retryMaxMs);
  }

  private warn(code: ConfigWarningCode, message: string): void {
    this.keeping.warn({ code, message });
  }
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
