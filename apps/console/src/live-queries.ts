import { type LiveEvent } from '@conclave/center-api';
import { type Query, type QueryClient } from '@tanstack/react-query';
import { type PacerClock, ReloadPacer } from './reload-pacer.js';

/** The kinds of queries that each event makes outdated. */
const touched: Readonly<Record<LiveEvent['kind'], readonly string[]>> = {
  names: ['names', 'config'],
  config: ['config', 'instances', 'names'],
  draft: ['config'],
  instances: ['instances'],
};
export const liveKinds: readonly string[] = [...new Set(Object.values(touched).flat())];

/**
 * Options for a query that depends on the reports of only one app. Progress and declared keys do not qualify, because
 * other apps' instances can read a namespace.
 */
export function aboutApp(app: string | undefined): { readonly meta: { readonly app: string | undefined } } {
  return { meta: { app } };
}

/** Reloads the queries that live events make outdated. Reports are paced, and all other events are shown at once. */
export class LiveQueries {
  private readonly outdated = new Set<unknown>();
  private readonly changes: ReloadPacer;
  /** By the app of the queries, so that a busy app does not delay another one. Undefined: those about all apps. */
  private readonly reports = new Map<unknown, ReloadPacer>();

  constructor(
    private readonly queries: QueryClient,
    private readonly clock: PacerClock,
  ) {
    this.changes = new ReloadPacer(clock, () => {
      const kinds = new Set(this.outdated);
      this.outdated.clear();
      return this.reload(({ queryKey }) => kinds.has(queryKey[0]));
    });
  }

  receive({ kind, app }: LiveEvent): void {
    if (kind !== 'instances') {
      // The first reports about a release are the ones that its author waits for.
      if (kind === 'config') this.endPauses();
      return this.invalidate(touched[kind] ?? []);
    }
    const cached = this.queries.getQueryCache().findAll({ queryKey: [kind] });
    for (const owner of new Set(cached.map(appOf)))
      if (owner === undefined || app === undefined || owner === app) this.pacerOf(owner).notify();
  }

  invalidate(kinds: readonly string[]): void {
    for (const kind of kinds) this.outdated.add(kind);
    this.changes.reset();
    this.changes.notify();
  }

  endPauses(): void {
    for (const pacer of this.reports.values()) pacer.reset();
  }

  private pacerOf(app: unknown): ReloadPacer {
    const isOutdated = (query: Query): boolean => query.queryKey[0] === 'instances' && appOf(query) === app;
    const pacer = this.reports.get(app) ?? new ReloadPacer(this.clock, () => this.reload(isOutdated));
    this.reports.set(app, pacer);
    return pacer;
  }

  private async reload(predicate: (query: Query) => boolean): Promise<void> {
    // Invalidation does not restart a query's first request, whose response may be older than the event.
    const loading = this.queries
      .getQueryCache()
      .findAll({ predicate, fetchStatus: 'fetching' })
      .filter(({ state }) => state.data === undefined);
    await this.queries.invalidateQueries({ predicate });
    if (loading.length > 0)
      await this.queries.invalidateQueries({ predicate: (query) => loading.includes(query) });
  }
}

function appOf({ meta }: Query): unknown {
  return meta?.['app'];
}
