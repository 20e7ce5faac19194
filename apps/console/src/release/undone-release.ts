import { type ReleaseSummary } from '@conclave/center-api';

type Release = Pick<ReleaseSummary, 'release' | 'releasedAt' | 'restores' | 'restoredTo'>;

export interface UndoneRelease {
  readonly release: string;
  /** The rollback, or the restore to a time, that has undone it. */
  readonly by: Release;
}

/**
 * The release that a rollback would bring back, if its content was rolled back after it was last current.
 *
 * @param history newest first, beginning with the current release.
 * @param to the target of the rollback. Default: the previous release.
 */
export function undoneRelease(
  history: readonly Release[],
  to = history.at(1)?.release,
): UndoneRelease | undefined {
  if (to === undefined) return undefined;
  const original = originalOf(history, to);
  const lastUse = history.find(({ release }) => originalOf(history, release) === original);
  if (lastUse === undefined) return undefined;
  const later = history.slice(0, history.indexOf(lastUse)).reverse();
  const by = later.find(({ restores, restoredTo }, at) => {
    if (restores !== undefined) return BigInt(restores) < BigInt(lastUse.release);
    // A restore also replaces a release from before its time, to override what that has inherited since.
    return restoredTo !== undefined && (at === 0 || restoredTo < lastUse.releasedAt);
  });
  return by && { release: to, by };
}

/** A rollback is a copy of an earlier release, which may itself be a copy. */
function originalOf(history: readonly Release[], number: string): string {
  let original = number;
  for (const { release, restores } of history) if (release === original) original = restores ?? release;
  return original;
}
