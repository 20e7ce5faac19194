import { queryOptions } from '@tanstack/react-query';
import { center } from '../../data/center.js';
import { refreshed } from '../../data/freshness.js';

/** No live event reports deliveries, so this polls. */
export const webhooksQuery = () =>
  queryOptions({
    queryKey: ['webhooks'],
    queryFn: () => center().webhooks.list(),
    ...refreshed({ intervalMs: 2_000 }),
    gcTime: 0,
  });
