import { queryOptions } from '@tanstack/react-query';
import { center } from '../center.js';

// Live events need quorum and do not cover members, so these queries poll. The next poll is their retry.
const polled = { retry: false, staleTime: 0 } as const;

export const clusterQuery = (intervalMs: number) =>
  queryOptions({
    queryKey: ['cluster'],
    queryFn: () => center().cluster(),
    refetchInterval: intervalMs,
    ...polled,
  });

export const metricsQuery = () =>
  queryOptions({
    queryKey: ['cluster', 'metrics'],
    queryFn: () => center().clusterMetrics(),
    refetchInterval: 5_000,
    ...polled,
  });
