import { type ConclaveClient, type Revision } from '@conclave/client';
import {
  type ChangeNotes,
  ConfigModelError,
  documentConflict,
  type DocumentVersion,
  type DraftRow,
  editDocument,
  type MergedVersion,
  type DocumentFormat,
  type MergeConflict,
  mergeVersions,
  type NamespaceId,
  type NamespaceRef,
  sameBases,
  valuesOf,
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
  /** The changes of later releases that the content does not have. */
  readonly conflicts: readonly MergeConflict[];
}

/**
 * Merges later releases into a draft. The result depends only on the draft and the document in force. So a
 * release that names the revisions of both contains exactly what its author saw. Whatever cannot be
 * merged is a conflict.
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
  stored: StoredNamespace,
  row: DraftRow,
  revision: Revision,
): Promise<EffectiveDraft> {
  const unmerged = { revision, ...row, conflicts: [] };
  const current = currentVersion(stored);
  // A syntax error blocks the release by itself, and the draft is merged once it is corrected.
  if (current === undefined || row.basedOn === current.release || valuesOf(row) === undefined)
    return unmerged;
  return { ...unmerged, ...merged(await baseOf(client, stored.id, row), row, current) };
}

/** The version that a draft began from; undefined when it is no longer retained. */
export async function baseOf(
  client: Pick<ConclaveClient, 'kv'>,
  id: NamespaceId,
  { basedOn, format }: Pick<DraftRow, 'basedOn' | 'format'>,
): Promise<DocumentVersion | undefined> {
  // A draft that began before the first release must not delete that release's values.
  if (basedOn === 0n) return { format, content: format === 'json' ? '{}' : '', extends: [] };
  return readRelease(client, id, basedOn);
}

/** A key rotation is no edit, so a newer release of the same path replaces it without a conflict. */
function merged(
  base: DocumentVersion | undefined,
  draft: DraftRow,
  current: DocumentVersion,
): MergedVersion & Pick<DraftRow, 'changes'> {
  const { format, changes } = draft;
  const result = mergeVersions(base, draft, current);
  if (base === undefined || result.conflicts.includes(documentConflict)) {
    // Without a merge, a rotated secret may differ from the current one in more than its key.
    return { ...result, changes: new Map([...changes].map(([path, { by, at }]) => [path, { by, at }])) };
  }
  const rotated = new Map(
    result.conflicts.flatMap(({ mine: { path, before } }) =>
      changes.get(path)?.isRotation === true ? [[path, before] as const] : [],
    ),
  );
  if (rotated.size === 0) return { ...result, changes };
  try {
    const content = editDocument(format, draft.content, rotated);
    return {
      ...mergeVersions(base, { ...draft, content }, current),
      changes: new Map([...changes].filter(([path]) => !rotated.has(path))),
    };
  } catch (error) {
    if (error instanceof ConfigModelError) return { ...result, changes };
    throw error;
  }
}

export function sameExtends(a: Pick<EffectiveDraft, 'extends'>, b: Pick<EffectiveDraft, 'extends'>): boolean {
  return sameBases(a.extends, b.extends);
}
