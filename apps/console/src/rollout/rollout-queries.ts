import { type Rollout } from '@conclave/center-api';
import { queryOptions } from '@tanstack/react-query';
import { center, queries } from '../center.js';

export function isActive({ endedAt }: Rollout): boolean {
  return endedAt === undefined;
}

/** A start and an end change gray releases, which causes a live event. Progress in between is polled. */
export const rolloutsQuery = (env: string) =>
  queryOptions({
    queryKey: ['config', env, '/rollouts'],
    queryFn: () => center().rollouts.list(env),
    refetchInterval: ({ state }) => (state.data?.some(isActive) === true ? 3_000 : false),
  });

export const rolloutQuery = (env: string, id: string) =>
  queryOptions({
    queryKey: ['config', env, '/rollouts', id],
    queryFn: () => center().rollouts.get({ env, id }),
    refetchInterval: ({ state }) => (state.data !== undefined && isActive(state.data) ? 1_000 : false),
  });

export function reloadRollouts(): Promise<void> {
  return queries.invalidateQueries({ queryKey: ['config'] });
}
