import { type InstancePage, type InstancePageQuery, type ReaderSummary } from '@conclave/center-api';
import { formatRef, type NamespaceRef } from '@conclave/config-model';
import { keepPreviousData, useQuery, type UseQueryResult } from '@tanstack/react-query';
import { center } from './center.js';
import { instanceEvents, refreshed } from './freshness.js';

/** The expiry of missing instances causes no live event. */
const pollMs = 10_000;
const noReaders: ReaderSummary = { total: 0, apps: [], groups: [], labelGroups: [], labelGroupCount: 0 };

/** The previous page stays until the next one arrives, so the component needs a key for its environment and app. */
export function useInstancePage(query: InstancePageQuery): UseQueryResult<InstancePage> {
  return useQuery({
    queryKey: ['instances', query.env, 'page', query],
    queryFn: () => center().incidents.instancePage(query),
    placeholderData: keepPreviousData,
    ...refreshed({ events: instanceEvents, app: query.app, intervalMs: pollMs }),
  });
}

export interface Readers extends ReaderSummary {
  /** False until the center responds, and after a failure. An empty summary then does not mean that no instance runs. */
  readonly isKnown: boolean;
  readonly error: Error | null;
  readonly retry: () => void;
}

/** The instances that use the namespaces. @param app default: all apps. */
export function useReaders(env: string, refs: readonly NamespaceRef[], app?: string): Readers {
  const namespaces = joinRefs(refs);
  const { data, isSuccess, error, refetch } = useQuery({
    queryKey: ['instances', env, 'readers', namespaces, app],
    queryFn: () => center().incidents.readers({ env, namespaces, app }),
    enabled: refs.length > 0,
    ...refreshed({ events: instanceEvents, env, app }),
  });
  const isKnown = isSuccess || refs.length === 0;
  return { ...(data ?? noReaders), isKnown, error, retry: () => void refetch() };
}

export function joinRefs(refs: readonly NamespaceRef[]): string {
  return refs.map(formatRef).join();
}
