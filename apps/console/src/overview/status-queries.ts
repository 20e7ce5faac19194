import { type EnvStatus, type Status } from '@conclave/center-api';
import { useQuery, type UseQueryResult } from '@tanstack/react-query';
import { useEffect } from 'react';
import { center, queries } from '../center.js';

/** Live events cover only releases and instances, and only in the open environment. The next poll is the retry. */
const polled = { retry: false, staleTime: 0 } as const;

export function useStatus(env: string): UseQueryResult<Status> {
  const status = useQuery({
    queryKey: ['instances', env, 'status'],
    queryFn: () => center().incidents.status(env),
    refetchInterval: 5_000,
    ...polled,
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

/** Every page loads this for the environment selector, so only a page that shows it in full polls more often. */
export function useAllStatus(refetchInterval = 60_000): UseQueryResult<Status> {
  return useQuery({
    queryKey: ['status'],
    queryFn: () => center().incidents.status(),
    refetchInterval,
    ...polled,
  });
}

export function toneOfIssues(issues: EnvStatus['issues']): string {
  if (issues.length === 0) return 'good';
  return issues.some(({ severity }) => severity === 'error') ? 'bad' : 'warn';
}
