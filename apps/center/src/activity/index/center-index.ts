import { CenterError } from '@conclave/center-api';
import { type Revision, type Timer } from '@conclave/client';
import { Inject, Injectable, type OnApplicationBootstrap, type OnModuleDestroy } from '@nestjs/common';
import { filter, firstValueFrom, from, map, merge, NEVER, Observable } from 'rxjs';
import { type CenterOptions, centerOptionsToken } from '../../platform/runtime/center-options.js';
import { CenterClock, DefectLog, StoreClient } from '../../platform/runtime/runtime.js';
import { type IndexQueries } from './index-queries.js';
import { type OpenIndex } from './open-index.js';

/** How long a query waits for the newest changes, or for a database that is being opened. */
const patienceMs = 1_000;
const openingMs = 5_000;
const firstRetryMs = 1_000;
const lastRetryMs = 60_000;
/** Matches SQLite's messages about a file that is damaged or is no database. */
const damaged = /malformed|not a database|corrupt/i;

/**
 * A searchable copy of the store in a database. The copy may be missing, locked, full or damaged; the config
 * center works without it. The database is opened again until that succeeds. A damaged one is made anew.
 */
@Injectable()
export class CenterIndex implements OnApplicationBootstrap, OnModuleDestroy {
  private readonly stopping = new AbortController();
  private open: OpenIndex | undefined;
  private reported = '';
  private opening: Promise<void> = Promise.resolve();
  private trouble = 'no database is configured';
  private retryMs = firstRetryMs;
  private retry: Timer | undefined;
  private running: Promise<void> = Promise.resolve();

  constructor(
    private readonly client: StoreClient,
    private readonly clock: CenterClock,
    private readonly defects: DefectLog,
    @Inject(centerOptionsToken) private readonly options: CenterOptions,
  ) {}

  /** The location of the database; undefined when there is none. */
  get place(): string | undefined {
    return this.options.index;
  }

  onApplicationBootstrap(): void {
    const { place } = this;
    if (place === undefined) return;
    this.trouble = 'it is still opening';
    this.running = this.run(place);
  }

  async onModuleDestroy(): Promise<void> {
    this.stopping.abort();
    this.retry?.cancel();
    await this.running;
  }

  /**
   * Waits for an index that is being opened. @throws CenterError `unavailable` (rejects) when there is none.
   */
  async queries(): Promise<IndexQueries> {
    await this.within(openingMs, from(this.opening.catch(() => undefined)));
    if (this.open !== undefined) return this.open.queries;
    const message = `the search index is unavailable: ${this.trouble}; everything else works without it`;
    throw new CenterError({ code: 'unavailable', message });
  }

  /** Waits for a short time until the index has this revision. Returns whether it does. */
  async has(revision: Revision): Promise<boolean> {
    const position$ = this.open?.position$ ?? NEVER;
    return this.within(patienceMs, position$.pipe(filter((position) => position >= revision)));
  }

  /** Returns whether the observable emits in time. */
  private within(ms: number, happened$: Observable<unknown>): Promise<boolean> {
    const late$ = new Observable<false>((told) => {
      const timer = this.clock.setTimer(ms, () => told.next(false));
      return () => timer.cancel();
    });
    return firstValueFrom(merge(happened$.pipe(map(() => true)), late$));
  }

  private async run(place: string): Promise<void> {
    const { signal } = this.stopping;
    try {
      this.opening = this.openAt(place, signal);
      await this.opening;
      this.retryMs = firstRetryMs;
      await this.open?.done;
    } catch (error) {
      if (!signal.aborted) await this.fail(error, place);
    } finally {
      this.open = undefined;
    }
  }

  private async openAt(place: string, signal: AbortSignal): Promise<void> {
    // Loading the database libraries takes a second. The first page of the console does not wait for that.
    const { openIndex } = await import('./open-index.js');
    this.open = await openIndex(this.client, place, signal);
  }

  private async fail(error: unknown, place: string): Promise<void> {
    const reason = error instanceof Error ? error.message : String(error);
    if (reason !== this.reported) this.defects.report(`search and the audit log are unavailable: ${reason}`);
    this.reported = reason;
    this.trouble = reason;
    if (damaged.test(reason)) (await import('./index-database.js')).removeIndexFile(place);
    this.retry = this.clock.setTimer(this.retryMs, () => void (this.running = this.run(place)));
    this.retryMs = Math.min(lastRetryMs, 2 * this.retryMs);
  }
}
