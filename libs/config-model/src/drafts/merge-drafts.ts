import { differenceOf, type ValueChange } from '../difference.js';
import { applyEdits } from '../editing/edit-document.js';
import { parseStored } from '../formats/document.js';
import { beginningsOf, plainPath, splitPath } from '../formats/path.js';
import { type ConfigValue, isTree, sameValue } from '../value.js';
import { type DocumentText } from './change-notes.js';

/** A path that two people changed to different values. */
export interface MergeConflict {
  readonly path: string;
  readonly mine: ValueChange;
  readonly theirs: ValueChange;
}

export interface MergedDraft {
  /** My text with the changes that only they made. Where both changed a path, my value is kept. */
  readonly content: string;
  readonly conflicts: readonly MergeConflict[];
}

/**
 * Merges the changes that others made since `base` into my text, path by path.
 *
 * @throws ConfigModelError `invalid-document` when one of the texts cannot be parsed, or when one of their
 * changes cannot be made in my text without changing something else.
 */
export function mergeDrafts(base: DocumentText, mine: DocumentText, theirs: DocumentText): MergedDraft {
  const values = ({ format, content }: DocumentText): Values => parseStored(format, content).values;
  const before = values(base);
  const changedByMe = changesByPath(before, values(mine));
  const overlapOf = mine.format === 'properties' ? undefined : overlaps(changedByMe);
  const conflicts: MergeConflict[] = [];
  const edits = new Map<string, ValueChange['after']>();
  for (const [path, change] of changesByPath(before, values(theirs))) {
    const own = changedByMe.get(path);
    if (own !== undefined && hasSameOutcome(own, change)) continue;
    const other = own ?? overlapOf?.(change);
    if (other === undefined) edits.set(change.path, change.after);
    else conflicts.push({ path: change.path, mine: other, theirs: change });
  }
  return { content: applyEdits(mine.format, mine.content, edits), conflicts };
}

type Values = ReadonlyMap<string, ConfigValue>;

/** The changes by unescaped path. Rewriting a dotted key as nested keys does not change its value. */
function changesByPath(before: Values, after: Values): ReadonlyMap<string, ValueChange> {
  const changes = new Map<string, ValueChange>();
  for (const change of differenceOf(before, after)) {
    const path = plainPath(change.path);
    // Removals come last, so this is the same path in its new spelling.
    const respelled = changes.get(path);
    if (respelled?.after === undefined || change.before === undefined) changes.set(path, change);
    else if (sameValue(change.before, respelled.after)) changes.delete(path);
    else changes.set(path, { ...respelled, before: change.before });
  }
  return changes;
}

/** Finds a value of mine that cannot coexist with one of theirs, because one side has a map in its place. */
function overlaps(mine: ReadonlyMap<string, ValueChange>): (theirs: ValueChange) => ValueChange | undefined {
  const inMap = new Map<string, ValueChange>();
  const belowPrefix = new Map<string, ValueChange>();
  for (const [path, change] of mine) {
    if (change.after === undefined) continue;
    for (const map of mapsAbove(change.path)) inMap.set(map, change);
    for (const prefix of beginningsOf(path)) belowPrefix.set(prefix, change);
  }
  return ({ path, before, after }) => {
    // Setting or removing a map also affects the dotted keys below it.
    const isMap = isTree(before ?? null) || isTree(after ?? null);
    const below = (isMap ? belowPrefix : inMap).get(plainPath(path));
    if (below !== undefined || after === undefined) return below;
    return mapsAbove(path)
      .map((map) => mine.get(map))
      .find((own) => own?.after !== undefined && !isTree(own.after));
  };
}

/** The unescaped paths of the nested maps that contain a value. */
function mapsAbove(path: string): readonly string[] {
  const maps: string[] = [];
  for (const name of splitPath(path).slice(0, -1))
    maps.push(maps.length === 0 ? name : `${maps.at(-1)}.${name}`);
  return maps;
}

function hasSameOutcome({ after: a }: ValueChange, { after: b }: ValueChange): boolean {
  return a === undefined || b === undefined ? a === b : sameValue(a, b);
}
