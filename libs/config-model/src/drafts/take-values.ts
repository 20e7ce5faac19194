import { type ValueChange } from '../difference.js';
import { AnchoredEdits, type FollowerRule } from '../editing/anchored-edits.js';
import { involvesAnchors } from '../editing/copy-values.js';
import { applyEdits } from '../editing/edit-document.js';
import { EditedTree } from '../editing/edited-tree.js';
import { ConfigModelError } from '../error.js';
import { parseStored, renderDocument } from '../formats/document.js';
import { flatten } from '../formats/flatten.js';
import { plainPath } from '../formats/path.js';
import { type DocumentText } from './change-notes.js';
import { exactEdits } from './exact-edits.js';
import { changesByPath, isSameOrAbsent, mapsAbove } from './path-changes.js';

/**
 * My text with their values at some conflicting paths. Where one side has a map and the other a single value, the
 * whole map is replaced. A value that depends on a taken anchor follows it if only I have that value, or if that
 * resolves its own conflict.
 *
 * @param conflicts the paths of all open conflicts.
 * @throws ConfigModelError `invalid-document` when a text is invalid.
 */
export function takeValues(
  mine: DocumentText,
  theirs: DocumentText,
  paths: readonly string[],
  conflicts: readonly string[],
): string {
  const document = parseStored(mine.format, mine.content);
  const { tree, values } = document;
  const theirValues = parseStored(theirs.format, theirs.content).values;
  const differences = [...changesByPath(values, theirValues).values()];
  const edits = exactEdits(document, changesAt(paths, differences, mine.format !== 'properties'));
  if (!involvesAnchors(mine, theirs)) return applyEdits(mine.format, mine.content, edits);
  const open = new Set(conflicts);
  const followers: FollowerRule = ({ path, after }) => {
    const isResolved = open.has(path) && isSameOrAbsent(after, theirValues.get(path));
    const isOnlyMine = values.has(path) && !theirValues.has(path) && after !== undefined;
    return isResolved || isOnlyMine ? 'follows' : 'stays';
  };
  const anchored = new AnchoredEdits(mine.content, edits, theirs, followers);
  try {
    return anchored.withSourceAliases();
  } catch (error) {
    if (!(error instanceof ConfigModelError)) throw error;
    // A choice must always work, even if it removes an anchor that my text still uses.
    const { root } = new EditedTree(tree, edits);
    return anchored.inSourceText() ?? renderDocument('yaml', flatten(root), root);
  }
}

function changesAt(
  paths: readonly string[],
  differences: readonly ValueChange[],
  isNested: boolean,
): readonly ValueChange[] {
  const differing = new Set(differences.map(({ path }) => plainPath(path)));
  const above = (path: string): readonly string[] => (isNested ? mapsAbove(path) : []);
  const targets = new Set(
    paths.map((path) => above(path).find((map) => differing.has(map)) ?? plainPath(path)),
  );
  return differences.filter(({ path }) => [plainPath(path), ...above(path)].some((at) => targets.has(at)));
}
