import { createHash } from 'node:crypto';
import { compare, op, type Operation } from '@conclave/client';
import {
  type Actor,
  bytesOf,
  type DocumentHead,
  encodeGray,
  encodeRelease,
  encodeSegment,
  formatRef,
  grayKey,
  type NamespaceId,
  parseRef,
  releaseKey,
  requestBytesMax,
  type TrialRow,
} from '@conclave/config-model';
import { type InForce } from '../../pipeline/publishing/in-force.js';
import { type DocumentToRelease, ReleaseRefusedError } from '../../pipeline/publishing/release-request.js';
import { audited, type AuditWrite } from '../../platform/audit-log/audit-entry.js';
import { type StoreWriter } from '../../platform/store/store-writer.js';

/** Higher than the priority of every other rule. */
const trialPriority = Number.MAX_SAFE_INTEGER;
/** The maximum length of an instance's encoded name in a key. Longer names are replaced by their hash. */
const longestName = 200;

/**
 * The key of the gray release with which an instance tries a draft. So an instance can try only one draft of
 * a namespace at a time.
 */
export function triedKey(id: NamespaceId, instance: string): string {
  const isLong = encodeSegment(instance, 'instance').length > longestName;
  const name = isLong ? createHash('sha256').update(instance).digest('hex') : instance;
  return grayKey(id, `trial:${name}`);
}

/** The namespaces of a trial. */
export function triedNamespaces(env: string, { drafts }: Pick<TrialRow, 'drafts'>): readonly NamespaceId[] {
  return [...drafts.keys()].map((name) => ({ env, ...parseRef(name) }));
}

/** The data for starting a trial. */
export interface TrialDocuments {
  readonly trial: string;
  readonly row: TrialRow;
  readonly documents: readonly DocumentToRelease[];
  /** The state of each document's namespace. */
  readonly inForce: readonly InForce[];
}

interface TriedRows {
  readonly key: string;
  /** The gray release with its document, and the same release without it. */
  readonly complete: string;
  readonly reference: string;
  /** The row with the document, for the release without it. */
  readonly release: { readonly key: string; readonly value: string };
}

/**
 * Returns the operations that start the trial in one transaction. Documents that are too large for that are
 * written beforehand. They have the same lease, so they are deleted with the trial.
 *
 * @returns undefined (resolves) when a release or another trial has taken one of the release numbers.
 * @throws ReleaseRefusedError (rejects) for a document that no store would accept.
 */
export async function writeTried(
  writer: StoreWriter,
  tried: TrialDocuments,
  lease: bigint,
): Promise<readonly Operation[] | undefined> {
  const rows = tried.documents.map((document, at) => triedRows(tried, document, tried.inForce[at]!));
  const complete = rows.map(({ key, complete: value }) => ({ key, value }));
  // The rest of the request is for the audit entry and the row of the trial.
  if (bytesOf(complete) <= requestBytesMax * 0.95) {
    return complete.map(({ key, value }) => op.put(key, value, { lease }));
  }
  for (const { release } of rows) {
    if (bytesOf([release]) > requestBytesMax) {
      throw new ReleaseRefusedError(`${release.key} is too large for the store; split the document`);
    }
    const written = await writer.commit(
      [compare.missing(release.key)],
      [op.put(release.key, release.value, { lease })],
    );
    if (written === undefined) return undefined;
  }
  return rows.map(({ key, reference }) => op.put(key, reference, { lease }));
}

function triedRows(
  { trial, row: { instance, by, startedAt }, documents }: TrialDocuments,
  { id, format, content, extends: below }: DocumentToRelease,
  { current, lastNumber }: InForce,
): TriedRows {
  const basedOn = current?.release ?? 0n;
  const number = (basedOn > lastNumber ? basedOn : lastNumber) + 1n;
  const sha256 = createHash('sha256').update(content).digest('hex');
  const group = documents.length > 1 ? documents.map((each) => each.id) : [];
  const head: DocumentHead = { release: number, sha256, format, extends: below, group, content, spreadMs: 0 };
  const rule = { priority: trialPriority, match: { instances: [instance] }, trial };
  const about = { author: by.name, by, comment: '', createdAt: startedAt, basedOn };
  return {
    key: triedKey(id, instance),
    complete: encodeGray({ ...head, ...rule }),
    reference: encodeGray({ ...head, ...rule, content: undefined }),
    release: {
      key: releaseKey(id, number),
      value: encodeRelease({ number, sha256, format, extends: below, content, ...about }),
    },
  };
}

/** Makes the audit entry of a trial. */
export function auditOfTrial(
  env: string,
  { app, instance, drafts }: Pick<TrialRow, 'app' | 'instance' | 'drafts'>,
  { at, by, ...done }: TrialChange,
): AuditWrite {
  const names = [...drafts.keys()];
  const [only] = names.length === 1 ? names.map(parseRef) : [];
  const namespace = only?.app === app ? { namespace: only.namespace } : {};
  return audited(by, { ...done, env, app, ...namespace, instance, drafts: names }, at);
}

type TrialChange = { readonly at: number; readonly by: Actor } & (
  | { readonly action: 'trial-started' }
  | { readonly action: 'trial-ended'; readonly reason: string }
);

/** The revisions of the tried drafts, by `app/namespace`. */
export function draftRevisions(documents: readonly DocumentToRelease[]): ReadonlyMap<string, bigint> {
  return new Map(documents.map(({ id, draft }) => [formatRef(id), draft?.seen ?? 0n]));
}
