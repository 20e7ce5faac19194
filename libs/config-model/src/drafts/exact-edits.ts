import { differenceOf, type ValueChange } from '../difference.js';
import { EditedTree } from '../editing/edited-tree.js';
import { editedProperties } from '../editing/properties-edits.js';
import { type ValueEdits } from '../editing/value-edits.js';
import { ConfigModelError, quoted } from '../error.js';
import { type ParsedDocument } from '../formats/document.js';
import { flatten } from '../formats/flatten.js';
import { plainPath } from '../formats/path.js';
import { type ConfigValue, isTree } from '../value.js';
import { editsFor } from './path-changes.js';

type Values = ReadonlyMap<string, ConfigValue>;

/**
 * The edits that make these changes to a document, and no others. Setting or removing a map also removes the dotted
 * keys below it, so the edits set those keys again.
 *
 * @throws ConfigModelError `invalid-document` when the result would have any other values.
 */
export function exactEdits(document: ParsedDocument, changes: readonly ValueChange[]): ValueEdits {
  const edits = editsFor(changes);
  if (document.format === 'text' || edits.size === 0) return edits;
  const expected = leavesOf([...document.values, ...edits]);
  const mismatchesOf = (attempt: ValueEdits): readonly ValueChange[] =>
    differenceOf(expected, leavesOf(valuesAfter(document, attempt)));
  const mismatched = new Set(mismatchesOf(edits).map(({ path }) => path));
  if (mismatched.size === 0) return edits;
  const named = new Set([...edits.keys()].map(plainPath));
  const lost = mismatched.difference(named);
  const complete = new Map([...edits, ...[...document.values].filter(([path]) => lost.has(plainPath(path)))]);
  const [wrong] = mismatchesOf(complete);
  if (wrong === undefined) return complete;
  throw cannotMerge(wrong.path);
}

export function cannotMerge(path: string): ConfigModelError {
  return new ConfigModelError(
    'invalid-document',
    `the versions cannot be merged without changing ${quoted(plainPath(path))}; nothing was changed; edit the text instead`,
  );
}

function valuesAfter({ format, values, tree }: ParsedDocument, edits: ValueEdits): Values {
  return format === 'properties'
    ? editedProperties(values, edits)
    : flatten(new EditedTree(tree, edits).root);
}

/** The last value of each unescaped path. Empty maps are left out, because they come and go with their keys. */
function leavesOf(entries: Iterable<readonly [string, ConfigValue | undefined]>): Values {
  const leaves = new Map<string, ConfigValue>();
  for (const [path, value] of entries) {
    if (value === undefined || isTree(value)) leaves.delete(plainPath(path));
    else leaves.set(plainPath(path), value);
  }
  return leaves;
}
