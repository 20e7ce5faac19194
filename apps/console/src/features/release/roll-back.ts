import { CenterError, type CreateRollback, type ReleaseOutcome } from '@conclave/center-api';
import { center } from '../../data/center.js';

export type RollbackRequest = CreateRollback & { readonly seenRelease: string };

/** By namespace: the release that was current before a rollback that may have been applied. */
const unconfirmed = new Map<string, string>();

/**
 * Rolls back if `seenRelease` is still current. After a lost response, the page reloads and may show the rollback
 * itself as the current release. The next attempt therefore repeats the earlier `seenRelease`: it either completes
 * the rollback or fails with a conflict, and never undoes it.
 */
export async function rollBack(request: RollbackRequest): Promise<ReleaseOutcome> {
  const key = keyOf(request);
  const seenRelease = releaseToUndo(request);
  try {
    const outcome = await center().rollback({ ...request, seenRelease });
    unconfirmed.delete(key);
    return outcome;
  } catch (error) {
    const code = error instanceof CenterError ? error.code : undefined;
    if (code === 'conflict') unconfirmed.delete(key);
    // A reverse proxy that loses the response also causes `unavailable`.
    if (code === 'unknown-outcome' || code === 'unavailable') unconfirmed.set(key, seenRelease);
    throw error;
  }
}

/** The only release that {@link rollBack} would replace. */
export function releaseToUndo(request: RollbackRequest): string {
  return unconfirmed.get(keyOf(request)) ?? request.seenRelease;
}

function keyOf({ env, app, namespace }: RollbackRequest): string {
  return `${env}/${app}/${namespace}`;
}
