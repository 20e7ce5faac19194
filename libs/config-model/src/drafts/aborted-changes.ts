import { differenceOf, leafChanges, type ValueChange } from '../difference.js';
import { plainPath } from '../formats/path.js';
import { formatRef } from '../keyspace/namespace-ref.js';
import { type AbortedChanges, type DraftRow } from '../rows/draft-row.js';
import { sealedTextsIn } from '../secrets/secret-values.js';
import { type ConfigValue } from '../value.js';
import { type DocumentText, valuesOf, wholeDocument } from './change-notes.js';

type Version = DocumentText & Pick<DraftRow, 'extends'>;

/** The marks that still apply: those whose changes differ from the current release. Undefined when none does. */
export function abortedIn(
  aborted: AbortedChanges | undefined,
  current: Version | undefined,
  draft: Version,
): AbortedChanges | undefined {
  if (aborted === undefined) return undefined;
  const values = plainValues(draft);
  if (values === undefined) return aborted;
  const changed = new Set(differenceOf(releasedValues(current), values).map(({ path }) => path));
  const paths = aborted.paths.filter((path) =>
    path === wholeDocument ? changed.size > 0 : changed.has(plainPath(path)),
  );
  const hasBases = aborted.extends === true && basesOf(draft) !== basesOf(current);
  if (paths.length === 0 && !hasBases) return undefined;
  return { rollout: aborted.rollout, paths, ...(hasBases ? { extends: true } : {}) };
}

/**
 * The marks after a save. A mark ends when a user sets its path, or replaces all of its aborted values. So neither an
 * edit of another list item nor a key rotation ends it.
 *
 * @param chosenPaths the paths that the user has named, even if their values stay the same.
 */
export function abortedAfter(
  current: Version | undefined,
  former: DraftRow | undefined,
  next: Version,
  chosenPaths: ReadonlySet<string>,
): AbortedChanges | undefined {
  if (former?.aborted === undefined) return undefined;
  const { aborted } = former;
  const [before, after] = [plainValues(former), plainValues(next)];
  // While a text is invalid, nothing shows what has changed.
  if (before === undefined || after === undefined) return abortedIn(aborted, current, next);
  const released = releasedValues(current);
  const chosen = new Set([...chosenPaths].map(plainPath));
  const remains = (path: string): boolean => {
    if (chosen.has(path)) return false;
    if (path === wholeDocument && !before.has(path)) return true;
    const edits = changesAt(path, before, after).filter(
      (edit) => !isSecret(edit.before) || !isSecret(edit.after),
    );
    const replaced = new Set(edits.map((edit) => edit.path));
    return changesAt(path, released, before).some(
      (leaf) => !replaced.has(leaf.path) && !chosen.has(plainPath(leaf.path)),
    );
  };
  const paths = aborted.paths.filter((path) => remains(plainPath(path)));
  const added = former.extends
    .map(formatRef)
    .filter((name) => !current?.extends.map(formatRef).includes(name));
  const hasBases =
    aborted.extends === true &&
    (basesOf(next) === basesOf(former) || next.extends.some((base) => added.includes(formatRef(base))));
  return abortedIn(
    { rollout: aborted.rollout, paths, ...(hasBases ? { extends: true } : {}) },
    current,
    next,
  );
}

type Values = ReadonlyMap<string, ConfigValue>;

/** The values by unescaped path, because a dotted key and nested keys have the same mark. */
function plainValues(version: DocumentText): Values | undefined {
  const values = valuesOf(version);
  return values && new Map([...values].map(([path, value]) => [plainPath(path), value]));
}

function changesAt(path: string, from: Values, to: Values): readonly ValueChange[] {
  const only = (values: Values): Values => new Map(values.has(path) ? [[path, values.get(path)!]] : []);
  return differenceOf(only(from), only(to)).flatMap(leafChanges);
}

function releasedValues(current: Version | undefined): Values {
  return (current && plainValues(current)) ?? new Map<string, ConfigValue>();
}

function basesOf(version: Version | undefined): string {
  return version?.extends.map(formatRef).join() ?? '';
}

function isSecret(value: ConfigValue | undefined): boolean {
  return sealedTextsIn(value).length > 0;
}
