import {
  type AuditPage,
  type AuditQuery,
  CenterClient,
  CenterError,
  type NamespaceName,
  type NamespaceState,
  type SearchResult,
} from '@conclave/center-api';
import {
  type InfiniteData,
  infiniteQueryOptions,
  MutationCache,
  QueryCache,
  QueryClient,
  queryOptions,
} from '@tanstack/react-query';
import { basePath } from './base-path.js';
import {
  draftEvents,
  instanceEvents,
  isInaccessible,
  isOutage,
  refreshed,
  releaseEvents,
  settingsIntervalMs,
} from './freshness.js';
import { reloadNamespace } from './saved-draft.js';

const authorKey = 'conclave.author';

export function authorName(): string {
  return localStorage.getItem(authorKey) ?? '';
}

export function rememberAuthor(name: string): void {
  localStorage.setItem(authorKey, name);
}

/** The client for the config center that served this page. The author is the name of the user. */
export function center(signal?: AbortSignal): CenterClient {
  return new CenterClient({
    url: basePath,
    author: { kind: 'person', name: authorName() },
    ...(signal && { fetch: (url, init) => fetch(url, { ...init, signal }) }),
  });
}

/** True if a write may or may not have been applied. */
export function isUnknownOutcome(error: unknown): boolean {
  return error instanceof CenterError && error.code === 'unknown-outcome';
}

export const queries = new QueryClient({
  mutationCache: new MutationCache({
    // The reload is not awaited: the error must appear even while the center is unavailable.
    onError: (error) => {
      if (isUnknownOutcome(error)) void queries.invalidateQueries();
    },
  }),
  queryCache: new QueryCache({
    onError: (error, query) => {
      // A page must not keep showing what was deleted, or what the user may no longer read.
      if (isInaccessible(error)) query.setState({ data: undefined });
      // The session has ended, or the store has users from now on.
      // Polls keep failing meanwhile. If each failure restarted the request, a slow response would never arrive.
      if (error instanceof CenterError && error.code === 'login-needed')
        void queries.invalidateQueries({ queryKey: ['session'] }, { cancelRefetch: false });
    },
  }),
  defaultOptions: {
    mutations: { networkMode: 'always' },
    queries: {
      // A center in the local network answers without the internet.
      networkMode: 'always',
      retry: (times, error) => isOutage(error) && times < 3,
    },
  },
});

let loginRenewal: Promise<unknown> = Promise.resolve();

/** Runs a change that ends this browser's session and begins another. Pages do not see the gap between the two. */
export async function renewLogin(change: () => Promise<void>): Promise<void> {
  const done = queries.cancelQueries({ queryKey: ['session'] }).then(change);
  loginRenewal = Promise.allSettled([done]);
  await done;
  // Requests in the gap were denied.
  await queries.invalidateQueries();
}

const releasesPerPage = 100;

const aliveMs = 10_000;
const reconnectMs = 1_000;

/** The interval at which a search is repeated while the index lacks the newest changes. */
const indexingMs = 1_000;

/** No live event reports changes to users, tokens, webhooks or locks, which the audit log also records. */
const auditMs = 5_000;

/** No live event reports what clients do. The next poll is the retry. */
const clientsMs = 2_000;
const uncached = { retry: false, gcTime: 0 } as const;

/**
 * The queries of the pages. The first part of each key is its topic, by which a write reloads the queries that it
 * waits for. Keys that begin with `/` cannot collide with names of apps.
 */
