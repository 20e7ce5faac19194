import {
  type AbortedChanges,
  abortedIn,
  byteLength,
  bytesOf,
  ConfigModelError,
  type ConfigValue,
  differenceOf,
  documentBytesMax,
  documentConflict,
  type DocumentVersion,
  draftBytesMax,
  draftKey,
  type DraftRow,
  editorsOf,
  encodeDraft,
  type MergedVersion,
  mergeVersions,
  type NamespaceId,
  valuesOf,
  wholeDocument,
} from '@conclave/config-model';
import { withOpenConflicts } from '../../editing/draft/draft-conflicts.js';
import {
  baseOf,
  effectiveDraft,
  type EffectiveDraft,
  sameExtends,
} from '../../editing/draft/effective-draft.js';
import { problemOf } from '../../editing/draft/shown-namespace.js';
import { type DocumentSecrets } from '../../pipeline/keys/document-secrets.js';
import { changedValues } from '../../platform/namespace/changed-values.js';
import {
  currentVersion,
  readNamespace,
  type StoredNamespace,
} from '../../platform/namespace/stored-namespace.js';
import { type StoreClient } from '../../platform/runtime/runtime.js';
import { mergeWithSecrets } from './secret-merge.js';

/** The marks must fit into a request next to a draft of the largest size. More paths mark the whole document. */
const marksBytesMax = 16 * 1024;

/** The draft that results from restoring frozen content, or the reason why there is none yet. */
export type Restoration = { readonly draft: DraftRow } | { readonly problem: string };

export interface RestoreContext {
  readonly client: Pick<StoreClient, 'kv'>;
  readonly secrets: DocumentSecrets;
}

/**
 * Combines an aborted rollout's content with the draft that users have started meanwhile. Where they overlap, a
 * newer edit or release takes precedence, but a key rotation or an encryption does not. If they cannot be merged,
 * neither is dropped.
 *
 * @param rollout marks the returned changes with this ID.
 */
export async function restoredDraft(
  context: RestoreContext,
  id: NamespaceId,
  aborted: DraftRow,
  newer: DraftRow | undefined,
  rollout: string,
): Promise<Restoration> {
  if (newer !== undefined && problemOf(newer) !== undefined)
    return { problem: 'the newer draft has a syntax error; correct or discard that draft' };
  const stored = await readNamespace(context.client, id, { includesDeleted: true });
  const frozen = await rebased(context, stored, aborted);
  const draft = newer === undefined ? frozen : await merged(context, stored, { frozen, newer });
  if (draft === undefined)
    return {
      problem: 'the newer draft has an incompatible format or order of bases; release or discard that draft',
    };
  const edited = newer && { ...newer, ...versionOf(await withRelease(context.client, stored, newer)) };
  const marks = marksOf(stored, rollout, { frozen, newer: edited, draft });
  const marked = marks === undefined ? draft : { ...draft, aborted: marks };
  const row = { key: draftKey(id), value: encodeDraft(marked) };
  if (draft === aborted || (byteLength(draft.content) <= documentBytesMax && bytesOf([row]) <= draftBytesMax))
    return { draft: marked };
  return newer === undefined
    ? {
        problem:
          'together with the current release it is too large; release a shorter document, or roll back to a smaller release',
      }
    : { problem: 'together with the newer draft it is too large; shorten or discard that draft' };
}

/** The changes of the restored draft that come from the rollout, and from no newer edit. */
function marksOf(
  stored: StoredNamespace,
  rollout: string,
  { frozen, newer, draft }: { frozen: DraftRow; newer: DraftRow | undefined; draft: DraftRow },
): AbortedChanges | undefined {
  const current = currentVersion(stored);
  const [released, own, edited, restored] = [current, frozen, newer, draft].map(
    (version) => (version && valuesOf(version)) ?? new Map<string, ConfigValue>(),
  );
  const returned = new Set(differenceOf(newer ? edited! : released!, restored!).map(({ path }) => path));
  // A key rotation changes no value, and a mark would keep its old key in use.
  const isEdit = (path: string): boolean =>
    returned.has(path) && frozen.changes.get(path)?.isRotation !== true;
  const paths = differenceOf(released!, own!).flatMap(({ path }) => (isEdit(path) ? path : []));
  const all = [...new Set([...(newer?.aborted?.paths ?? []), ...paths])];
  const hasBases =
    newer?.aborted?.extends === true || !sameExtends(draft, newer ?? current ?? { extends: [] });
  const listed = byteLength(JSON.stringify(all)) <= marksBytesMax ? all : [wholeDocument];
  return abortedIn({ rollout, paths: listed, ...(hasBases ? { extends: true } : {}) }, current, draft);
}

