import { CenterError, type EditDraft, type SaveDraft } from '@conclave/center-api';
import {
  beginningsOf,
  ConfigModelError,
  type ConfigValue,
  documentConflict,
  type DocumentText,
  type DocumentVersion,
  type DraftRow,
  editDocument,
  isSameOrAbsent,
  isTree,
  type MergeConflict,
  parseStored,
  plainPath,
  sameVersion,
  takeValues,
  valueAt,
  type ValueEdits,
  valuesOf,
  wholeDocument,
} from '@conclave/config-model';
import { currentVersion, type StoredNamespace } from '../../platform/namespace/stored-namespace.js';

export type DraftBase = Partial<Pick<DraftRow, 'basedOn' | 'unresolved'>>;

/** What a draft row needs to keep conflicts with a release. Without any, the draft is simply based on that release. */
export function withOpenConflicts(basedOn: bigint, release: bigint, paths: readonly string[]): DraftBase {
  return paths.length === 0 || release <= basedOn
    ? { basedOn: release }
    : { basedOn, unresolved: { release, paths: [...new Set(paths)] } };
}

/** An edit resolves the conflicts at and below the paths that it names. The others remain. */
export function baseAfterEdit(
  stored: StoredNamespace,
  before: DocumentText & { readonly conflicts?: readonly MergeConflict[] },
  next: DocumentText,
  chosenPaths: Iterable<string> = [],
): DraftBase {
  const { draft, current } = stored;
  const { conflicts = [] } = before;
  if (draft === undefined || current === undefined || conflicts.length === 0) return {};
  const chosen = new Set([...chosenPaths].map(plainPath));
  const [oldValues, newValues] = [plainValuesOf(before), plainValuesOf(next)];
  const versions = [oldValues, newValues, plainValuesOf(currentVersion(stored)!)];
  // Choosing or deleting a value at `logger` says nothing about a dotted key `logger.db`, unless the edit changes that too.
  const isSeparate = (map: string, path: string): boolean =>
    isSameOrAbsent(oldValues.get(plainPath(path)), newValues.get(plainPath(path))) &&
    versions.some(
      (values) =>
        values.has(map) && !isTree(values.get(map)!) && (path !== plainPath(path) || values.has(path)),
    );
  const isChosen = (path: string): boolean =>
    chosen.has(plainPath(path)) ||
    beginningsOf(plainPath(path)).some((map) => chosen.has(map) && !isSeparate(map, path));
  const open = conflicts.map(({ path }) => path).filter((path) => !isChosen(path));
  return withOpenConflicts(draft.row.basedOn, current.row.release, open);
}

function plainValuesOf(text: DocumentText): ReadonlyMap<string, ConfigValue> {
  return new Map([...(valuesOf(text) ?? [])].map(([path, value]) => [plainPath(path), value]));
}

/** The base of a draft whose whole text is saved. With `seenRelease`, it resolves the conflicts whose values it changes. */
export function baseAfterSave(
  { draft, current }: StoredNamespace,
  before: DocumentText & { readonly conflicts?: readonly MergeConflict[] },
  next: DocumentText,
  { basedOn, seenRelease }: Pick<SaveDraft, 'basedOn' | 'seenRelease'>,
): DraftBase {
  const former = draft?.row;
  if (former === undefined || seenRelease === undefined) {
    if (basedOn === undefined) return {};
    const unresolved = former?.basedOn === BigInt(basedOn) ? former.unresolved : undefined;
    return { basedOn: BigInt(basedOn), unresolved };
  }
  if (BigInt(seenRelease) > (current?.row.release ?? 0n)) {
    const message = `there is no release ${seenRelease} yet; nothing was saved; reload the draft`;
    throw new CenterError({ code: 'invalid', message, field: 'seenRelease' });
  }
  // An invalid text shows no values, so it decides nothing.
  const wasValid = valuesOf(before) !== undefined;
  const paths = wasValid
    ? (before.conflicts ?? []).map(({ path }) => path)
    : (former.unresolved?.paths ?? []);
  const [oldValue, newValue] = [readerOf(before), readerOf(next)];
  const isDecided = (path: string): boolean =>
    wasValid && valuesOf(next) !== undefined && !isSameOrAbsent(oldValue(path), newValue(path));
  const open = paths.filter((path) => !isDecided(path));
  return withOpenConflicts(former.basedOn, BigInt(seenRelease), open);
}

