import {
  type AuditQuery,
  CenterClient,
  CenterError,
  type LiveEvent,
  type NamespaceName,
} from '@conclave/center-api';
import {
  infiniteQueryOptions,
  MutationCache,
  QueryCache,
  QueryClient,
  queryOptions,
} from '@tanstack/react-query';
import { basePath } from './base-path.js';
import { liveKinds, LiveQueries } from './live-queries.js';
import { type PacerClock } from './reload-pacer.js';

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
    // The session has ended, or the store has users from now on.
    onError: (error) => {
      // Polls keep failing meanwhile. If each failure restarted the request, a slow response would never arrive.
      if (error instanceof CenterError && error.code === 'login-needed')
        void queries.invalidateQueries({ queryKey: ['session'] }, { cancelRefetch: false });
    },
  }),
  defaultOptions: {
    mutations: { networkMode: 'always' },
    queries: {
      // Answers do not expire. Live events report changes.
      staleTime: Number.POSITIVE_INFINITY,
      // A center in the local network answers without the internet.
      networkMode: 'always',
      retry: (times, error) => error instanceof CenterError && error.code === 'unavailable' && times < 3,
    },
  },
});

const aliveMs = 10_000;
const reconnectMs = 1_000;

/** The interval at which a search is repeated while the index lacks the newest changes. */
const indexingMs = 1_000;

const repeated = { refetchInterval: 2_000, retry: false, gcTime: 0 } as const;

/**
 * The queries of the pages. The first part of each key is the kind of live event that makes the answer
 * outdated. Keys that begin with `/` cannot collide with names of apps.
 */
export const read = {
  session: () => queryOptions({ queryKey: ['session'], queryFn: () => center().session() }),
  /** This query also shows whether the center answers. So it is repeated regularly, and fails at once. */
  envs: () =>
    queryOptions({
      queryKey: ['names', 'envs'],
      // A dead machine leaves its connections open, so only a time limit reveals it.
      queryFn: () => center(AbortSignal.timeout(aliveMs)).envs(),
      retry: false,
      refetchInterval: ({ state }) => (state.status === 'error' ? reconnectMs : aliveMs),
    }),
  apps: () => queryOptions({ queryKey: ['names', 'apps'], queryFn: () => center().apps() }),
  namespaces: (env: string, app?: string) =>
    queryOptions({ queryKey: ['config', env, '/all', app], queryFn: () => center().namespaces(env, app) }),
  namespace: (name: NamespaceName) =>
    queryOptions({
      queryKey: ['config', name.env, name.app, name.namespace],
      queryFn: () => center().namespace(name),
    }),
  effectiveDraft: (name: NamespaceName) =>
    queryOptions({
      queryKey: ['config', name.env, name.app, name.namespace, 'effective'],
      queryFn: () => center().effective(name, 'draft'),
    }),
  releases: (name: NamespaceName, changed = '') =>
    queryOptions({
      queryKey: ['config', name.env, name.app, name.namespace, 'releases', changed],
      queryFn: () => center().releases(name, { limit: 100, ...(changed === '' ? {} : { changed }) }),
    }),
  verdict: (name: NamespaceName, release?: string) =>
    queryOptions({
      queryKey: ['config', name.env, name.app, name.namespace, 'verdict', release],
      queryFn: async () => (await center().verdict(name, release)) ?? null,
    }),
  envPolicy: (env: string) =>
    queryOptions({ queryKey: ['names', 'policy', env], queryFn: () => center().envPolicy(env) }),
  release: (name: NamespaceName, release: string, against?: string) =>
    queryOptions({
      queryKey: ['release', name.env, name.app, name.namespace, release, against],
      queryFn: () => center().releaseDetail(name, release, against),
    }),
  activity: (env: string) =>
    queryOptions({
      queryKey: ['config', env, '/activity'],
      queryFn: () => center().activity(env, { limit: 30 }),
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
      refetchInterval: ({ state: { status, data } }) =>
        status === 'error' ? aliveMs : data?.pages[0]?.isIndexing === true ? indexingMs : false,
    }),
  search: (env: string, text: string) =>
    queryOptions({
      queryKey: ['config', env, '/search', text],
      queryFn: () => center().search({ text, env }),
      // Names are found without this answer. So the error is shown at once, and says what is missing.
      retry: false,
      gcTime: 60_000,
      refetchInterval: ({ state }) => (state.data?.isIndexing === true ? indexingMs : false),
    }),
  progress: (env: string, only?: string | readonly string[]) =>
    queryOptions({
      queryKey: ['instances', env, 'progress', only],
      queryFn: () => center().allProgress(env, only),
    }),
  trials: (env: string) =>
    queryOptions({ queryKey: ['instances', env, 'trials'], queryFn: () => center().trials(env) }),
  // No live event reports changes to users.
  users: () => queryOptions({ queryKey: ['users'], queryFn: () => center().users.list(), staleTime: 0 }),
  // No live event tells what clients do. So these are repeated while their page is open.
  securing: () => queryOptions({ queryKey: ['securing'], queryFn: () => center().securing(), ...repeated }),
  appTokens: () => queryOptions({ queryKey: ['tokens'], queryFn: () => center().appTokens(), ...repeated }),
  appRights: (env: string, app: string) =>
    queryOptions({
      queryKey: ['rights', env, app],
      queryFn: () => center().appRights(env, app),
      ...repeated,
    }),
};

const clock: PacerClock = {
  now: () => performance.now(),
  setTimer: (ms, callback) => {
    const timer = window.setTimeout(callback, ms);
    return () => window.clearTimeout(timer);
  },
};

/** Without an open WebSocket, for example behind a proxy that does not forward it, a visible page polls. */
const pollMs = 5_000;
const reconnectMsMax = 30_000;

/** Keeps the displayed data up to date. Returns a function that ends it. */
export function follow(env: string): () => void {
  const live = new LiveQueries(queries, clock);
  let socket: WebSocket | undefined;
  let isOver = false;
  let retryMs = reconnectMs;
  // The reports that follow a user's own action must not wait.
  const unsubscribe = queries.getMutationCache().subscribe((event) => {
    if (event.type === 'updated' && event.action.type === 'success') live.endPauses();
  });
  const connect = (isFirst: boolean): void => {
    const address = new URL(`${basePath}/api/v1/live?env=${encodeURIComponent(env)}`, location.href);
    address.protocol = address.protocol.replace('http', 'ws');
    socket = new WebSocket(address);
    socket.onopen = () => {
      retryMs = reconnectMs;
      // After a lost connection everything is read again, because events were missed.
      if (!isFirst) live.invalidate(liveKinds);
    };
    socket.onmessage = ({ data }) => live.receive(JSON.parse(String(data)) as LiveEvent);
    socket.onclose = () => {
      if (isOver) return;
      // The center also closes the connection when the login ends or its roles change.
      live.invalidate(['names', 'session']);
      window.setTimeout(() => isOver || connect(false), retryMs);
      retryMs = Math.min(2 * retryMs, reconnectMsMax);
    };
  };
  connect(true);
  const polling = window.setInterval(() => {
    if (socket?.readyState !== WebSocket.OPEN && !document.hidden) live.invalidate(liveKinds);
  }, pollMs);
  return () => {
    isOver = true;
    unsubscribe();
    window.clearInterval(polling);
    socket?.close();
  };
}
