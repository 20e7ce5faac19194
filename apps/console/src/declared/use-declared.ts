import { type DeclaredKeys, type NamespaceName, type NamespaceState } from '@conclave/center-api';
import { KeyChecker } from '@conclave/config-model';
import { useQuery } from '@tanstack/react-query';
import { useMemo } from 'react';
import { center } from '../center.js';

const none: DeclaredKeys = { keys: [], isOpen: true };

/** Has no keys while they load and when they cannot be read, so editing never depends on them. */
export function useKeyChecker({
  env,
  app,
  namespace,
  isReadOnly,
}: NamespaceName & Pick<NamespaceState, 'isReadOnly'>): KeyChecker {
  const { data = none } = useQuery({
    queryKey: ['instances', env, 'declared', app, namespace],
    queryFn: () => center().declaredKeys({ env, app, namespace }),
    enabled: isReadOnly !== true,
  });
  return useMemo(() => new KeyChecker(data), [data]);
}
