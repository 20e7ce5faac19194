import { type Approvals, CenterError, type ConfigRole } from '@conclave/center-api';
import { queryOptions, useQuery } from '@tanstack/react-query';
import { useNavigate } from '@tanstack/react-router';
import { useEffect } from 'react';
import { center, queries } from './center.js';
import { draftEvents, refreshed, settingsIntervalMs } from './freshness.js';

/** Decisions cause no live event, so they are polled. */
const pollMs = 5_000;

export const approvalsQuery = (env: string) =>
  queryOptions({
    queryKey: ['config', env, '/approvals'],
    queryFn: () => center().approvals.list(env),
    ...refreshed<Approvals>({
      events: draftEvents,
      intervalMs: ({ data }) => (data?.isProtected === true ? pollMs : settingsIntervalMs),
    }),
  });

export const reviewQuery = (env: string, id: string) =>
  queryOptions({
    queryKey: ['config', env, '/approvals', id],
    queryFn: () => center().approvals.get({ env, id }),
    ...refreshed({ events: draftEvents, intervalMs: pollMs }),
  });

export function reloadApprovals(): Promise<void> {
  return queries.invalidateQueries({ queryKey: ['config'] });
}

export function useIsProtected(env: string | undefined): boolean {
  return useQuery({ ...approvalsQuery(env ?? ''), enabled: env !== undefined }).data?.isProtected === true;
}

/** The role that the release page needs. In a protected environment, an editor can request approval. */
export function useRequestRole(env: string | undefined): ConfigRole {
  return useIsProtected(env) ? 'editor' : 'releaser';
}

/** Open requests, releases that bypassed approval, and emergency restores that await a review. */
export function useApprovalsToWatch(env = ''): Approvals & { readonly count: number } {
  const { data } = useQuery({ ...approvalsQuery(env), enabled: env !== '' });
  const { isProtected = false, requests = [], unapproved = [], emergencies = [] } = data ?? {};
  const open = requests.filter(({ state }) => state === 'pending' || state === 'approved');
  const count = open.length + unapproved.length + emergencies.length;
  return { env, isProtected, requests: open, unapproved, emergencies, count };
}

/** Opens the request when a release, rollback, trial or rollout on any page needs approval. */
export function useApprovalRedirect(env: string | undefined): void {
  const navigate = useNavigate();
  useEffect(
    () =>
      queries.getMutationCache().subscribe((event) => {
        const error: unknown =
          event.type === 'updated' && event.action.type === 'error' && event.action.error;
        if (env === undefined || !(error instanceof CenterError) || error.approval === undefined) return;
        void reloadApprovals();
        void navigate({ to: '/$env/-/approvals/$id', params: { env, id: error.approval } });
      }),
    [env, navigate],
  );
}
