import { replacedSecrets } from '@conclave/center-api';
import { type NamespaceRef, parseRef } from '@conclave/config-model';
import { queryOptions } from '@tanstack/react-query';
import { center } from '../../data/center.js';
import { snapshot } from '../../data/freshness.js';
import { releaseToUndo, type RollbackRequest } from './roll-back.js';

interface RollbackScope {
  /** The namespaces whose values would change. */
  readonly namespaces: readonly NamespaceRef[];
  /** The paths of the replaced secrets that would return. */
  readonly secrets: readonly string[];
}

/** What a rollback would change. It reads the history, because a dry run can wait for instances, and a warning must precede the user's click. */
export function rollbackScopeQuery(request: RollbackRequest) {
  const { env, app, namespace, to } = request;
  const undone = releaseToUndo(request);
  return queryOptions({
    queryKey: ['release', env, app, namespace, 'rollback-scope', undone, to],
    queryFn: async (): Promise<RollbackScope> => {
      const own = await center().releaseDetail({ env, app, namespace }, undone, to);
      // A rollback without a target also undoes the namespaces that were released together.
      const others = Object.entries((to === undefined && own.group) || {})
        .filter(([name]) => name !== `${app}/${namespace}`)
        .map(([name, release]) => center().releaseDetail({ env, ...parseRef(name) }, release));
      const current = (await Promise.allSettled(others)).flatMap((result) =>
        result.status === 'fulfilled' && result.value.isInForce ? [result.value] : [],
      );
      const changed = [own, ...current].flatMap((each) => [each, ...(each.effective ?? [])]);
      return { namespaces: changed, secrets: replacedSecrets(changed) };
    },
    ...snapshot,
    retry: false,
  });
}
