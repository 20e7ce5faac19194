import {
  type AbortedChanges,
  abortedIn,
  byteLength,
  bytesOf,
  ConfigModelError,
  type ConfigValue,
  currentKey,
  decodeCurrent,
  differenceOf,
  documentBytesMax,
  draftBytesMax,
  draftKey,
  type DraftRow,
  editorsOf,
  encodeDraft,
  type NamespaceId,
  valuesOf,
  wholeDocument,
} from '@conclave/config-model';
import { sameExtends } from '../../editing/draft/effective-draft.js';
import { problemOf } from '../../editing/draft/shown-namespace.js';
import { type DocumentSecrets } from '../../pipeline/keys/document-secrets.js';
import { changedValues } from '../../platform/namespace/changed-values.js';
import { currentVersion, readNamespace, readRelease } from '../../platform/namespace/stored-namespace.js';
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
  rollout: string | undefined,
): Promise<Restoration> {
  if (newer !== undefined && problemOf(newer) !== undefined)
    return { problem: 'the newer draft has a syntax error; correct or discard that draft' };
  const frozen = await rebased(context, id, aborted);
  const draft = newer === undefined ? frozen : await merged(context, id, frozen, newer);
  if (draft === undefined)
    return { problem: 'the newer draft has another format or base release; release or discard that draft' };
  const marks =
    rollout === undefined ? undefined : await marksOf(context, id, rollout, { frozen, newer, draft });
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
async function marksOf(
  { client }: RestoreContext,
  id: NamespaceId,
  rollout: string,
  { frozen, newer, draft }: { frozen: DraftRow; newer: DraftRow | undefined; draft: DraftRow },
): Promise<AbortedChanges | undefined> {
  const current = currentVersion(await readNamespace(client, id, { includesDeleted: true }));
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

/** Without this, the draft would keep its own value at a path that a hotfix changed, and the next release would undo the hotfix. */
async function rebased(
  { client, secrets }: RestoreContext,
  id: NamespaceId,
  frozen: DraftRow,
): Promise<DraftRow> {
  const entry = await client.kv.get(currentKey(id));
  const basedOn = entry === null ? frozen.basedOn : decodeCurrent(entry.text).release;
  if (basedOn === frozen.basedOn) return frozen;
  const [base, current] = await Promise.all([baseOf(client, id, frozen), readRelease(client, id, basedOn)]);
  if (base === undefined || current?.format !== frozen.format) return frozen;
  try {
    const { content, conflicts } = await mergeWithSecrets(secrets, id, { base, newer: current, frozen });
    const dropped = new Set(conflicts.map(({ path }) => path));
    const changes = new Map([...frozen.changes].filter(([path]) => !dropped.has(path)));
    const bases = sameExtends(current, base) ? frozen.extends : current.extends;
    return { ...frozen, basedOn, content, changes, extends: bases, earlierEditors: editorsOf(frozen) };
  } catch (error) {
    if (error instanceof ConfigModelError) return frozen;
    throw error;
  }
}

async function baseOf(
  client: Pick<StoreClient, 'kv'>,
  id: NamespaceId,
  { basedOn, format }: DraftRow,
): Promise<Pick<DraftRow, 'format' | 'content' | 'extends'> | undefined> {
  return basedOn === 0n
    ? { format, content: format === 'json' ? '{}' : '', extends: [] }
    : readRelease(client, id, basedOn);
}

async function merged(
  { client, secrets }: RestoreContext,
  id: NamespaceId,
  frozen: DraftRow,
  newer: DraftRow,
): Promise<DraftRow | undefined> {
  const base = await baseOf(client, id, frozen);
  if (base === undefined || newer.format !== frozen.format) return undefined;
  try {
    const { content } = await mergeWithSecrets(secrets, id, { base, newer, frozen });
    // The note of a rotation says that the value is unchanged, so it must not stay where the rollout's value returns.
    const returned = new Set(changedValues(newer, { ...newer, content }).map(({ path }) => path));
    const edits = [...newer.changes].filter(
      ([path, note]) => note.isRotation !== true || !returned.has(path),
    );
    return {
      ...newer,
      content,
      extends: sameExtends(newer, base) ? frozen.extends : newer.extends,
      changes: new Map([...frozen.changes, ...edits]),
      earlierEditors: [...new Set([...editorsOf(frozen), ...editorsOf(newer)])],
    };
  } catch (error) {
    if (error instanceof ConfigModelError) return undefined;
    throw error;
  }
}
