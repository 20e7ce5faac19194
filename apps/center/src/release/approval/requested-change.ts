import { type ApprovalDocument, CenterError } from '@conclave/center-api';
import { ConfigModelError } from '@conclave/config-model';
import { requestIds, type RequestRow } from '../../pipeline/protection/request-row.js';
import { type DocumentToRelease } from '../../pipeline/publishing/release-request.js';
import {
  readNamespace,
  readRelease,
  type StoredNamespace,
} from '../../platform/namespace/stored-namespace.js';
import { type StoreClient } from '../../platform/runtime/runtime.js';
import { planRelease } from '../direct/planned-release.js';
import { type RestorePlanner } from '../restore/restore-planner.js';

export interface RequestedDocument {
  readonly stored: StoredNamespace;
  readonly document: DocumentToRelease;
}

/** Rebuilds a request's documents from the store. Undefined when they no longer hash to its id. */
export async function requestedChange(
  client: StoreClient,
  planner: RestorePlanner,
  row: RequestRow,
): Promise<readonly RequestedDocument[] | undefined> {
  try {
    const all = row.restore
      ? (await planner.plan(row.env, row.restore)).changed
      : await Promise.all(row.documents.map((each) => rebuild(client, row, each)));
    const found = all.filter((each) => each !== undefined);
    const documents = found.map(({ document }) => document);
    return (await requestIds(client.kv, row, documents)).includes(row.id) ? found : undefined;
  } catch (error) {
    // The namespace was deleted, or its draft has become invalid.
    if (error instanceof CenterError || error instanceof ConfigModelError) return undefined;
    throw error;
  }
}

async function rebuild(
  client: StoreClient,
  { env, kind, includeAborted }: RequestRow,
  { restores, ...name }: ApprovalDocument,
): Promise<RequestedDocument | undefined> {
  if (restores === undefined) {
    const { stored, document } = await planRelease(
      client,
      env,
      name,
      kind !== 'release' || includeAborted === true,
    );
    return document && { stored, document };
  }
  const id = { env, app: name.app, namespace: name.namespace };
  const stored = await readNamespace(client, id);
  const release = await readRelease(client, id, BigInt(restores));
  if (release === undefined) return undefined;
  const { format, content, extends: bases, number } = release;
  const seenCurrent = stored.current?.revision ?? 0n;
  return { stored, document: { id, format, content, extends: bases, seenCurrent, restores: number } };
}
