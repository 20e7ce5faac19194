import { type StoreRestore } from '@conclave/center-api';
import { type ConclaveClient, type Revision } from '@conclave/client';
import { decodeAudit } from '@conclave/config-model';

/** A member writes one audit row below this prefix for each restore. These rows are never pruned. */
const prefix = '/conclave/restores/';

export interface RecordedRestore {
  readonly revision: Revision;
  readonly restore: StoreRestore;
}

/** The restores of the store, newest first. */
export async function readRestores(client: Pick<ConclaveClient, 'kv'>): Promise<readonly RecordedRestore[]> {
  const { entries } = await client.kv.range(prefix, { prefix: true, sort: { by: 'key', order: 'descend' } });
  return entries.map(({ text, createRevision }) => {
    const { at, backupAt } = decodeAudit(text);
    return { revision: createRevision, restore: { at, ...(backupAt === undefined ? {} : { backupAt }) } };
  });
}
