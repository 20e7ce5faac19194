import { type DocumentFormat, documentFormats } from '../formats/document.js';
import { formatRef, type NamespaceRef, parseRef } from '../keyspace/namespace-ref.js';
import { type ConfigValue, isTree } from '../value.js';
import { type Actor, type ChangeNotes, notesField, readActor, readNotes } from './actor.js';
import { readReleaseNumbers, type ReleaseNumbers, releaseNumbersField } from './release-numbers.js';
import { RowReader, rowVersion } from './row-reader.js';

/** The value of a release's key. It never changes. */
export interface ReleaseRow {
  readonly number: bigint;
  readonly sha256: string;
  readonly format: DocumentFormat;
  readonly extends: readonly NamespaceRef[];
  readonly content: string;
  readonly author: string;
  readonly comment: string;
  /** The creation time in milliseconds since the Unix epoch, for people. */
  readonly createdAt: number;
  /** The release that the author saw in force; 0n for the first one. */
  readonly basedOn: bigint;
  /** The author with more details; `author` has only the name. Absent in releases of older programs. */
  readonly by?: Actor;
  /** The numbers of all releases of the same transaction, this one included; absent for a single one. */
  readonly group?: ReleaseNumbers;
  /** For a rollback: the release whose content was restored. */
  readonly restores?: bigint;
  /** For a restore: the time to which it returned, and the paths whose values it copied from bases. */
  readonly restore?: { readonly to: number; readonly overrides: readonly string[] };
  /** The author of each change since the previous release. */
  readonly changes?: ChangeNotes;
  /** Lets lists show the release without parsing two documents. Absent in releases stored by earlier versions. */
  readonly diff?: ReleaseDiff;
  /** Present when the release passed the gate of a protected environment. */
  readonly approval?: ReleaseApproval;
}

/** The request and its approver. Both are absent for an undo, which needs no approval. */
export interface ReleaseApproval {
  readonly request?: string;
  readonly by?: string;
  readonly requestedBy?: string;
  /** The id of an emergency restore, which has no request. */
  readonly emergency?: string;
}

/** A summary of the differences from the previous release. */
export interface ReleaseDiff {
  readonly count: number;
  /** The first few changes, without secret values. Absent when they are too large to store again. */
  readonly first?: readonly { readonly path: string }[];
}

/** @throws ConfigModelError `invalid-row`, `newer-format`, `invalid-name`. */
export function decodeRelease(text: string): ReleaseRow {
  const row = RowReader.open(text, 'the release');
  return {
    number: row.bigint('number'),
    sha256: row.string('sha256'),
    format: row.oneOf('format', documentFormats),
    extends: row.strings('extends').map(parseRef),
    content: row.string('content'),
    author: row.string('author'),
    comment: row.string('comment'),
    createdAt: row.integer('createdAt'),
    basedOn: row.bigint('basedOn'),
    ...(row.has('by') ? { by: readActor(row, 'by') } : {}),
    ...(row.has('group') ? { group: readReleaseNumbers(row, 'group') } : {}),
    ...(row.has('restores') ? { restores: row.bigint('restores') } : {}),
    ...(row.has('restore') ? { restore: readRestore(row) } : {}),
    ...(row.has('changes') ? { changes: readNotes(row, 'changes') } : {}),
    ...(row.has('diff') ? { diff: readDiff(row) } : {}),
    ...(row.has('approval') ? { approval: readApproval(row) } : {}),
  };
}

function readApproval(row: RowReader): ReleaseApproval {
  const { request, by, requestedBy, emergency } = row.object('approval');
  if (typeof emergency === 'string') return { emergency };
  if (typeof request !== 'string' || typeof by !== 'string') return {};
  return { request, by, ...(typeof requestedBy === 'string' ? { requestedBy } : {}) };
}

function readRestore(row: RowReader): ReleaseRow['restore'] {
  const { to, overrides } = row.object('restore');
  if (typeof to !== 'number' || !Array.isArray(overrides))
    throw row.wrong('restore', 'a time with a list of paths');
  return { to, overrides: overrides.map(String) };
}

function readDiff(row: RowReader): ReleaseDiff {
  const { count, first } = row.object('diff');
  const isChange = (change: ConfigValue): boolean => isTree(change) && typeof change['path'] === 'string';
  if (
    typeof count !== 'number' ||
    (first !== undefined && !(Array.isArray(first) && first.every(isChange)))
  ) {
    throw row.wrong('diff', 'a count with a list of changes');
  }
  return { count, ...(first === undefined ? {} : { first: first as ReleaseDiff['first'] }) };
}

export function encodeRelease(row: ReleaseRow): string {
  return JSON.stringify({
    version: rowVersion,
    ...row,
    number: row.number.toString(),
    extends: row.extends.map(formatRef),
    basedOn: row.basedOn.toString(),
    group: releaseNumbersField(row.group),
    restores: row.restores?.toString(),
    changes: notesField(row.changes),
  });
}