export const read = {
  session: () =>
    queryOptions({
      queryKey: ['session'],
      queryFn: () => loginRenewal.then(() => center().session()),
      ...refreshed({ events: ['names'] }),
    }),
  /** This query also shows whether the center answers. So it is repeated regularly, and fails at once. */
  envs: () =>
    queryOptions({
      queryKey: ['names', 'envs'],
      // A dead machine leaves its connections open, so only a time limit reveals it.
      queryFn: () => center(AbortSignal.timeout(aliveMs)).envs(),
      retry: false,
      ...refreshed({
        events: releaseEvents,
        intervalMs: ({ error }) => (error === null ? aliveMs : reconnectMs),
      }),
    }),
  apps: () =>
    queryOptions({
      queryKey: ['names', 'apps'],
      queryFn: () => center().apps(),
      ...refreshed({ events: releaseEvents }),
    }),
  namespaces: (env: string, app?: string) =>
    queryOptions({
      queryKey: ['config', env, '/all', app],
      queryFn: () => center().namespaces(env, app),
      ...refreshed({ events: draftEvents, env }),
    }),
  namespace: (name: NamespaceName) =>
    queryOptions({
      queryKey: ['config', name.env, name.app, name.namespace],
      queryFn: ({ client, queryKey }) =>
        reloadNamespace(
          () => client.getQueryData<NamespaceState>(queryKey),
          (known) => center().namespace(name, known),
        ),
      ...refreshed({ events: draftEvents, env: name.env }),
    }),
  effectiveDraft: (name: NamespaceName) =>
    queryOptions({
      queryKey: ['config', name.env, name.app, name.namespace, 'effective'],
      queryFn: () => center().effective(name, 'draft'),
      ...refreshed({ events: draftEvents, env: name.env }),
    }),
  releases: (name: NamespaceName, changed = '') =>
    infiniteQueryOptions({
      queryKey: ['config', name.env, name.app, name.namespace, 'releases', changed],
      queryFn: ({ pageParam: before }) =>
        center().releases(name, {
          limit: releasesPerPage,
          ...(before && { before }),
          ...(changed && { changed }),
        }),
      initialPageParam: undefined as string | undefined,
      getNextPageParam: (page) => (page.length === releasesPerPage ? page.at(-1)?.release : undefined),
      ...refreshed({ events: releaseEvents, env: name.env }),
    }),
  verdict: (name: NamespaceName, release?: string) =>
    queryOptions({
      queryKey: ['config', name.env, name.app, name.namespace, 'verdict', release],
      queryFn: async () => (await center().verdict(name, release)) ?? null,
      ...refreshed({ events: releaseEvents, env: name.env }),
    }),
  envPolicy: (env: string) =>
    queryOptions({
      queryKey: ['names', 'policy', env],
      queryFn: () => center().envPolicy(env),
      ...refreshed({ events: ['names'], intervalMs: settingsIntervalMs }),
    }),
  release: (name: NamespaceName, release: string, against?: string) =>
    queryOptions({
      queryKey: ['release', name.env, name.app, name.namespace, release, against],
      queryFn: () => center().releaseDetail(name, release, against),
      ...refreshed({ events: releaseEvents, env: name.env }),
    }),
  audit: (query: AuditQuery) =>
    infiniteQueryOptions({
      queryKey: ['config', query.env, '/audit', query],
      queryFn: ({ pageParam: before }) =>
        center().audit({ ...query, ...(before === undefined ? {} : { before }) }),
      initialPageParam: undefined as string | undefined,
      getNextPageParam: ({ entries, hasMore }) => (hasMore ? entries.at(-1)?.id : undefined),
      // The center has already waited for its index. So the page shows the error, and asks again later.
      retry: false,
      ...refreshed<InfiniteData<AuditPage>>({
        events: draftEvents,
        // Each poll reads all loaded pages.
        intervalMs: ({ data }) =>
          data?.pages[0]?.isIndexing === true ? indexingMs : auditMs * (data?.pages.length ?? 1),
      }),
    }),
  search: (env: string, text: string, limit: number) =>
    queryOptions({
      queryKey: ['config', env, '/search', text, limit],
      queryFn: () => center().search({ text, env, limit }),
      // Names are found without this answer. So the error is shown at once, and says what is missing.
      retry: false,
      gcTime: 60_000,
      ...refreshed<SearchResult>({
        events: draftEvents,
        env,
        intervalMs: ({ data }) => (data?.isIndexing === true ? indexingMs : undefined),
      }),
    }),
  progress: (env: string, only?: string | readonly string[]) =>
    queryOptions({
      queryKey: ['instances', env, 'progress', only],
      queryFn: () => center().allProgress(env, only),
      ...refreshed({ events: instanceEvents, env }),
    }),
  trials: (env: string) =>
    queryOptions({
      queryKey: ['instances', env, 'trials'],
      queryFn: () => center().trials(env),
      ...refreshed({ events: [...instanceEvents, 'draft'], env, intervalMs: 10_000 }),
    }),
  users: () =>
    queryOptions({
      queryKey: ['users'],
      queryFn: () => center().users.list(),
      ...refreshed({ intervalMs: settingsIntervalMs }),
    }),
  securing: () =>
    queryOptions({
      queryKey: ['securing'],
      queryFn: () => center().securing(),
      ...refreshed({ intervalMs: clientsMs }),
      ...uncached,
    }),
  appTokens: () =>
    queryOptions({
      queryKey: ['tokens'],
      queryFn: () => center().appTokens(),
      ...refreshed({ intervalMs: clientsMs }),
      ...uncached,
    }),
  appRights: (env: string, app: string) =>
    queryOptions({
      queryKey: ['rights', env, app],
      queryFn: () => center().appRights(env, app),
      ...refreshed({ intervalMs: clientsMs }),
      ...uncached,
    }),
};
