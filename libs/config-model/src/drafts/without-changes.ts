import { differenceOf } from '../difference.js';
import { copyValues } from '../editing/copy-values.js';
import { ConfigModelError, quoted } from '../error.js';
import { parseStored } from '../formats/document.js';
import { plainPath } from '../formats/path.js';
import { type ConfigValue, isTree } from '../value.js';
import { type DocumentText } from './change-notes.js';
import { editsFor, mapsAbove } from './path-changes.js';
import { PathSelection } from './path-selection.js';

export interface PartialDraft {
  readonly content: string;
  /** The paths of the excluded changes, spelled as in the draft's notes. */
  readonly paths: ReadonlySet<string>;
}

type Values = ReadonlyMap<string, ConfigValue>;

/**
 * The draft with the current release's values at and below the given paths. A list is a single change.
 *
 * @throws ConfigModelError `invalid-document` for an unknown path, or if another change would be lost or split.
 */
export function withoutChanges(
  draft: DocumentText,
  current: DocumentText | undefined,
  paths: Iterable<string>,
): PartialDraft {
  const drafted = parseStored(draft.format, draft.content).values;
  const released: Values =
    current === undefined ? new Map() : parseStored(current.format, current.content).values;
  const selection = new PathSelection(paths, [drafted, released]);
  for (const path of selection.unknown) throw unknownPath(path, [...drafted, ...released]);
  const differences = differenceOf(drafted, released);
  const excluded = differences.filter(({ path }) => selection.has(path));
  const replacedMaps = new Set(
    differences.flatMap(({ path, before, after }) =>
      selection.has(path) || isPlaceholder(before ?? after) ? [] : [plainPath(path)],
    ),
  );
  for (const { path } of draft.format === 'properties' ? [] : excluded) {
    const map = mapsAbove(path).find((each) => replacedMaps.has(each));
    if (map === undefined) continue;
    throw invalid(
      `cannot leave out only ${quoted(path)}: ${quoted(map)} is a map in only one of the draft and the current release; leave out ${quoted(map)}`,
    );
  }
  const content = copyValues(draft, current ?? draft, editsFor(excluded), 'source');
  const lost = differenceOf(drafted, parseStored(draft.format, content).values).find(
    ({ path, before }) => !selection.has(path) && !isTree(before ?? null),
  );
  if (lost !== undefined) {
    throw invalid(
      `leaving out these paths would also undo the change of ${quoted(lost.path)}; leave it out too, or edit the draft`,
    );
  }
  return { content, paths: new Set(excluded.map(({ path }) => path)) };
}

/** `db:` and `db: {}` disappear when a value is set below them. */
function isPlaceholder(value: ConfigValue | undefined): boolean {
  return value === undefined || value === null || isTree(value);
}

function unknownPath(path: string, values: readonly (readonly [string, ConfigValue])[]): ConfigModelError {
  const list = values.find(([at, value]) => Array.isArray(value) && path.startsWith(`${plainPath(at)}.`));
  return invalid(
    list === undefined
      ? `the document has no value at ${quoted(path)} to leave out; check the path`
      : `cannot leave out ${quoted(path)}: a list is released as a whole; leave out ${quoted(list[0])}`,
  );
}

function invalid(reason: string): ConfigModelError {
  return new ConfigModelError('invalid-document', reason);
}
