import { type Instance, type RejectedLogins } from '@conclave/center-api';
import { useQuery, type UseQueryResult } from '@tanstack/react-query';
import { useParams } from '@tanstack/react-router';
import { center } from '../center.js';

export interface AppName {
  readonly env: string;
  readonly app: string;
}

/** Rejected logins and the expiry of missing instances cause no live event. */
const polled = { refetchInterval: 10_000, staleTime: 10_000 } as const;

export function useAppName(): AppName {
  const { env = '', app = '' } = useParams({ strict: false });
  return { env, app };
}

/** The running and the missing instances. */
export function useFleet(env: string, app?: string): UseQueryResult<readonly Instance[]> {
  const queryFn = (): Promise<readonly Instance[]> => center().instances(env, app, { missing: true });
  return useQuery({ queryKey: ['instances', env, 'fleet', app], queryFn, ...polled });
}

export function useRejectedLogins(env: string, app?: string): UseQueryResult<RejectedLogins> {
  const queryFn = (): Promise<RejectedLogins> => center().incidents.rejectedLogins(env, app);
  return useQuery({ queryKey: ['rejected-logins', env, app], queryFn, ...polled });
}
