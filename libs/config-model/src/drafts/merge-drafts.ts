import { type ValueChange } from '../difference.js';
import { AnchoredEdits } from '../editing/anchored-edits.js';
import { involvesAnchors } from '../editing/copy-values.js';
import { applyEdits } from '../editing/edit-document.js';
import { parseStored } from '../formats/document.js';
import { beginningsOf, plainPath } from '../formats/path.js';
import { type ConfigValue, isTree } from '../value.js';
import { type DocumentText } from './change-notes.js';
import { cannotMerge, exactEdits } from './exact-edits.js';
import { changesByPath, isSameOrAbsent, mapsAbove } from './path-changes.js';
import { takeValues } from './take-values.js';

/** A path where their change was not merged. */
export interface MergeConflict {
  readonly path: string;
  readonly mine: ValueChange;
  readonly theirs: ValueChange;
  /** Set if only they changed the value, and writing it needs more than a change of values in my text. */
  readonly isUnwritable?: true;
}

export interface MergedDraft {
  /** My text with the changes that only they made. At a conflict, my value is kept. */
  readonly content: string;
  readonly conflicts: readonly MergeConflict[];
}

/** After this many failed attempts, all remaining changes are conflicts. */
const attemptsMax = 4;

/**
 * Merges the changes that others made since `base` into my text, path by path, with their aliases where needed.
 * Only paths that both sides changed are conflicts.
 *
 * @param preferred the side whose values the result has at those paths. With `theirs`, no conflict remains.
 * @throws ConfigModelError `invalid-document` when one of the texts cannot be parsed, or a path does not fit my text.
 */
export function mergeDrafts(
  base: DocumentText,
  mine: DocumentText,
  theirs: DocumentText,
  preferred: 'mine' | 'theirs' = 'mine',
): MergedDraft {
  const isTaken = ({ isUnwritable }: MergeConflict): boolean =>
    preferred === 'theirs' || isUnwritable === true;
  return withTheirValues(mergeValues(base, mine, theirs), mine, theirs, isTaken);
}

/**
 * Resolves some conflicts of a merge in their favor.
 *
 * @throws ConfigModelError `invalid-document` if that would also replace my value in another conflict.
 */
export function withTheirValues(
  merged: MergedDraft,
  { format }: DocumentText,
  theirs: DocumentText,
  isTaken: (conflict: MergeConflict) => boolean,
): MergedDraft {
  const pathsOf = (conflicts: readonly MergeConflict[]): string[] => conflicts.map(({ path }) => path);
  const taken = pathsOf(merged.conflicts.filter(isTaken));
  if (taken.length === 0) return merged;
  const content = takeValues({ format, content: merged.content }, theirs, taken, pathsOf(merged.conflicts));
  const values = parsedValues({ format, content });
  const changed = changesByPath(parsedValues({ format, content: merged.content }), values);
  const decided = merged.conflicts.find(
    (conflict) =>
      !isTaken(conflict) && conflict.isUnwritable !== true && changed.has(plainPath(conflict.mine.path)),
  );
  if (decided !== undefined) throw cannotMerge(decided.mine.path);
  const differences = changesByPath(values, parsedValues(theirs));
  const isOpen = (conflict: MergeConflict): boolean =>
    !isTaken(conflict) && differences.has(plainPath(conflict.path));
  return { content, conflicts: merged.conflicts.filter(isOpen) };
}

/** Like {@link mergeDrafts}, but a change that needs another alias or merge key is a conflict too. */
export function mergeValues(base: DocumentText, mine: DocumentText, theirs: DocumentText): MergedDraft {
  const before = parsedValues(base);
  const changedByMe = changesByPath(before, parsedValues(mine));
  const isNested = mine.format !== 'properties';
  const overlapOf = isNested ? overlaps(changedByMe) : undefined;
  const conflicts: MergeConflict[] = [];
  const changes: ValueChange[] = [];
  for (const [path, change] of changesByPath(before, parsedValues(theirs))) {
    const own = changedByMe.get(path);
    if (own !== undefined && isSameOrAbsent(own.after, change.after)) continue;
    const other = own ?? overlapOf?.(change);
    if (other === undefined) changes.push(change);
    else conflicts.push({ path: change.path, mine: other, theirs: change });
  }
  // If they replaced a map that I changed, my map stays whole until the conflict is resolved.
  const contested = new Set(conflicts.map(({ path }) => plainPath(path)));
  const free = changes.filter(({ path }) => !isNested || !mapsAbove(path).some((map) => contested.has(map)));
  const { content, failed } = withChanges(mine, theirs, free);
  return { content, conflicts: [...conflicts, ...failed.map(unwritable)] };
}

export function unwritable(theirs: ValueChange): MergeConflict {
  const { path, before } = theirs;
  return { path, mine: { path, before, after: before }, theirs, isUnwritable: true };
}

function parsedValues({ format, content }: DocumentText): ReadonlyMap<string, ConfigValue> {
  return parseStored(format, content).values;
}

/** Writes those changes that leave all other values, and the anchors that supply them, as they are. */
function withChanges(
  mine: DocumentText,
  theirs: DocumentText,
  changes: readonly ValueChange[],
): { readonly content: string; readonly failed: readonly ValueChange[] } {
  const document = parseStored(mine.format, mine.content);
  if (!involvesAnchors(mine, theirs))
    return { content: applyEdits(mine.format, mine.content, exactEdits(document, changes)), failed: [] };
  const [own, their] = [document.values, parsedValues(theirs)];
  let remaining = changes;
  for (let attempt = 0; attempt < attemptsMax && remaining.length > 0; attempt += 1) {
    // They may have kept a value with an override when they changed its anchor.
    const edits = new AnchoredEdits(mine.content, exactEdits(document, remaining), theirs, ({ path }) =>
      isSameOrAbsent(own.get(path), their.get(path)) ? 'stays' : undefined,
    );
    const { content, wrong, detached } = edits.inPlace();
    const obstacles = new Set([...wrong.map(({ path }) => path), ...detached].map(plainPath));
    if (obstacles.size === 0) {
      const written = new Set(remaining);
      return { content, failed: changes.filter((change) => !written.has(change)) };
    }
    remaining = withoutCauses(remaining, obstacles, own);
  }
  return { content: mine.content, failed: changes };
}

/** Leaves out the changes at the obstacles, or else those that may be the anchors of the values there. */
function withoutCauses(
  changes: readonly ValueChange[],
  obstacles: ReadonlySet<string>,
  own: ReadonlyMap<string, ConfigValue>,
): readonly ValueChange[] {
  const elsewhere = changes.filter(({ path }) => !obstacles.has(plainPath(path)));
  if (elsewhere.length < changes.length) return elsewhere;
  const affected = new Set([...obstacles].map((path) => JSON.stringify(own.get(path))));
  return changes.filter(({ before }) => !affected.has(JSON.stringify(before)));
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
