import { type InstancePage, type RejectedLogins } from '@conclave/center-api';
import { useQuery, type UseQueryResult } from '@tanstack/react-query';
import { useParams } from '@tanstack/react-router';
import { center } from './center.js';
import { refreshed } from './freshness.js';
import { useInstancePage } from './instance-queries.js';

export interface AppName {
  readonly env: string;
  readonly app: string;
}

/** Rejected logins cause no live event. */
const intervalMs = 10_000;

export function useAppName(): AppName {
  const { env = '', app = '' } = useParams({ strict: false });
  return { env, app };
}

/** The numbers and states of the running and missing instances, without a list. */
export function useFleet(env: string, app: string): UseQueryResult<InstancePage> {
  return useInstancePage({ env, app, limit: 0 });
}

export function useRejectedLogins(env: string, app?: string): UseQueryResult<RejectedLogins> {
  const queryFn = (): Promise<RejectedLogins> => center().incidents.rejectedLogins(env, app);
  return useQuery({ queryKey: ['rejected-logins', env, app], queryFn, ...refreshed({ intervalMs }) });
}
