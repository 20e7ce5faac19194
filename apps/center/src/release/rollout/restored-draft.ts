import { compare, type Comparison, op, type Operation } from '@conclave/client';
import {
  ConfigModelError,
  currentKey,
  decodeCurrent,
  decodeDraft,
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

/**
 * Puts an aborted rollout's content back into the draft. If users have started a new draft meanwhile, both are
 * merged. Where they overlap, a newer edit or release takes precedence.
 */
export async function restoreDraft(
  client: Pick<StoreClient, 'kv'>,
  id: NamespaceId,
  aborted: DraftRow,
): Promise<{ readonly condition: Comparison; readonly operation: Operation }> {
  const key = draftKey(id);
  const frozen = await rebased(client, id, aborted);
  const entry = await client.kv.get(key);
  const draft = entry === null ? frozen : await merged(client, id, frozen, decodeDraft(entry.text));
  return {
    condition: compare.modRevision(key).equals(entry?.modRevision ?? 0n),
    operation: op.put(key, encodeDraft(draft)),
  };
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
): Promise<DraftRow> {
  const base = await baseOf(client, id, frozen);
  if (base === undefined || newer.format !== frozen.format) return newer;
  try {
    return {
      ...newer,
      content: mergeDrafts(base, newer, frozen).content,
      extends: sameExtends(newer, base) ? frozen.extends : newer.extends,
      changes: new Map([...frozen.changes, ...newer.changes]),
      earlierEditors: [...new Set([...editorsOf(frozen), ...editorsOf(newer)])],
    };
  } catch (error) {
    if (error instanceof ConfigModelError) return newer;
    throw error;
  }
}
