import { CenterError, type LiveEvent } from '@conclave/center-api';

/** When a query's response becomes outdated. It needs events, an interval, or both. */
export type Freshness<Data> = Scope &
  (
    | { readonly events: readonly EventKind[]; readonly intervalMs?: Interval<Data> }
    | { readonly events?: undefined; readonly intervalMs: Interval<Data> }
  );

export type EventKind = LiveEvent['kind'];

interface Scope {
  /** Live events cover only the open environment, so a query about another one is polled. */
  readonly env?: string | undefined;
  /** Set it if only this app's instance reports can change the response. */
  readonly app?: string | undefined;
}

/** A function returns undefined while the events are sufficient. */
type Interval<Data> = number | ((state: QueryState<Data>) => number | undefined);

interface QueryState<Data> {
  readonly data: Data | undefined;
  readonly error: Error | null;
  readonly dataUpdatedAt: number;
}

interface CachedQuery<Data> {
  readonly state: QueryState<Data>;
  getObserversCount(): number;
}

export type QueryEvents = Scope & { readonly events?: readonly EventKind[] | undefined };

declare module '@tanstack/react-query' {
  interface Register {
    queryMeta: QueryEvents & Record<string, unknown>;
  }
}

interface RefreshOptions<Data> {
  readonly meta: QueryEvents & Record<string, unknown>;
  readonly refetchInterval: (query: CachedQuery<Data>) => number | false;
  readonly staleTime: (query: CachedQuery<Data>) => number;
  readonly refetchOnMount: (query: CachedQuery<Data>) => true | 'always';
}

/** For environments, apps and namespaces, and for releases. */
export const releaseEvents: readonly EventKind[] = ['names', 'config'];
/** For responses that also depend on drafts. */
export const draftEvents: readonly EventKind[] = [...releaseEvents, 'draft'];
/** For responses that also depend on the reports of instances. */
export const instanceEvents: readonly EventKind[] = [...releaseEvents, 'instances'];

/** The interval for settings that have no live event, and rarely change. */
export const settingsIntervalMs = 10_000;
/** Components that appear within this time share one response. */
export const sharedMs = 1_000;
const outageRetryMs = 5_000;

/** The options that keep a query current. Every query spreads either these or {@link snapshot}. */
export function refreshed<Data = unknown>({
  intervalMs,
  ...meta
}: Freshness<Data>): NoInfer<RefreshOptions<Data>> {
  const intervalOf = ({ state }: CachedQuery<Data>): number | undefined =>
    typeof intervalMs === 'function' ? intervalMs(state) : intervalMs;
  return {
    meta,
    refetchInterval: (query) => {
      const { error } = query.state;
      // A change of roles reloads every query, and an event reports an object's return. Without events, only a poll finds it.
      const awaitsReturn = meta.events === undefined && hasCode(error, 'not-found');
      if (isInaccessible(error) && !awaitsReturn) return false;
      // The end of an outage causes no event.
      return intervalOf(query) ?? (isOutage(error) && outageRetryMs);
    },
    staleTime: (query) => intervalOf(query) ?? Infinity,
    // Nothing polls a query while no component shows it, so the first component reloads it.
    refetchOnMount: (query) =>
      intervalOf(query) !== undefined &&
      query.getObserversCount() <= 1 &&
      Date.now() - query.state.dataUpdatedAt > sharedMs
        ? 'always'
        : true,
  };
}

/** The options of a query that must not change while the user reads it. It is dropped when nothing shows it. */
export const snapshot = { staleTime: Infinity, gcTime: 0 } as const;

/** Makes `fetchQuery` ignore the cached response, for a check right before a write. */
export const readAnew = { staleTime: 0 } as const;

/** True if the object no longer exists, or the user may no longer read it. */
export function isInaccessible(error: unknown): boolean {
  return hasCode(error, 'not-found') || hasCode(error, 'forbidden');
}

export function isOutage(error: unknown): boolean {
  return hasCode(error, 'unavailable');
}

function hasCode(error: unknown, code: CenterError['code']): boolean {
  return error instanceof CenterError && error.code === code;
}
