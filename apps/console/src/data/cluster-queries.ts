import { queryOptions } from '@tanstack/react-query';
import { center } from './center.js';
import { refreshed } from './freshness.js';

const timeoutMs = 15_000;

// Live events need quorum and do not cover members, so these queries poll. The next poll is their retry.
export const clusterQuery = (intervalMs: number) =>
  queryOptions({
    queryKey: ['cluster'],
    // A dead machine leaves its connections open, so only a time limit reveals it.
    queryFn: () => center(AbortSignal.timeout(timeoutMs)).cluster(),
    ...refreshed({ intervalMs }),
    retry: false,
  });

export const metricsQuery = () =>
  queryOptions({
    queryKey: ['cluster', 'metrics'],
    queryFn: () => center().clusterMetrics(),
    ...refreshed({ intervalMs: 5_000 }),
    retry: false,
  });
