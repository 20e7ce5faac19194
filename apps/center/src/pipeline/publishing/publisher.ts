import { createHash } from 'node:crypto';
import { compare, type Comparison, type ConclaveClient, op, type Operation } from '@conclave/client';
import {
  auditKeysUntil,
  bytesOf,
  currentKey,
  documentRows,
  type DocumentRows,
  draftKey,
  encodeDraft,
  formatRef,
  type NamespaceRef,
  type PublishedDocument,
  releaseKey,
  requestBytesMax,
  type Row,
} from '@conclave/config-model';
import { audited, type AuditWrite } from '../../platform/audit-log/audit-entry.js';
import { releasesPrefix } from '../../platform/namespace/stored-namespace.js';
import { bytesOfWrites, StoreWriter, type Write } from '../../platform/store/store-writer.js';
import { operationsMax } from '../../platform/store/transaction.js';
import { type InForce, readInForce, trialsPrefix } from './in-force.js';
import { auditSince, defaultHistory, firstKeptRelease, type KeptHistory } from './kept-history.js';
import { changesOf } from './release-changes.js';
import { releasedEditors } from './released-editors.js';
import {
  type Admission,
  type DocumentToRelease,
  type Moved,
  ReleaseConflictError,
  type Released,
  ReleaseRefusedError,
  type ReleaseRequest,
} from './release-request.js';
import { reportSpreadMs } from './report-spread.js';

export interface PublisherOptions {
  /** Milliseconds since the Unix epoch. */
  readonly wall: () => number;
  readonly history?: KeptHistory;
  /** Default: a writer of its own. */
  readonly writer?: StoreWriter;
}

/** The number of documents that fit into one transaction, with etcd's default limit of 128 operations. */
export const documentsPerRelease = 25;
/**
 * The TTL for release rows that are written before their release. If the release is never put in force, they
 * expire.
 */
const stagingTtl = '60s';

/** The transaction of a release: its conditions and its writes. */
interface Plan {
  readonly conditions: readonly Comparison[];
  readonly operations: readonly Write[];
}

/**
 * Puts documents in force. There is no other way to do that. A release is one transaction: it compares the
 * revisions that the author saw, puts every document in force, deletes or shortens the drafts, and writes the
 * audit.
 */
export class Publisher {
  readonly writer: StoreWriter;
  private readonly history: KeptHistory;

  constructor(
    private readonly client: Pick<ConclaveClient, 'kv' | 'leases'>,
    private readonly options: PublisherOptions,
  ) {
    this.history = options.history ?? defaultHistory;
    this.writer = options.writer ?? new StoreWriter(client, options.wall);
  }

  /**
   * Releases documents. This is the last step of `ReleasePipeline`.
   *
   * @param admit runs before each attempt, and returns further parts of its commit.
   * @throws ReleaseConflictError (rejects) when another user has released or edited since the author looked;
   * ReleaseRefusedError when no store would accept the release; the errors of {@link StoreWriter.commit}.
   */
  async release(request: ReleaseRequest, admit?: () => Promise<Admission>): Promise<Released> {
    checkNamespaceList(request.documents.map(({ id }) => id));
    // Another release of a namespace can take the same number, and the rows that the checks read can change.
    return this.writer.retry('these namespaces', async () => {
      const inForce = await readInForce(
        this.client,
        request.documents.map(({ id }) => id),
      );
      const moved = request.documents.filter(({ seenCurrent }, at) => seenCurrent !== inForce[at]?.revision);
      if (moved.length > 0) throw new ReleaseConflictError(moved.map(({ id }) => ({ id, what: 'current' })));
      const admission = await admit?.();
      const comment = request.comment || (admission?.comment ?? '');
      const released = await this.attempt({ ...request, comment }, inForce, admission);
      if (released !== undefined) return released;
      const edited = await this.movedDrafts(request.documents);
      if (edited.length > 0) throw new ReleaseConflictError(edited);
      return undefined;
    });
  }

