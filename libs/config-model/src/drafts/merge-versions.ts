import { copyValues } from '../editing/copy-values.js';
import { ConfigModelError } from '../error.js';
import { familyOf, parseStored } from '../formats/document.js';
import { type DraftRow } from '../rows/draft-row.js';
import { type DocumentText, wholeDocument } from './change-notes.js';
import { exactEdits } from './exact-edits.js';
import { mergeBaseLists, sameBases } from './merge-bases.js';
import {
  type MergeConflict,
  type MergedDraft,
  mergeValues,
  unwritable,
  withTheirValues,
} from './merge-drafts.js';
import { changesByPath } from './path-changes.js';

/** A document with its settings. */
export type DocumentVersion = DocumentText & Pick<DraftRow, 'extends'>;

export type MergedVersion = DocumentVersion & MergedDraft;

/** The conflict of two versions that cannot be merged path by path. It covers their texts, formats and bases. */
export const documentConflict: MergeConflict = unwritable({
  path: wholeDocument,
  before: undefined,
  after: undefined,
});

export function sameVersion(a: DocumentVersion, b: DocumentVersion): boolean {
  return sameText(a, b) && sameBases(a.extends, b.extends);
}

/**
 * Merges the values, the format and the bases of two versions. Every change of theirs is either in the result or
 * covered by a conflict, because a merge that fails is a conflict too.
 *
 * @param base undefined if it is no longer retained. Every difference is a conflict then.
 * @param isTaken selects the conflicts that are resolved in their favor.
 */
export function mergeVersions(
  base: DocumentVersion | undefined,
  mine: DocumentVersion,
  theirs: DocumentVersion,
  isTaken: (conflict: MergeConflict) => boolean = () => false,
): MergedVersion {
  const own = { format: mine.format, content: mine.content, extends: mine.extends };
  if (sameVersion(mine, theirs)) return { ...own, conflicts: [] };
  try {
    const merged = base === undefined ? withoutBase(own, theirs) : withBase(base, own, theirs, isTaken);
    if (merged !== undefined) return merged;
  } catch (error) {
    if (!(error instanceof ConfigModelError)) throw error;
  }
  return { ...own, conflicts: [documentConflict] };
}

function withBase(
  base: DocumentVersion,
  mine: DocumentVersion,
  theirs: DocumentVersion,
  isTaken: (conflict: MergeConflict) => boolean,
): MergedVersion | undefined {
  const bases = mergeBaseLists(base.extends, mine.extends, theirs.extends);
  if (bases === undefined) return undefined;
  // A rerun pipeline leaves a draft without changes. It must not bring back what a later rollback removes.
  const changed = sameText(mine, base) ? theirs : sameText(theirs, base) ? mine : undefined;
  if (changed !== undefined)
    return { format: changed.format, content: changed.content, extends: bases, conflicts: [] };
  if (!isOneFamily(base, mine, theirs)) return undefined;
  const { content, conflicts } = withTheirValues(mergeValues(base, mine, theirs), mine, theirs, isTaken);
  const merged = { format: mine.format, content, extends: bases, conflicts };
  if (mine.format !== base.format || theirs.format === base.format) return merged;
  // Only they changed the format, so my values move into their text. What I did not change must not follow its anchors.
  const edits = exactEdits(parseStored(theirs.format, theirs.content), differences(theirs, merged));
  return {
    ...merged,
    format: theirs.format,
    content: copyValues(theirs, merged, edits, 'target', () => 'stays'),
  };
}

function withoutBase(mine: DocumentVersion, theirs: DocumentVersion): MergedVersion | undefined {
  if (mine.format !== theirs.format || !sameBases(mine.extends, theirs.extends)) return undefined;
  return { ...mine, conflicts: differences(mine, theirs).map(unwritable) };
}

function differences(from: DocumentText, to: DocumentText): readonly MergeConflict['theirs'][] {
  const [before, after] = [parseStored(from.format, from.content), parseStored(to.format, to.content)];
  return [...changesByPath(before.values, after.values).values()];
}

function sameText(a: DocumentText, b: DocumentText): boolean {
  return a.format === b.format && a.content === b.content;
}

function isOneFamily(...documents: readonly DocumentText[]): boolean {
  return new Set(documents.map(({ format }) => familyOf(format))).size === 1;
}
