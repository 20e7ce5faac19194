import {
  byteLength,
  bytesOf,
  documentBytesMax,
  draftBytesMax,
  ConfigModelError,
  currentKey,
  decodeCurrent,
  draftKey,
  type DraftRow,
  editorsOf,
  encodeDraft,
  mergeDrafts,
  type NamespaceId,
} from '@conclave/config-model';
import { sameExtends } from '../../editing/draft/effective-draft.js';
import { readRelease } from '../../platform/namespace/stored-namespace.js';
import { type StoreClient } from '../../platform/runtime/runtime.js';

/** The draft that results from restoring frozen content, or the reason why there is none yet. */
export type Restoration = { readonly draft: DraftRow } | { readonly problem: string };

/**
 * Combines an aborted rollout's content with the draft that users have started meanwhile. Where they overlap, a
 * newer edit or release takes precedence. If they cannot be merged, neither is dropped.
 */
export async function restoredDraft(
  client: Pick<StoreClient, 'kv'>,
  id: NamespaceId,
  aborted: DraftRow,
  newer: DraftRow | undefined,
): Promise<Restoration> {
  const frozen = await rebased(client, id, aborted);
  if (newer === undefined) return { draft: frozen };
  const draft = await merged(client, id, frozen, newer);
  if (draft === undefined)
    return { problem: 'the newer draft cannot be merged with it; correct, release or discard that draft' };
  const row = { key: draftKey(id), value: encodeDraft(draft) };
  const fits = byteLength(draft.content) <= documentBytesMax && bytesOf([row]) <= draftBytesMax;
  return fits
    ? { draft }
    : { problem: 'together with the newer draft it is too large; shorten or discard that draft' };
}

/** Without this, the draft would keep its own value at a path that a hotfix changed, and the next release would undo the hotfix. */
async function rebased(
  client: Pick<StoreClient, 'kv'>,
  id: NamespaceId,
  frozen: DraftRow,
): Promise<DraftRow> {
  const entry = await client.kv.get(currentKey(id));
  const basedOn = entry === null ? frozen.basedOn : decodeCurrent(entry.text).release;
  if (basedOn === frozen.basedOn) return frozen;
  const [base, current] = await Promise.all([baseOf(client, id, frozen), readRelease(client, id, basedOn)]);
  if (base === undefined || current?.format !== frozen.format) return frozen;
  try {
    const { content, conflicts } = mergeDrafts(base, current, frozen);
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
  client: Pick<StoreClient, 'kv'>,
  id: NamespaceId,
  frozen: DraftRow,
  newer: DraftRow,
): Promise<DraftRow | undefined> {
  const base = await baseOf(client, id, frozen);
  if (base === undefined || newer.format !== frozen.format) return undefined;
  try {
    return {
      ...newer,
      content: mergeDrafts(base, newer, frozen).content,
      extends: sameExtends(newer, base) ? frozen.extends : newer.extends,
      changes: new Map([...frozen.changes, ...newer.changes]),
      earlierEditors: [...new Set([...editorsOf(frozen), ...editorsOf(newer)])],
    };
  } catch (error) {
    if (error instanceof ConfigModelError) return undefined;
    throw error;
  }
}
