import {
  type DeclaredKeys,
  type KeyTiming,
  keyTimings,
  type NamespaceName,
  type NamespaceState,
} from '@conclave/center-api';
import { KeyChecker } from '@conclave/config-model';
import { queryOptions, useQuery } from '@tanstack/react-query';
import { useMemo } from 'react';
import { center } from './center.js';
import { instanceEvents, refreshed } from './freshness.js';

type Subject = NamespaceName & Pick<NamespaceState, 'isReadOnly'>;

const none: DeclaredKeys = { keys: [], isOpen: true };

export const declaredQuery = ({ env, app, namespace, isReadOnly }: Subject) =>
  queryOptions({
    queryKey: ['instances', env, 'declared', app, namespace],
    queryFn: () => center().declaredKeys({ env, app, namespace }),
    ...refreshed({ events: instanceEvents, env }),
    enabled: isReadOnly !== true,
  });

/** Has no keys while they load and when they cannot be read, so editing never depends on them. */
export function useKeyChecker(subject: Subject): KeyChecker {
  const { data = none } = useQuery(declaredQuery(subject));
  return useMemo(() => new KeyChecker(data), [data]);
}

/** When each key applies. Undefined while that loads; every timing is unknown if it cannot be read. */
export function useKeyTimings(subject: Subject): ((path: string) => KeyTiming) | undefined {
  const { data, isLoading } = useQuery(declaredQuery(subject));
  return useMemo(() => (isLoading ? undefined : keyTimings(data)), [data, isLoading]);
}
