import { differenceOf } from '../difference.js';
import { applyEdits } from '../editing/edit-document.js';
import { ConfigModelError, quoted } from '../error.js';
import { parseStored } from '../formats/document.js';
import { beginningsOf, plainPath } from '../formats/path.js';
import { type ConfigValue, isTree } from '../value.js';
import { type DocumentText } from './change-notes.js';

export interface PartialDraft {
  readonly content: string;
  /** The paths of the excluded changes, spelled as in the draft's notes. */
  readonly paths: ReadonlySet<string>;
}

/**
 * The draft with the current release's values at the given paths. The path of a map excludes all changes in
 * it. A list is a single change.
 *
 * @throws ConfigModelError `invalid-document` for an unknown path, or if another change would be lost.
 */
export function withoutChanges(
  draft: DocumentText,
  current: DocumentText | undefined,
  paths: Iterable<string>,
): PartialDraft {
  const drafted = parseStored(draft.format, draft.content).values;
  const released =
    current === undefined
      ? new Map<string, ConfigValue>()
      : parseStored(current.format, current.content).values;
  const isExcluded = selection([...drafted, ...released], paths);
  const excluded = differenceOf(drafted, released).filter(({ path }) => isExcluded(path));
  const edits = new Map(excluded.map(({ path, after }) => [path, after]));
  const content = applyEdits(draft.format, draft.content, edits);
  const lost = differenceOf(drafted, parseStored(draft.format, content).values).find(
    ({ path, before }) => !isExcluded(path) && !isTree(before ?? null),
  );
  if (lost !== undefined) {
    throw new ConfigModelError(
      'invalid-document',
      `excluding these paths would also undo the change of ${quoted(lost.path)}; exclude it too, or edit the draft`,
    );
  }
  return { content, paths: new Set(edits.keys()) };
}

/** As in an edit, a path selects its own value if it has one, and otherwise all values below it. */
function selection(
  values: readonly (readonly [string, ConfigValue])[],
  paths: Iterable<string>,
): (path: string) => boolean {
  const leaves = new Set(values.map(([path]) => plainPath(path)));
  const maps = new Set([...leaves].flatMap(beginningsOf));
  const selected = new Set([...paths].map(plainPath));
  for (const path of selected) {
    if (leaves.has(path) || maps.has(path)) continue;
    const list = values.find(([at, value]) => Array.isArray(value) && path.startsWith(`${plainPath(at)}.`));
    const reason =
      list === undefined
        ? `the document has no value at ${quoted(path)} to exclude; check the path`
        : `cannot exclude ${quoted(path)}: a list is released as a whole; exclude ${quoted(list[0])}`;
    throw new ConfigModelError('invalid-document', reason);
  }
  return (path) =>
    selected.has(plainPath(path)) ||
    beginningsOf(plainPath(path)).some((prefix) => selected.has(prefix) && !leaves.has(prefix));
}
