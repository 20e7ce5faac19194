import { type ConclaveClient, op, type Revision } from '@conclave/client';
import {
  currentKey,
  type CurrentRow,
  decodeCurrent,
  decodeDraft,
  decodeNamespace,
  decodeRelease,
  draftKey,
  type DraftRow,
  type NamespaceId,
  namespaceKey,
  type NamespaceRow,
  objectsAround,
  releaseKey,
  type ReleaseRow,
  tombstoneKey,
} from '@conclave/config-model';
import { rejectDeleted } from './deleted.js';

/** The document in force in a namespace. */
export interface InForceDocument {
  readonly row: CurrentRow;
  readonly revision: Revision;
  readonly content: string;
  /** Undefined when the row of the release was deleted, so that its author is unknown. */
  readonly release: ReleaseRow | undefined;
}

/** All stored data of one namespace in one environment, at one revision. */
export interface StoredNamespace {
  readonly id: NamespaceId;
  readonly declared: NamespaceRow | undefined;
  readonly current: InForceDocument | undefined;
  readonly draft: { readonly row: DraftRow; readonly revision: Revision } | undefined;
}

/** @throws ConfigModelError (rejects) when a row cannot be read; CenterError `not-found` for a deleted namespace. */
export async function readNamespace(
  { kv }: Pick<ConclaveClient, 'kv'>,
  id: NamespaceId,
  { includesDeleted = false } = {},
): Promise<StoredNamespace> {
  const objects = includesDeleted ? [] : objectsAround(id);
  const { results, revision } = await kv
    .txn()
    .do(
      op.get(currentKey(id)),
      op.get(draftKey(id)),
      op.get(namespaceKey(id)),
      ...objects.map((object) => op.get(tombstoneKey(object))),
    )
    .commit();
  const [current, draft, declared, ...tombstones] = results.map((result) =>
    result.kind === 'range' ? result.entries[0] : undefined,
  );
  rejectDeleted(objects, tombstones);
  const row = current === undefined ? undefined : decodeCurrent(current.text);
  const release = row === undefined ? undefined : await readRelease({ kv }, id, row.release, revision);
  return {
    id,
    declared: declared === undefined ? undefined : decodeNamespace(declared.text),
    current:
      row === undefined || current === undefined
        ? undefined
        : { row, revision: current.modRevision, content: row.content ?? release?.content ?? '', release },
    draft: draft === undefined ? undefined : { row: decodeDraft(draft.text), revision: draft.modRevision },
  };
}

/** The current release with its text; undefined without one. */
export function currentVersion({
  current,
}: StoredNamespace): (CurrentRow & { readonly content: string }) | undefined {
  return current && { ...current.row, content: current.content };
}

/** @param revision the revision to read at; default: now. */
export async function readRelease(
  { kv }: Pick<ConclaveClient, 'kv'>,
  id: NamespaceId,
  number: bigint,
  revision: Revision = 0n,
): Promise<ReleaseRow | undefined> {
  const entry = await kv.get(releaseKey(id, number), { revision });
  // A release whose row has a lease was never in force.
  return entry === null || entry.lease !== 0n ? undefined : decodeRelease(entry.text);
}

const numberDigits = 20;

/** The prefix of a namespace's release rows. */
export function releasesPrefix(id: NamespaceId): string {
  return releaseKey(id, 0n).slice(0, -numberDigits);
}
