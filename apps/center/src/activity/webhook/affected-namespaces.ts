import { type WebhookPayload } from '@conclave/center-api';
import { type Revision } from '@conclave/client';
import { type NamespaceId, type NamespaceRef, releaseKey } from '@conclave/config-model';
import { type Changes } from '../../pipeline/changes/changes.js';
import { type StoreClient } from '../../platform/runtime/runtime.js';

/**
 * The namespaces that inherit the values which an event's release has changed. A failure or a verdict is audited
 * after its release, so the values have changed at an earlier revision.
 */
export async function affectedByEvent(
  { client, changes }: { readonly client: StoreClient; readonly changes: Changes },
  released: readonly NamespaceId[],
  { type, data }: WebhookPayload,
  auditedAt: Revision,
): Promise<readonly NamespaceRef[]> {
  const number = data.namespaces[0]?.release ?? '';
  if (type !== 'release.failed' && type !== 'release.concluded')
    return changes.affectedBy(released, auditedAt);
  const row = /^\d+$/.test(number) ? await client.kv.get(releaseKey(released[0]!, BigInt(number))) : null;
  return row === null ? [] : changes.affectedBy(released, row.modRevision);
}
