import { type ConclaveClient } from '@conclave/client';
import {
  byteLength,
  type CurrentRow,
  type DocumentText,
  draftBytesMax,
  encodeDraft,
  formatRef,
  type NamespaceId,
  type ReleaseDiff,
} from '@conclave/config-model';
import { packPaths } from '../../platform/audit-log/changed-paths.js';
import { draftedValues } from '../../platform/namespace/changed-values.js';
import { readRelease } from '../../platform/namespace/stored-namespace.js';
import { type InForce } from './in-force.js';
import { type DocumentToRelease } from './release-request.js';

/** The number of changes that lists show for each release. */
export const previewedChanges = 3;
/** Well within the room that `draftBytesMax` leaves in a release row. */
const previewBytesMax = 4 * 1024;
const packedPathsBytesMax = 256 * 1024;

/** What a release changes. It is computed once, and stored with the release and its audit entry. */
export interface ReleaseChanges {
  /** In the order of the documents. */
  readonly diffs: readonly ReleaseDiff[];
  readonly packedPaths: string;
}

export async function changesOf(
  client: Pick<ConclaveClient, 'kv'>,
  documents: readonly DocumentToRelease[],
  inForce: readonly InForce[],
): Promise<ReleaseChanges> {
  const diffs: ReleaseDiff[] = [];
  const paths = new Map<string, readonly string[]>();
  for (const [at, document] of documents.entries()) {
    const before = await textOf(client, document.id, inForce[at]?.current);
    const changes = draftedValues(before, document, document.changes);
    // An item's old value may be the cleartext of a secret, which must not outlast the purge of its release.
    const first = changes.slice(0, previewedChanges).map((change) => ({ ...change, items: undefined }));
    const fits = byteLength(JSON.stringify(first)) <= previewBytesMax;
    diffs.push({ count: changes.length, ...(fits ? { first } : {}) });
    paths.set(
      formatRef(document.id),
      changes.map(({ path }) => path),
    );
  }
  // The unreleased parts of drafts are written in the same request as the audit entry.
  const rests = documents.map(({ draft }) =>
    draft?.rest === undefined ? 0 : byteLength(encodeDraft(draft.rest)),
  );
  const room = rests.reduce((left, bytes) => left - bytes, draftBytesMax - 64 * 1024);
  return { diffs, packedPaths: packPaths(paths, Math.min(room, packedPathsBytesMax)) };
}

async function textOf(
  client: Pick<ConclaveClient, 'kv'>,
  id: NamespaceId,
  current: CurrentRow | undefined,
): Promise<DocumentText | undefined> {
  if (current === undefined) return undefined;
  const { format, content, release } = current;
  return content === undefined ? readRelease(client, id, release) : { format, content };
}
