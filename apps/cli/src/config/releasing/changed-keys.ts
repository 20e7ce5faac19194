import { type Progress } from '@conclave/center-api';
import { plainPath, restartLimits } from '@conclave/config-model';
import { type ConfigSession } from '../base/session.js';

type PathNote = Progress['overridden'];

/** Limits the overrides and needed restarts to the keys that the release has changed. If those are unknown, it keeps all. */
export async function aboutChangedKeys(
  { center, env }: ConfigSession,
  progress: Progress,
): Promise<Progress> {
  const { overridden, restartNeeded, changedSinceStartup } = progress;
  if ((overridden ?? restartNeeded ?? changedSinceStartup) === undefined) return progress;
  const detail = await center.releaseDetail({ ...progress, env }, progress.release).catch(() => undefined);
  // Other bases can change any key.
  if (detail === undefined || (detail.settings ?? []).length > 0) return progress;
  const changed = detail.changes.map(({ path }) => plainPath(path));
  return {
    ...progress,
    overridden: limitedTo(changed, overridden),
    restartNeeded: limitedTo(changed, restartNeeded),
    changedSinceStartup: limitedTo(changed, changedSinceStartup),
  };
}

function limitedTo(changed: readonly string[], note: PathNote): PathNote {
  // A full list may have omitted a changed key.
  if (note === undefined || note.paths.length >= restartLimits.paths) return note;
  const paths = note.paths.filter((path) =>
    changed.some((each) => contains(each, path) || contains(path, each)),
  );
  return paths.length === 0 ? undefined : { ...note, paths };
}

function contains(outer: string, path: string): boolean {
  return outer === '' || `${path}.`.startsWith(`${outer}.`);
}