/**
 * Merges the current release into the frozen content, as into any draft. Where both changed a path, the release takes
 * precedence, so that the next release does not undo a hotfix. What cannot be merged is a conflict.
 */
async function rebased(
  context: RestoreContext,
  stored: StoredNamespace,
  frozen: DraftRow,
): Promise<DraftRow> {
  const current = currentVersion(stored);
  if (current === undefined || current.release === frozen.basedOn) return frozen;
  const base = await baseOf(context.client, stored.id, frozen);
  const result =
    base &&
    (await attempt(context, stored.id, { base, newer: current, frozen }, (release) =>
      mergeVersions(base, frozen, release, ({ isUnwritable }) => isUnwritable !== true),
    ));
  // With its old base, the draft shows the conflicts itself.
  if (result === undefined) return frozen;
  const changed = new Set(changedValues(current, result).map(({ path }) => path));
  return {
    ...frozen,
    ...versionOf(result),
    unresolved: undefined,
    ...withOpenConflicts(frozen.basedOn, current.release, pathsOf(result)),
    changes: new Map([...frozen.changes].filter(([path]) => path === wholeDocument || changed.has(path))),
    earlierEditors: editorsOf(frozen),
  };
}

/** Combines two drafts, which keep their conflicts with the current release. The newer one takes precedence. */
async function merged(
  context: RestoreContext,
  stored: StoredNamespace,
  rows: Readonly<Record<'frozen' | 'newer', DraftRow>>,
): Promise<DraftRow | undefined> {
  const { client } = context;
  const [frozen, newer] = [
    await withRelease(client, stored, rows.frozen),
    await withRelease(client, stored, rows.newer),
  ];
  if ([frozen, newer].some(({ conflicts }) => conflicts.includes(documentConflict))) return undefined;
  const current = currentVersion(stored);
  const base = current ?? (await baseOf(client, stored.id, { ...frozen, basedOn: 0n }))!;
  const result = await attempt(context, stored.id, { base, newer, frozen }, (draft) =>
    mergeVersions(base, draft, frozen, ({ isUnwritable }) => isUnwritable === true),
  );
  if (result === undefined) return undefined;
  // The note of a rotation says that the value is unchanged, so it must not stay where the rollout's value returns.
  const returned = new Set(changedValues(newer, result).map(({ path }) => path));
  const edits = [...newer.changes].filter(([path, note]) => note.isRotation !== true || !returned.has(path));
  const oldest = rows.frozen.basedOn < rows.newer.basedOn ? rows.frozen : rows.newer;
  return {
    ...rows.newer,
    ...versionOf(result),
    unresolved: undefined,
    ...withOpenConflicts(oldest.basedOn, current?.release ?? 0n, [...pathsOf(frozen), ...pathsOf(newer)]),
    changes: new Map([...frozen.changes, ...edits]),
    earlierEditors: [...new Set([...editorsOf(rows.frozen), ...editorsOf(rows.newer)])],
  };
}

async function withRelease(
  client: RestoreContext['client'],
  stored: StoredNamespace,
  row: DraftRow,
): Promise<EffectiveDraft> {
  return (await effectiveDraft(client, { ...stored, draft: { row, revision: 0n } }))!;
}

/** Undefined when the versions cannot be merged path by path. */
async function attempt(
  { secrets }: RestoreContext,
  id: NamespaceId,
  versions: Readonly<Record<'base' | 'newer' | 'frozen', DocumentVersion>>,
  merge: (newer: DocumentVersion) => MergedVersion,
): Promise<MergedVersion | undefined> {
  try {
    const result = await mergeWithSecrets(secrets, id, versions, merge);
    return result.conflicts.includes(documentConflict) ? undefined : result;
  } catch (error) {
    if (error instanceof ConfigModelError) return undefined;
    throw error;
  }
}

function versionOf({ format, content, extends: bases }: DocumentVersion): DocumentVersion {
  return { format, content, extends: bases };
}

function pathsOf({ conflicts }: Pick<MergedVersion, 'conflicts'>): readonly string[] {
  return conflicts.map(({ path }) => path);
}