/** An unresolved path stays a conflict while the draft and the current release differ there. */
export function conflictsAt(
  paths: readonly string[],
  texts: Readonly<Record<'base' | 'current', DocumentVersion | undefined>> & {
    readonly draft: DocumentVersion;
  },
): readonly MergeConflict[] {
  const [base, draft, current] = [readerOf(texts.base), readerOf(texts.draft), readerOf(texts.current)];
  return paths.flatMap((path) => {
    if (path === wholeDocument && texts.current !== undefined && !isPlainText(texts.draft, texts.current))
      return sameVersion(texts.draft, texts.current) ? [] : [documentConflict];
    const [before, mine, theirs] = [base(path), draft(path), current(path)];
    if (isSameOrAbsent(mine, theirs)) return [];
    return [{ path, mine: { path, before, after: mine }, theirs: { path, before, after: theirs } }];
  });
}

function isPlainText(...documents: readonly DocumentText[]): boolean {
  return documents.every(({ format }) => format === 'text');
}

/** The conflicts that an edit resolves, by their own spelling of each path. */
export interface ConflictChoices {
  readonly keepDraft: readonly string[];
  readonly takeRelease: readonly string[];
}

/** @throws CenterError when a choice is ambiguous, or is not about a conflict that the user has seen. */
export function checkedChoices(
  edit: EditDraft,
  { current }: StoredNamespace,
  conflicts: readonly MergeConflict[],
): ConflictChoices {
  const release = (current?.row.release ?? 0n).toString();
  if ((edit.seenRelease ?? release) !== release) {
    const message = `release ${release} was published after you loaded the draft; nothing was changed; review the draft again`;
    throw new CenterError({ code: 'conflict', message });
  }
  const open = new Map(conflicts.map(({ path }) => [plainPath(path), path]));
  const named = new Set([...Object.keys(edit.set ?? {}), ...(edit.remove ?? [])].map(plainPath));
  const conflictAt = (path: string): string => {
    if (named.has(plainPath(path))) {
      const message = `the edit names '${path}' twice; nothing was changed; choose one value for it`;
      throw new CenterError({ code: 'invalid', message });
    }
    const conflict = open.get(plainPath(path));
    if (conflict === undefined) {
      const message = `the draft has no conflict at '${path}'; nothing was changed; review the draft again, and name each conflict by its full path`;
      throw new CenterError({ code: 'conflict', message });
    }
    named.add(plainPath(path));
    return conflict;
  };
  return {
    keepDraft: (edit.keepDraft ?? []).map(conflictAt),
    takeRelease: (edit.takeRelease ?? []).map(conflictAt),
  };
}

/** The draft with the current release's values at `paths`. Secrets are copied without decryption. */
export function withReleasedValues(
  draft: DocumentVersion & { readonly conflicts?: readonly MergeConflict[] },
  stored: StoredNamespace,
  paths: readonly string[],
): DocumentVersion {
  const current = currentVersion(stored);
  const version = current !== undefined && paths.includes(wholeDocument) ? current : draft;
  const { format, content, extends: bases } = version;
  if (current === undefined || version === current || paths.length === 0)
    return { format, content, extends: bases };
  const open = (draft.conflicts ?? []).map(({ path }) => path);
  return { format, content: takeValues(draft, current, paths, open), extends: bases };
}

/**
 * Applies an edit. An alias can prevent setting a value. If the edit sets a conflicting path to the released value,
 * the draft then gets the release's alias.
 */
export function withEdits(
  draft: DocumentVersion,
  conflicts: readonly MergeConflict[],
  stored: StoredNamespace,
  edits: ValueEdits,
): string {
  try {
    return editDocument(draft.format, draft.content, edits);
  } catch (error) {
    const released = readerOf(currentVersion(stored));
    const open = new Set(conflicts.map(({ path }) => plainPath(path)));
    const taken = [...edits].flatMap(([path, value]) =>
      path !== wholeDocument && open.has(plainPath(path)) && isSameOrAbsent(value, released(path))
        ? [path]
        : [],
    );
    if (!(error instanceof ConfigModelError) || taken.length === 0) throw error;
    return editDocument(
      draft.format,
      withReleasedValues({ ...draft, conflicts }, stored, taken).content,
      edits,
    );
  }
}

function readerOf(text: DocumentText | undefined): (path: string) => ConfigValue | undefined {
  if (text === undefined || valuesOf(text) === undefined) return () => undefined;
  const { values, tree } = parseStored(text.format, text.content);
  return (path) =>
    values.has(path) || text.format === 'properties' ? values.get(path) : valueAt(tree, path);
}