  private async attempt(
    request: ReleaseRequest,
    inForce: readonly InForce[],
    admission: Admission = { conditions: [], operations: [] },
  ): Promise<Released | undefined> {
    const at = this.options.wall();
    const { by, comment } = request;
    const spreadMs = reportSpreadMs(request.instances ?? 0);
    const { diffs, packedPaths } = await changesOf(this.client, request.documents, inForce);
    const published = request.documents.map((document, index) => ({
      ...publishedOf(document, inForce[index]!),
      spreadMs,
      diff: diffs[index],
    }));
    const rows = documentRows(published, {
      author: by.name,
      comment,
      createdAt: at,
      by,
      approval: admission.approval,
    });
    const numbers = new Map(published.map(({ id, number }) => [formatRef(id), number]));
    const audit = auditOf(request, at, {
      releases: numbers,
      paths: packedPaths,
      approvedBy: admission.approval?.by,
    });
    const { conditions, operations } = this.planOf(request, published, inForce, audit);
    const also = (await request.also?.(numbers, admission)) ?? { conditions: [], operations: [] };
    const own = [...operations, ...also.operations, ...admission.operations];
    // Each document adds two puts. What exceeds the limit is left to the rollout's driver and to the next release.
    const room = Math.max(0, operationsMax - own.length - 2 * published.length);
    const optional = [
      ...rolloutEndings(request, inForce),
      ...this.releasePruning(published, inForce),
      this.auditPruning(),
    ].slice(0, room);
    const plan = {
      conditions: [...conditions, ...admission.conditions, ...also.conditions],
      operations: [...own, ...optional],
    };
    const revision = await this.write(plan, rows);
    if (revision !== undefined) return { revision, at, numbers };
    await this.checkStillHolds(also.conditions);
    return undefined;
  }

  /** Another attempt would have the caller's same conditions, so only the caller can recover from their failure. */
  private async checkStillHolds(conditions: readonly Comparison[]): Promise<void> {
    if (conditions.length === 0) return;
    const { succeeded } = await this.client.kv
      .txn()
      .if(...conditions)
      .commit();
    if (!succeeded) throw new ReleaseConflictError([]);
  }

  private auditPruning(): Operation {
    const since = auditSince(this.options.wall(), this.history);
    return op.delete(auditKeysUntil(0), { rangeEnd: auditKeysUntil(since) });
  }

  private releasePruning(
    published: readonly PublishedDocument[],
    inForce: readonly InForce[],
  ): readonly Operation[] {
    return published.flatMap(({ id, number }, at) => {
      const first = firstKeptRelease(number, inForce[at]!.needed, this.history);
      return first > 0n ? op.delete(releasesPrefix(id), { rangeEnd: releaseKey(id, first) }) : [];
    });
  }

  private planOf(
    { documents }: ReleaseRequest,
    published: readonly PublishedDocument[],
    inForce: readonly InForce[],
    audit: AuditWrite,
  ): Plan {
    const conditions: Comparison[] = [];
    const operations: Write[] = [audit];
    for (const [at, { id, seenCurrent, draft }] of documents.entries()) {
      conditions.push(compare.modRevision(currentKey(id)).equals(seenCurrent));
      // Ends trials of this namespace, so that their instances get the release at once.
      if (inForce[at]!.isTried) operations.push(op.delete(trialsPrefix(id), { prefix: true }));
      if (draft === undefined) continue;
      conditions.push(compare.modRevision(draftKey(id)).equals(draft.seen));
      if (draft.rest !== undefined) {
        const rest = { ...draft.rest, basedOn: published[at]!.number };
        operations.push(op.put(draftKey(id), encodeDraft(rest)));
      } else if (draft.seen > 0n) operations.push(op.delete(draftKey(id)));
    }
    return { conditions, operations };
  }

  /**
   * Writes the release, and returns its revision; undefined when a condition did not hold. The documents are
   * written into the rows that readers watch, if they fit into the request. Otherwise they are only in the
   * rows of the releases, which are written beforehand if they do not fit into one request together.
   */
  private write(
    { conditions, operations }: Plan,
    rows: readonly DocumentRows[],
  ): Promise<bigint | undefined> {
    const room = requestBytesMax - bytesOfWrites(operations);
    const complete = rows.flatMap(({ release, current }) => [release, current]);
    const once = rows.flatMap(({ release, reference }) => [release, reference]);
    const fitting = [complete, once].find((candidate) => bytesOf(candidate) <= room);
    if (fitting === undefined) return this.writeInParts({ conditions, operations }, rows);
    const unused = rows.map(({ release }) => compare.missing(release.key));
    return this.writer.commit([...conditions, ...unused], [...operations, ...fitting.map(putOf)]);
  }

