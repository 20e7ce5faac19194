import { type Status, type StatusIssue } from '@conclave/center-api';
import { useQuery, type UseQueryResult } from '@tanstack/react-query';
import { useEffect } from 'react';
import { center, queries } from './center.js';
import { instanceEvents, refreshed, sharedMs } from './freshness.js';

/** The status of all environments, as every page loads it for the environment selector. The next poll is the retry. */
export function useOccasionalStatus(): UseQueryResult<Status> {
  return useQuery({
    queryKey: ['status'],
    queryFn: () => center().incidents.status(),
    ...refreshed({ intervalMs: 60_000 }),
    retry: false,
  });
}

/**
 * For a page that can give an all-clear. It refreshes the selector's query, so that the page has only one request, and
 * it never starts with an old response. Live events cover only releases and instances, and only in the open environment.
 */
export function useStatus(): UseQueryResult<Status> {
  const shared = useOccasionalStatus();
  const status = useQuery({
    queryKey: ['instances', '/status'],
    queryFn: async () => (await shared.refetch({ throwOnError: true })).data!,
    initialData: () =>
      shared.isSuccess && Date.now() - shared.dataUpdatedAt < sharedMs ? shared.data : undefined,
    ...refreshed({ events: instanceEvents, intervalMs: 5_000 }),
    retry: false,
    gcTime: 0,
  });
  const { refetch } = status;
  // A user's own review or decision must show at once.
  useEffect(
    () =>
      queries.getMutationCache().subscribe((event) => {
        if (event.type === 'updated' && event.action.type === 'success') void refetch();
      }),
    [refetch],
  );
  return status;
}

export function toneOfIssues(issues: readonly Pick<StatusIssue, 'severity'>[]): string {
  if (issues.length === 0) return '';
  return issues.some(({ severity }) => severity === 'error') ? 'bad' : 'warn';
}
