import { plainPath, restartLimits } from '@conclave/config-model';
import { type Progress } from './instance.js';
import { type ReleaseDetail } from './release.js';

type PathNote = Progress['overridden'];

/** Undefined when a setting has changed, because other bases can change any key. */
export function changedKeysOf({
  changes,
  settings = [],
}: Pick<ReleaseDetail, 'changes' | 'settings'>): readonly string[] | undefined {
  return settings.length > 0 ? undefined : changes.map(({ path }) => path);
}

/** The reported paths that are a changed key, contain one or lie within one. All of them, if the changed keys are unknown. */
export function pathsAmong(
  paths: readonly string[],
  changed: readonly string[] | undefined,
): readonly string[] {
  if (changed === undefined) return paths;
  const keys = changed.map(plainPath);
  return paths.filter((path) => keys.some((key) => contains(key, path) || contains(path, key)));
}

/** True when instances override keys, or need a restart for some. */
export function hasKeyNotes({ overridden, restartNeeded, changedSinceStartup }: Progress): boolean {
  return (overridden ?? restartNeeded ?? changedSinceStartup) !== undefined;
}

/** Limits the overrides and needed restarts to the keys that a release has changed. If those are unknown, it keeps all. */
export function progressOfChange(progress: Progress, changed: readonly string[] | undefined): Progress {
  return {
    ...progress,
    overridden: limitedTo(changed, progress.overridden),
    restartNeeded: limitedTo(changed, progress.restartNeeded),
    changedSinceStartup: limitedTo(changed, progress.changedSinceStartup),
  };
}

function limitedTo(changed: readonly string[] | undefined, note: PathNote): PathNote {
  // A full list may have omitted a changed key.
  if (note === undefined || note.paths.length >= restartLimits.paths) return note;
  const paths = pathsAmong(note.paths, changed);
  return paths.length === 0 ? undefined : { ...note, paths };
}

function contains(outer: string, path: string): boolean {
  return outer === '' || `${path}.`.startsWith(`${outer}.`);
}