  private async writeInParts(plan: Plan, rows: readonly DocumentRows[]): Promise<bigint | undefined> {
    const large = rows.find(({ release }) => bytesOf([release]) > requestBytesMax);
    if (large !== undefined) throw tooLarge(large.release);
    const lease = await this.client.leases.grantOnce(stagingTtl);
    const conditions = [...plan.conditions];
    const operations = [...plan.operations];
    for (const { release, reference } of rows) {
      const written = await this.writer.commit(
        [compare.missing(release.key)],
        [op.put(release.key, release.value, { lease })],
      );
      if (written === undefined) return undefined;
      conditions.push(compare.modRevision(release.key).equals(written));
      operations.push(op.put(release.key, '', { keepValue: true }), putOf(reference));
    }
    return this.writer.commit(conditions, operations);
  }

  private async movedDrafts(documents: readonly DocumentToRelease[]): Promise<readonly Moved[]> {
    const moved: Moved[] = [];
    for (const { id, draft } of documents) {
      if (draft === undefined) continue;
      const entry = await this.client.kv.get(draftKey(id));
      if ((entry?.modRevision ?? 0n) !== draft.seen) moved.push({ id, what: 'draft' });
    }
    return moved;
  }
}

/** Deletes the rest of each rollout that this release supersedes, so that no canary runs only a part of it. */
function rolloutEndings({ documents }: ReleaseRequest, inForce: readonly InForce[]): readonly Operation[] {
  const keys = [...new Set(inForce.flatMap(({ rolloutKeys }) => rolloutKeys))];
  return keys
    .filter((key) => !documents.some(({ id }) => key.startsWith(trialsPrefix(id))))
    .map((key) => op.delete(key));
}

function publishedOf(document: DocumentToRelease, { current, lastNumber }: InForce): PublishedDocument {
  const { id, format, content, restores, changes } = document;
  const basedOn = current?.release ?? 0n;
  return {
    id,
    format,
    content,
    basedOn,
    number: (basedOn > lastNumber ? basedOn : lastNumber) + 1n,
    sha256: createHash('sha256').update(content).digest('hex'),
    extends: document.extends,
    restore: document.restore,
    ...(restores === undefined ? {} : { restores }),
    ...(changes === undefined ? {} : { changes }),
  };
}

function auditOf(
  request: ReleaseRequest,
  at: number,
  result: {
    readonly releases: Released['numbers'];
    readonly paths: string;
    readonly approvedBy: string | undefined;
  },
): AuditWrite {
  const { by, comment, action = 'released', documents } = request;
  const env = documents[0]?.id.env ?? '';
  const restoredTo = documents[0]?.restore?.to;
  return audited(
    by,
    {
      action,
      env,
      ...result,
      editors: releasedEditors(documents),
      restoredTo,
      ...(comment === '' ? {} : { comment }),
    },
    at,
  );
}

function putOf({ key, value }: Row): Operation {
  return op.put(key, value);
}

/** @throws ReleaseRefusedError for an empty list, too many namespaces or a duplicate. */
export function checkNamespaceList(documents: readonly NamespaceRef[]): void {
  if (documents.length === 0) throw new ReleaseRefusedError('nothing to release: no namespace was named');
  if (documents.length > documentsPerRelease) {
    throw new ReleaseRefusedError(
      `${documents.length} namespaces exceed the limit of ${documentsPerRelease} per release; release them in parts`,
    );
  }
  const names = documents.map(formatRef);
  const twice = names.find((name, at) => names.indexOf(name) !== at);
  if (twice !== undefined) throw new ReleaseRefusedError(`${twice} is named twice; name it once`);
}

function tooLarge(release: Row): ReleaseRefusedError {
  return new ReleaseRefusedError(
    `${release.key} needs ${bytesOf([release])} bytes in the store, whose request limit is ${requestBytesMax}; split the document`,
  );
}
