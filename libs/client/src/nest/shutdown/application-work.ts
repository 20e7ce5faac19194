import { logger } from '../module/logger.js';

/**
 * The work of an application under locks and leaderships. Shutdown waits for it.
 *
 * Invariant: `takesRuns` turns false before `stopping` aborts, and neither changes back.
 */
export class ApplicationWork {
  private readonly stop = new AbortController();
  private readonly running = new Map<Promise<unknown>, string | undefined>();
  /** The locked calls that began during the drain. */
  private readonly late = new WeakSet<Promise<unknown>>();
  private readonly releasing = new WeakSet<Promise<unknown>>();
  private isTaking = true;

  /** Aborts when the work should finish, while its locks and leaderships are still held. */
  readonly stopping: AbortSignal = this.stop.signal;

  /** False from the beginning of the shutdown on, so that schedules start no more runs. */
  get takesRuns(): boolean {
    return this.isTaking;
  }

  /** The names of the work in progress. */
  get unfinished(): readonly string[] {
    return [...this.running.values()].filter((name) => name !== undefined);
  }

  /** Makes the shutdown wait for this promise, and returns it. @param name omit it if other work covers this. */
  track<T>(work: Promise<T>, name?: string): Promise<T> {
    const forget = (): boolean => this.running.delete(work);
    void work.then(forget, forget);
    this.running.set(work, name);
    return work;
  }

  /** Like {@link track}. Steady requests would use up the drain, so it does not wait for those that begin during it. */
  trackLocked<T>(work: Promise<T>, name: string): Promise<T> {
    if (this.stopping.aborted) this.late.add(work);
    return this.track(work, name);
  }

  /** Records that a tracked call has its result, and waits only for the release of its lock. */
  noteReleasing(work: Promise<unknown>): void {
    this.releasing.add(work);
  }

  releasesSettled(): Promise<unknown> {
    return Promise.allSettled([...this.running.keys()].filter((work) => this.releasing.has(work)));
  }

  takeNoMoreRuns(): void {
    this.isTaking = false;
  }

  tellToStop(reason: Error): void {
    this.isTaking = false;
    this.stop.abort(reason);
  }

  /** Resolves when the work that is running now has ended. */
  currentSettled(): Promise<unknown> {
    return Promise.allSettled(this.running.keys());
  }

  /** Resolves when no work is running any more, including work that began during the wait. */
  async settled(which: 'early' | 'all'): Promise<void> {
    const awaited = (): Promise<unknown>[] =>
      [...this.running.keys()].filter((work) => which === 'all' || !this.late.has(work));
    while (awaited().length > 0) await Promise.allSettled(awaited());
  }
}

export function warnOfUnfinished(names: readonly string[], drainMs: number): void {
  if (names.length === 0) return;
  logger.warn(
    `${[...new Set(names)].join(', ')} did not finish within the drain of ${drainMs} ms; no instance repeats the work if it is cut off; end it when its signal aborts, or increase shutdown.drain`,
  );
}
