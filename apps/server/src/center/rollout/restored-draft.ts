import { compare, type Comparison, op, type Operation } from '@conclave/client';
import {
  ConfigModelError,
  decodeDraft,
  draftKey,
  type DraftRow,
  encodeDraft,
  mergeDrafts,
  type NamespaceId,
} from '@conclave/config-model';
import { sameExtends } from '../draft/effective-draft.js';
import { readRelease } from '../namespace/stored-namespace.js';
import { type StoreClient } from '../runtime/runtime.js';

/**
 * Puts an aborted rollout's content back into the draft. If users have started a new draft meanwhile, both are
 * merged, and the newer edit takes precedence where they overlap.
 */
export async function restoreDraft(
  client: Pick<StoreClient, 'kv'>,
  id: NamespaceId,
  frozen: DraftRow,
): Promise<{ readonly condition: Comparison; readonly operation: Operation }> {
  const key = draftKey(id);
  const entry = await client.kv.get(key);
  const draft = entry === null ? frozen : await merged(client, id, frozen, decodeDraft(entry.text));
  return {
    condition: compare.modRevision(key).equals(entry?.modRevision ?? 0n),
    operation: op.put(key, encodeDraft(draft)),
  };
}

async function merged(
  client: Pick<StoreClient, 'kv'>,
  id: NamespaceId,
  frozen: DraftRow,
  newer: DraftRow,
): Promise<DraftRow> {
  const empty = { format: frozen.format, content: frozen.format === 'json' ? '{}' : '', extends: [] };
  const base = frozen.basedOn === 0n ? empty : await readRelease(client, id, frozen.basedOn);
  if (base === undefined || newer.format !== frozen.format) return newer;
  try {
    return {
      ...newer,
      content: mergeDrafts(base, newer, frozen).content,
      extends: sameExtends(newer, base) ? frozen.extends : newer.extends,
      changes: new Map([...frozen.changes, ...newer.changes]),
    };
  } catch (error) {
    if (error instanceof ConfigModelError) return newer;
    throw error;
  }
}
