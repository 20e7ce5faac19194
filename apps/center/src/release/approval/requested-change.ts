import { type ApprovalDocument, CenterError, type OutdatedCause } from '@conclave/center-api';
import { type Revision } from '@conclave/client';
import { ConfigModelError, currentKey, formatRef, type NamespaceRef } from '@conclave/config-model';
import { namespacesOf, requestIds, type RequestRow } from '../../pipeline/protection/request-row.js';
import { type DocumentToRelease } from '../../pipeline/publishing/release-request.js';
import { includesRef } from '../../platform/namespace/dependents.js';
import {
  readNamespace,
  readRelease,
  type StoredNamespace,
} from '../../platform/namespace/stored-namespace.js';
import { type StoreClient } from '../../platform/runtime/runtime.js';
import { planRelease } from '../direct/planned-release.js';
import { type SecretChoices } from '../direct/secret-choices.js';
import { type RestorePlanner } from '../restore/restore-planner.js';

export interface RequestedDocument {
  readonly stored: StoredNamespace;
  readonly document: DocumentToRelease;
}

export interface Planners {
  readonly planner: RestorePlanner;
  readonly choices: SecretChoices;
}

/** Rebuilds a request's documents from the store. Undefined when they no longer hash to its id. */
export async function requestedChange(
  client: StoreClient,
  { planner, choices }: Planners,
  row: RequestRow,
): Promise<readonly RequestedDocument[] | undefined> {
  try {
    const all = row.restore
      ? (await planner.plan(row.env, row.restore)).changed
      : await Promise.all(row.documents.map((each) => rebuild(client, choices, row, each)));
    const found = all.filter((each) => each !== undefined);
    const documents = found.map(({ document }) => document);
    return (await requestIds(client.kv, row, documents)).includes(row.id) ? found : undefined;
  } catch (error) {
    // The namespace was deleted, or its draft has become invalid.
    if (error instanceof CenterError || error instanceof ConfigModelError) return undefined;
    throw error;
  }
}

/** The namespaces outside a request that these versions of its documents extend. */
export function basesOf(
  { documents }: RequestRow,
  versions: readonly Pick<DocumentToRelease, 'extends'>[],
): readonly NamespaceRef[] {
  const bases = versions.flatMap((each) => each.extends).filter((base) => !includesRef(documents, base));
  return [
    ...new Map(
      bases.map(({ app, namespace }) => [formatRef({ app, namespace }), { app, namespace }]),
    ).values(),
  ];
}

/** @param since the revision of an open request's row, at which the request was still valid. */
export async function outdatedCauses(
  client: StoreClient,
  row: RequestRow,
  since: Revision,
): Promise<readonly OutdatedCause[]> {
  const usesDrafts = row.kind !== 'rollback' && row.kind !== 'restore';
  const all = await Promise.all(
    namespacesOf(row).map((id) => readNamespace(client, id, { includesDeleted: true })),
  );
  const causes = all.flatMap(({ id: { app, namespace }, current, draft }): OutdatedCause[] => {
    if ((current?.revision ?? 0n) > since) return [{ app, namespace, change: 'released' }];
    if (!usesDrafts) return [];
    if (draft === undefined) return [{ app, namespace, change: 'discarded' }];
    return draft.revision > since ? [{ app, namespace, change: 'edited', by: draft.row.savedBy.name }] : [];
  });
  const versions = all.flatMap(({ current, draft }) => (usesDrafts ? draft : current)?.row ?? []);
  for (const base of basesOf(row, versions)) {
    const entry = await client.kv.get(currentKey({ ...base, env: row.env }));
    if ((entry?.modRevision ?? 0n) > since) causes.push({ ...base, change: 'released' });
  }
  return causes;
}

async function rebuild(
  client: StoreClient,
  choices: SecretChoices,
  { env, kind, includeAborted }: RequestRow,
  { restores, secrets, ...name }: ApprovalDocument,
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
  if (release === undefined || stored.current === undefined) return undefined;
  const { format, extends: bases, number } = release;
  const { content } = secrets === 'keep' ? await choices.apply(stored, release, secrets) : release;
  const seenCurrent = stored.current.revision;
  return {
    stored,
    document: { id, format, content, extends: bases, seenCurrent, restores: number, secrets },
  };
}
