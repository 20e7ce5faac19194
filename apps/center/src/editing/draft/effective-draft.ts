import { type ConclaveClient, type Revision } from '@conclave/client';
import {
  type ChangeNotes,
  ConfigModelError,
  type DocumentText,
  type DraftRow,
  editDocument,
  type MergedDraft,
  type DocumentFormat,
  formatRef,
  type MergeConflict,
  mergeDrafts,
  type NamespaceRef,
} from '@conclave/config-model';
import {
  currentVersion,
  readRelease,
  type StoredNamespace,
} from '../../platform/namespace/stored-namespace.js';
import { conflictsAt } from './draft-conflicts.js';

/** A draft, compared with the document in force. */
export interface EffectiveDraft {
  readonly revision: Revision;
  readonly format: DocumentFormat;
  readonly extends: readonly NamespaceRef[];
  readonly content: string;
  readonly changes: ChangeNotes;
  /** Paths that were released with other values since the draft began. */
  readonly conflicts: readonly MergeConflict[];
}

/**
 * Merges later releases into a draft. The result depends only on the draft and the document in force. So a
 * release that names the revisions of both contains exactly what its author saw. A draft that cannot be
 * merged stays as it is.
 */
export async function effectiveDraft(
  client: Pick<ConclaveClient, 'kv'>,
  stored: StoredNamespace,
): Promise<EffectiveDraft | undefined> {
  if (stored.draft === undefined) return undefined;
  const { row, revision } = stored.draft;
  const { unresolved, basedOn } = row;
  if (unresolved === undefined || unresolved.release <= basedOn)
    return withLaterReleases(client, stored, row, revision);
  const draft = await withLaterReleases(client, stored, { ...row, basedOn: unresolved.release }, revision);
  const base = basedOn === 0n ? undefined : await readRelease(client, stored.id, basedOn);
  const found = new Set(draft.conflicts.map(({ path }) => path));
  const paths = unresolved.paths.filter((path) => !found.has(path));
  const earlier = conflictsAt(paths, { base, draft, current: currentVersion(stored) });
  return { ...draft, conflicts: [...earlier, ...draft.conflicts] };
}

async function withLaterReleases(
  client: Pick<ConclaveClient, 'kv'>,
  { id, current }: StoredNamespace,
  row: DraftRow,
  revision: Revision,
): Promise<EffectiveDraft> {
  const unmerged = { revision, ...row, conflicts: [] };
  if (current === undefined || row.basedOn === current.row.release) return unmerged;
  // Without a merge, a rotated secret may differ from the current one in more than its key.
  const plain = {
    ...unmerged,
    changes: new Map([...row.changes].map(([path, { by, at }]) => [path, { by, at }])),
  };
  // A draft that began before the first release must not delete that release's values.
  const empty = { format: row.format, content: row.format === 'json' ? '{}' : '', extends: [] };
  const base = row.basedOn === 0n ? empty : await readRelease(client, id, row.basedOn);
  if (base === undefined || base.format !== row.format) return plain;
  const theirs = { format: current.row.format, content: current.content };
  const bases = sameExtends(row, base) ? current.row.extends : row.extends;
  // A rerun pipeline leaves a draft without changes. It must not bring back what a later rollback removes.
  if (row.content === base.content) return { ...plain, ...theirs, extends: bases };
  if (row.format !== theirs.format) return plain;
  try {
    return { ...unmerged, ...merged(base, row, theirs), extends: bases };
  } catch (error) {
    if (error instanceof ConfigModelError) return plain;
    throw error;
  }
}

/** A key rotation is no edit, so a newer release of the same path replaces it without a conflict. */
function merged(
  base: DocumentText,
  draft: DraftRow,
  current: DocumentText,
): MergedDraft & Pick<DraftRow, 'changes'> {
  const { format, changes } = draft;
  const result = mergeDrafts(base, draft, current);
  const rotated = new Map(
    result.conflicts.flatMap(({ mine: { path, before } }) =>
      changes.get(path)?.isRotation === true ? [[path, before] as const] : [],
    ),
  );
  if (rotated.size === 0) return { ...result, changes };
  return {
    ...mergeDrafts(base, { format, content: editDocument(format, draft.content, rotated) }, current),
    changes: new Map([...changes].filter(([path]) => !rotated.has(path))),
  };
}

export function sameExtends(a: Pick<EffectiveDraft, 'extends'>, b: Pick<EffectiveDraft, 'extends'>): boolean {
  return a.extends.map(formatRef).join() === b.extends.map(formatRef).join();
}
