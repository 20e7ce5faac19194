import { type DocumentFormat, documentFormats } from '../formats/document.js';
import { formatRef, type NamespaceRef, parseRef } from '../keyspace/namespace-ref.js';
import { type Actor, type ChangeNotes, namesOfActor, notesField, readActor, readNotes } from './actor.js';
import { RowReader, rowVersion } from './row-reader.js';

/** The changes that an automatic abort has returned to a draft. Releases leave them out by default. */
export interface AbortedChanges {
  /** The ID of the rollout. */
  readonly rollout: string;
  /** The empty path stands for the whole document. */
  readonly paths: readonly string[];
  /** Set when the rollout changed the extended namespaces. */
  readonly extends?: true;
}

/** The conflicts that remained when a newer release was merged into a draft's content. */
interface UnresolvedConflicts {
  readonly release: bigint;
  readonly paths: readonly string[];
}

/** The content of the next release of a namespace. All editors share one draft. */
export interface DraftRow {
  /** The release that the draft began from; 0n when there was none. */
  readonly basedOn: bigint;
  readonly format: DocumentFormat;
  readonly extends: readonly NamespaceRef[];
  readonly content: string;
  /** Notes for all paths that differ from that release. */
  readonly changes: ChangeNotes;
  /** Milliseconds since the Unix epoch. */
  readonly savedAt: number;
  readonly savedBy: Actor;
  /** The names of the other users who have saved this draft. Notes keep only the last author of each value. */
  readonly earlierEditors?: readonly string[];
  readonly aborted?: AbortedChanges | undefined;
  /**
   * `basedOn` does not advance until the last conflict is resolved. The field is obsolete once `basedOn` has reached its release.
   */
  readonly unresolved?: UnresolvedConflicts | undefined;
}

/** The names of all users who contributed to a draft. */
export function editorsOf(draft: DraftRow | undefined): readonly string[] {
  if (draft === undefined) return [];
  const noted = [...draft.changes.values()].flatMap(({ by }) => namesOfActor(by));
  return [...new Set([...(draft.earlierEditors ?? []), ...noted, ...namesOfActor(draft.savedBy)])];
}

/** @throws ConfigModelError `invalid-row`, `newer-format`, `invalid-name`. */
export function decodeDraft(text: string): DraftRow {
  const row = RowReader.open(text, 'the draft');
  return {
    basedOn: row.bigint('basedOn'),
    format: row.oneOf('format', documentFormats),
    extends: row.strings('extends').map(parseRef),
    content: row.string('content'),
    changes: readNotes(row, 'changes'),
    savedAt: row.integer('savedAt'),
    savedBy: readActor(row, 'savedBy'),
    ...(row.has('earlierEditors') ? { earlierEditors: row.strings('earlierEditors') } : {}),
    ...(row.has('aborted') ? { aborted: readAborted(row) } : {}),
    ...(row.has('unresolved') ? { unresolved: readUnresolved(row) } : {}),
  };
}

function readAborted(row: RowReader): AbortedChanges {
  const { rollout, paths, extends: bases } = row.object('aborted');
  if (typeof rollout !== 'string' || !Array.isArray(paths) || paths.some((path) => typeof path !== 'string'))
    throw row.wrong('aborted', 'a rollout ID with a list of paths');
  return { rollout, paths: paths as string[], ...(bases === true ? { extends: true } : {}) };
}

function readUnresolved(row: RowReader): UnresolvedConflicts {
  const { release, paths } = row.object('unresolved');
  const isRelease = typeof release === 'string' && /^\d+$/.test(release);
  if (!isRelease || !Array.isArray(paths) || paths.some((path) => typeof path !== 'string'))
    throw row.wrong('unresolved', 'a release number with a list of paths');
  return { release: BigInt(release), paths: paths as string[] };
}

export function encodeDraft(draft: DraftRow): string {
  return JSON.stringify({
    version: rowVersion,
    ...draft,
    basedOn: draft.basedOn.toString(),
    extends: draft.extends.length === 0 ? undefined : draft.extends.map(formatRef),
    unresolved: draft.unresolved && { ...draft.unresolved, release: draft.unresolved.release.toString() },
    changes: notesField(draft.changes),
    earlierEditors: draft.earlierEditors?.length === 0 ? undefined : draft.earlierEditors,
  });
}
