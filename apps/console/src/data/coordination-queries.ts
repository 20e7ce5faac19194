import {
  type ElectionDetail,
  type NamePage,
  type NameQuery,
  type Queue,
  type QueueQuery,
  type ScheduledJob,
  type ScheduledJobDetail,
  type ServiceEndpoint,
} from '@conclave/center-api';
import { keepPreviousData, queryOptions, useQuery, type UseQueryResult } from '@tanstack/react-query';
import { useParams } from '@tanstack/react-router';
import { center } from './center.js';
import { refreshed } from './freshness.js';
import { type NamesSearch } from './names-search.js';

export type QueuePage = 'locks' | 'elections';

/** The tabs of "Locks and leaders", in their order. */
export const namePages = ['locks', 'elections', 'jobs', 'services'] as const;
export type NamesPage = (typeof namePages)[number];

/** Locks change too often for live events, so a visible page polls. */
const intervalMs = 2_000;
const uncached = { retry: false, gcTime: 0 } as const;

type Scope = Pick<NameQuery, 'env' | 'app' | 'limit'>;

/** The environment in the URL, or one app of it. */
export function usePageScope(): Scope {
  const { env = '', app } = useParams({ strict: false });
  return app === undefined ? { env } : { env, app };
}

function queryOf(scope: Scope, { filter, after }: NamesSearch): NameQuery {
  return {
    ...scope,
    ...(filter === undefined ? {} : { text: filter }),
    ...(after === undefined ? {} : { after }),
  };
}

export function useQueues(
  page: QueuePage,
  scope: Scope & Pick<QueueQuery, 'holder'>,
  search: NamesSearch,
): UseQueryResult<NamePage<Queue>> {
  const query = { ...queryOf(scope, search), contended: search.contended === true };
  const queryFn = (): Promise<NamePage<Queue>> => center().coordination[page](query);
  return useQuery({
    queryKey: ['coordination', page, query],
    queryFn,
    placeholderData: keepPreviousData,
    ...refreshed({ intervalMs }),
    ...uncached,
  });
}

export const queueQuery = (page: QueuePage, id: string) =>
  queryOptions({
    queryKey: ['coordination', page, id],
    queryFn: (): Promise<Queue | ElectionDetail> =>
      center().coordination[page === 'locks' ? 'lock' : 'election'](id),
    ...refreshed({ intervalMs }),
    ...uncached,
  });

export function useServices(scope: Scope, search: NamesSearch): UseQueryResult<NamePage<ServiceEndpoint>> {
  const query = queryOf(scope, search);
  const queryFn = (): Promise<NamePage<ServiceEndpoint>> => center().coordination.services(query);
  return useQuery({
    queryKey: ['coordination', 'services', query],
    queryFn,
    placeholderData: keepPreviousData,
    ...refreshed({ intervalMs }),
    ...uncached,
  });
}

export function useJobs(scope: Scope, search: NamesSearch): UseQueryResult<NamePage<ScheduledJob>> {
  const query = { ...queryOf(scope, search), problems: search.problems === true };
  const queryFn = (): Promise<NamePage<ScheduledJob>> => center().scheduledJobs.list(query);
  return useQuery({
    queryKey: ['coordination', 'jobs', query],
    queryFn,
    placeholderData: keepPreviousData,
    ...refreshed({ intervalMs }),
    ...uncached,
  });
}

export function useJob(id: string): UseQueryResult<ScheduledJobDetail> {
  const queryFn = (): Promise<ScheduledJobDetail> => center().scheduledJobs.job(id);
  return useQuery({
    queryKey: ['coordination', 'jobs', id],
    queryFn,
    ...refreshed({ intervalMs }),
    ...uncached,
  });
}

/** The number of entries on each tab. A list that fails has no count, and its own page shows the error. */
export function useNameCounts(scope: Scope): UseQueryResult<ReadonlyMap<string, number>> {
  const query = { ...scope, limit: 1 };
  const countOf = async (page: NamesPage): Promise<readonly [NamesPage, number]> => {
    const { coordination, scheduledJobs } = center();
    const { total } = await (page === 'jobs' ? scheduledJobs.list(query) : coordination[page](query));
    return [page, total];
  };
  const queryFn = async (): Promise<ReadonlyMap<string, number>> => {
    const results = await Promise.allSettled(namePages.map(countOf));
    return new Map(results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : [])));
  };
  return useQuery({
    queryKey: ['coordination', 'counts', scope],
    queryFn,
    ...refreshed({ intervalMs: 5_000 }),
    ...uncached,
  });
}
