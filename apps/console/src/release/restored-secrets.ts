import { replacedSecrets } from '@conclave/center-api';
import { parseRef } from '@conclave/config-model';
import { queryOptions } from '@tanstack/react-query';
import { center } from '../center.js';
import { releaseToUndo, type RollbackRequest } from './roll-back.js';

/**
 * The paths of the replaced secrets that a rollback would restore. It reads the history, because a dry run can wait for
 * instances, and the warning must precede the user's click.
 */
export function restoredSecretsQuery(request: RollbackRequest) {
  const { env, app, namespace, to } = request;
  const undone = releaseToUndo(request);
  return queryOptions({
    queryKey: ['release', env, app, namespace, 'restored-secrets', undone, to],
    queryFn: async () => {
      const own = await center().releaseDetail({ env, app, namespace }, undone, to);
      // A rollback without a target also undoes the namespaces that were released together.
      const others = Object.entries((to === undefined && own.group) || {})
        .filter(([name]) => name !== `${app}/${namespace}`)
        .map(([name, release]) => center().releaseDetail({ env, ...parseRef(name) }, release));
      const current = (await Promise.allSettled(others)).flatMap((result) =>
        result.status === 'fulfilled' && result.value.isInForce ? [result.value] : [],
      );
      return replacedSecrets([own, ...current].flatMap((each) => [each, ...(each.effective ?? [])]));
    },
    retry: false,
  });
}
