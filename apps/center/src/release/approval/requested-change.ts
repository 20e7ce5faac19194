import { type ApprovalDiff, type ApprovalDocument, CenterError, settingsBetween } from '@conclave/center-api';
import { ConfigModelError, formatRef } from '@conclave/config-model';
import { changedValues } from '../../platform/namespace/changed-values.js';
import {
  readNamespace,
  readRelease,
  type StoredNamespace,
} from '../../platform/namespace/stored-namespace.js';
import { requestId, type RequestRow } from '../../pipeline/protection/request-row.js';
import { type DocumentToRelease } from '../../pipeline/publishing/release-request.js';
import { planRelease } from '../direct/planned-release.js';
import { type StoreClient } from '../../platform/runtime/runtime.js';

export interface RequestedDocument {
  readonly stored: StoredNamespace;
  readonly document: DocumentToRelease;
}

/** Rebuilds a request's documents from the store. Undefined when they no longer hash to its id. */
export async function requestedChange(
  client: StoreClient,
  row: RequestRow,
): Promise<readonly RequestedDocument[] | undefined> {
  try {
    const all = await Promise.all(row.documents.map((each) => rebuild(client, row.env, each)));
    const found = all.filter((each) => each !== undefined);
    const documents = found.map(({ document }) => document);
    return (await requestId(client.kv, row, documents)) === row.id ? found : undefined;
  } catch (error) {
    // The namespace was deleted, or its draft has become invalid.
    if (error instanceof CenterError || error instanceof ConfigModelError) return undefined;
    throw error;
  }
}

async function rebuild(
  client: StoreClient,
  env: string,
  { restores, ...name }: ApprovalDocument,
): Promise<RequestedDocument | undefined> {
  if (restores === undefined) {
    const { stored, document } = await planRelease(client, env, name);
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

export function diffOf({ stored: { id, current }, document }: RequestedDocument): ApprovalDiff {
  const before = current && { format: current.row.format, content: current.content };
  const settingsOf = ({ format, extends: bases }: Pick<DocumentToRelease, 'format' | 'extends'>) => ({
    format,
    extends: bases.map(formatRef),
  });
  return {
    app: id.app,
    namespace: id.namespace,
    changes: changedValues(before, document, document.changes),
    settings: settingsBetween(current === undefined ? null : settingsOf(current.row), settingsOf(document)),
  };
}
