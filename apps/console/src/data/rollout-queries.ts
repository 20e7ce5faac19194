import { type Rollout } from '@conclave/center-api';
import { queryOptions } from '@tanstack/react-query';
import { center, queries } from './center.js';
import { draftEvents, refreshed } from './freshness.js';

export function isActive({ endedAt }: Rollout): boolean {
  return endedAt === undefined;
}

/** True while some content of an aborted rollout is not back in its draft. */
export function hasFrozenContent({ documents }: Rollout): boolean {
  return documents.some(({ frozen }) => frozen !== undefined);
}

function canChange(rollout: Rollout): boolean {
  return isActive(rollout) || hasFrozenContent(rollout) || rollout.remaining !== undefined;
}

/** A start and an end change gray releases, which causes a live event. Progress in between is polled. */
export const rolloutsQuery = (env: string) =>
  queryOptions({
    queryKey: ['config', env, '/rollouts'],
    queryFn: () => center().rollouts.list(env),
    ...refreshed<readonly Rollout[]>({
      events: draftEvents,
      env,
      intervalMs: ({ data }) => (data?.some(canChange) === true ? 3_000 : undefined),
    }),
  });

export const rolloutQuery = (env: string, id: string) =>
  queryOptions({
    queryKey: ['config', env, '/rollouts', id],
    queryFn: () => center().rollouts.get({ env, id }),
    ...refreshed<Rollout>({
      events: draftEvents,
      env,
      intervalMs: ({ data }) => (data !== undefined && canChange(data) ? 1_000 : undefined),
    }),
  });

export function reloadRollouts(): Promise<void> {
  return queries.invalidateQueries({ queryKey: ['config'] });
}
