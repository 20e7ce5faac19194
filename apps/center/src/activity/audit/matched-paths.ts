import { type MatchedPath } from '@conclave/center-api';
import { formatRef, type NamespaceRef } from '@conclave/config-model';
import { type ReleaseDigests, type ReleaseId } from '../../pipeline/changes/release-digests.js';
import { unpackPaths } from '../../platform/audit-log/changed-paths.js';
import { hasWords } from '../index/path-words.js';

const matchesPerNamespace = 5;

/** The part of a release's audit entry that the caller can view. */
interface ViewedRelease {
  /** From `packPaths`. Entries of early versions have none. */
  readonly paths: string | undefined;
  readonly namespaces: readonly NamespaceRef[];
  /** The releases that may still be retained. Their notes name the editor of each path. */
  readonly kept: readonly ReleaseId[];
}

/** Finds the changed paths that contain a string. */
export async function matchedPaths(
  digests: ReleaseDigests,
  { paths, namespaces, kept }: ViewedRelease,
  changed: string,
): Promise<readonly MatchedPath[]> {
  const recorded = paths === undefined ? undefined : unpackPaths(paths);
  const matches: MatchedPath[] = [];
  for (const ref of namespaces) {
    const release = kept.find(({ id }) => formatRef(id) === formatRef(ref));
    const notes = release && (await digests.notesOfRelease(release));
    const found = (recorded?.get(formatRef(ref)) ?? [...(notes?.keys() ?? [])])
      .filter((path) => hasWords(path.toLowerCase(), [changed.toLowerCase()]))
      .slice(0, matchesPerNamespace);
    matches.push(...found.map((path) => ({ ...ref, path, editedBy: notes?.get(path)?.by.name })));
  }
  return matches;
}
