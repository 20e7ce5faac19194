import { type LiveEvent } from '@conclave/center-api';
import { type Query, type QueryClient } from '@tanstack/react-query';
import { type EventKind } from './freshness.js';
import { type PacerClock, ReloadPacer } from './reload-pacer.js';

type Selection = (query: Query) => boolean;

/** Reloads the queries that declare a live event. Reports are paced, and all other events are shown at once. */
export class LiveQueries {
  private readonly outdated: Selection[] = [];
  private readonly changes: ReloadPacer;
  /** By the app of the queries, so that a busy app does not delay another one. Undefined: those about all apps. */
  private readonly reports = new Map<string | undefined, ReloadPacer>();

  constructor(
    private readonly queries: QueryClient,
    private readonly clock: PacerClock,
  ) {
    this.changes = new ReloadPacer(clock, () => {
      const outdated = this.outdated.splice(0);
      return this.reload((query) => outdated.some((isOutdated) => isOutdated(query)));
    });
  }

  receive({ kind, app }: LiveEvent): void {
    if (kind === 'instances') return this.receiveReport(app);
    // The first reports about a release are the ones that its author waits for.
    if (kind === 'config') this.endPauses();
    const isOutdated: Selection = (query) => declares(query, kind);
    if (kind === 'names') this.dropUnused(isOutdated);
    this.invalidate(isOutdated);
  }

  /** Reloads the selected queries as if any event had arrived, because their events may have been missed. */
  catchUp(isSelected: Selection): void {
    const isOutdated: Selection = (query) => query.meta?.events !== undefined && isSelected(query);
    this.dropUnused(isOutdated);
    this.invalidate(isOutdated);
  }

  endPauses(): void {
    for (const pacer of this.reports.values()) pacer.reset();
  }

  private receiveReport(app: string | undefined): void {
    const cached = this.queries
      .getQueryCache()
      .findAll({ predicate: (query) => declares(query, 'instances') });
    for (const owner of new Set(cached.map(({ meta }) => meta?.app)))
      if (owner === undefined || app === undefined || owner === app) this.pacerOf(owner).notify();
  }

  /** A page shows a cached response while it reloads. That must not bring back the values of a purged object. */
  private dropUnused(isOutdated: Selection): void {
    this.queries.removeQueries({
      fetchStatus: 'idle',
      predicate: (query) => query.getObserversCount() === 0 && isOutdated(query),
    });
  }

  private invalidate(predicate: Selection): void {
    // A query that starts after this moment already includes the change.
    const earlier = new Set<Query>(this.queries.getQueryCache().findAll({ predicate }));
    if (earlier.size === 0) return;
    this.outdated.push((query) => earlier.has(query) && predicate(query));
    this.changes.reset();
    this.changes.notify();
  }

  private pacerOf(app: string | undefined): ReloadPacer {
    const isOutdated: Selection = (query) => declares(query, 'instances') && query.meta?.app === app;
    const pacer = this.reports.get(app) ?? new ReloadPacer(this.clock, () => this.reload(isOutdated));
    this.reports.set(app, pacer);
    return pacer;
  }

  private async reload(predicate: Selection): Promise<void> {
    // Invalidation does not restart a query's first request, whose response may be older than the event.
    const loading = this.queries
      .getQueryCache()
      .findAll({ predicate, fetchStatus: 'fetching' })
      .filter(({ state }) => state.data === undefined);
    await this.queries.invalidateQueries({ predicate });
    if (loading.length > 0)
      await this.queries.invalidateQueries({
        predicate: (query) => loading.includes(query) && predicate(query),
      });
  }
}

function declares({ meta }: Query, kind: EventKind): boolean {
  return meta?.events?.includes(kind) === true;
}
