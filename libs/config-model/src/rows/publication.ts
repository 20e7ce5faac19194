import { ConfigModelError } from '../error.js';
import { type DocumentFormat } from '../formats/document.js';
import { currentKey, type NamespaceId, releaseKey } from '../keyspace/keys.js';
import { formatRef, type NamespaceRef } from '../keyspace/namespace-ref.js';
import { type Actor, type ChangeNotes } from './actor.js';
import { encodeCurrent } from './current-row.js';
import { encodeRelease, type ReleaseApproval, type ReleaseDiff, type ReleaseRow } from './release-row.js';

/** A document to put in force. */
export interface PublishedDocument {
  readonly id: NamespaceId;
  /** The number of the new release. It must be greater than all earlier ones of this namespace. */
  readonly number: bigint;
  /** The release that was in force before; 0n when there was none. */
  readonly basedOn: bigint;
  readonly format: DocumentFormat;
  readonly content: string;
  /** The SHA-256 of the content's UTF-8 bytes, as 64 hexadecimal digits. */
  readonly sha256: string;
  /** The extended namespaces; default: none. */
  readonly extends?: readonly NamespaceRef[];
  /** For a rollback: the release whose content is restored. */
  readonly restores?: bigint;
  readonly restore?: ReleaseRow['restore'];
  /** The author of each change since the previous release. */
  readonly changes?: ChangeNotes;
  readonly diff?: ReleaseDiff;
  /** The time over which instances spread their reports of this release. */
  readonly spreadMs?: number;
}

/** The author, time and comment of a release. */
export interface Publication {
  readonly author: string;
  readonly comment: string;
  /** Milliseconds since the Unix epoch. */
  readonly createdAt: number;
  /** The author with more details; `author` has only the name. */
  readonly by?: Actor;
  readonly approval?: ReleaseApproval;
}

export interface Row {
  readonly key: string;
  readonly value: string;
}

/** The rows that put one document in force. */
export interface DocumentRows {
  /** The row of the immutable release, with the content. */
  readonly release: Row;
  /**
   * The row `current`, which puts the release in force. It includes the content, so that readers need no
   * other row.
   */
  readonly current: Row;
  /** The row `current` without the content, for releases that are too large to store it twice. */
  readonly reference: Row;
}

/**
 * Makes the rows for a release of several documents.
 *
 * @throws ConfigModelError `invalid-name` when the documents belong to several environments, because readers
 * could not show such a release in one piece.
 */
export function documentRows(
  documents: readonly PublishedDocument[],
  about: Publication,
): readonly DocumentRows[] {
  const [first] = documents;
  if (documents.some(({ id }) => id.env !== first?.id.env)) {
    throw new ConfigModelError('invalid-name', 'the documents of one release must belong to one environment');
  }
  const isGroup = documents.length > 1;
  const refs = documents.map(({ id: { app, namespace } }) => ({ app, namespace }));
  const numbers = new Map(documents.map(({ id, number }) => [formatRef(id), number]));
  return documents.map(({ id, number, basedOn, content, restores, changes, diff, spreadMs, ...document }) => {
    const head = { sha256: document.sha256, format: document.format, extends: document.extends ?? [] };
    const spread = spreadMs === undefined ? {} : { spreadMs };
    const current = { ...head, release: number, group: isGroup ? refs : [], ...spread };
    const release = encodeRelease({
      ...head,
      number,
      basedOn,
      content,
      ...about,
      ...(isGroup ? { group: numbers } : {}),
      ...(restores === undefined ? {} : { restores }),
      restore: document.restore,
      ...(changes === undefined ? {} : { changes }),
      ...(diff === undefined ? {} : { diff }),
    });
    return {
      release: { key: releaseKey(id, number), value: release },
      current: { key: currentKey(id), value: encodeCurrent({ ...current, content }) },
      reference: { key: currentKey(id), value: encodeCurrent({ ...current, content: undefined }) },
    };
  });
}

/**
 * The maximum size of a request in bytes. It leaves room for keys and framing below the default limit of
 * members and of etcd.
 */
export const requestBytesMax = 1_400_000;
/** Leaves room for the fields that a release row adds to its draft. */
export const draftBytesMax = requestBytesMax - 32 * 1024;

/** The number of UTF-8 bytes of rows in a request. */
export function bytesOf(rows: readonly Row[]): number {
  const encoder = new TextEncoder();
  return rows.reduce(
    (sum, { key, value }) => sum + encoder.encode(key).length + encoder.encode(value).length,
    0,
  );
}

/**
 * Makes all rows of a release that fits one transaction. As long as there is room, the content is in the rows
 * that readers watch.
 *
 * @throws ConfigModelError `invalid-name` when the documents belong to several environments.
 */
export function publicationRows(documents: readonly PublishedDocument[], about: Publication): readonly Row[] {
  const rows = documentRows(documents, about);
  const complete = rows.flatMap(({ release, current }) => [release, current]);
  if (bytesOf(complete) <= requestBytesMax) return complete;
  return rows.flatMap(({ release, reference }) => [release, reference]);
}
