import { CenterError, type EditDraft } from '@conclave/center-api';
import {
  type ConfigValue,
  type DocumentText,
  type DraftRow,
  editDocument,
  type MergeConflict,
  parseStored,
  plainPath,
  sameValue,
  valueAt,
  valuesOf,
} from '@conclave/config-model';
import { currentVersion, type StoredNamespace } from '../../platform/namespace/stored-namespace.js';

/** What a draft row needs to keep the conflicts that an edit does not name. Without any, the draft is simply rebased. */
export function unresolvedAfter(
  { draft, current }: StoredNamespace,
  conflicts: readonly MergeConflict[],
  chosenPaths: Iterable<string> = [],
): Partial<Pick<DraftRow, 'basedOn' | 'unresolved'>> {
  const chosen = new Set([...chosenPaths].map(plainPath));
  const paths = conflicts.map(({ path }) => path).filter((path) => !chosen.has(plainPath(path)));
  if (paths.length === 0 || draft === undefined || current === undefined) return {};
  return { basedOn: draft.row.basedOn, unresolved: { release: current.row.release, paths } };
}

/** An unresolved path stays a conflict while the draft and the current release differ there. */
export function conflictsAt(
  paths: readonly string[],
  texts: Readonly<Record<'base' | 'draft' | 'current', DocumentText | undefined>>,
): readonly MergeConflict[] {
  const [base, draft, current] = [readerOf(texts.base), readerOf(texts.draft), readerOf(texts.current)];
  return paths.flatMap((path) => {
    const [before, mine, theirs] = [base(path), draft(path), current(path)];
    if (mine === undefined || theirs === undefined ? mine === theirs : sameValue(mine, theirs)) return [];
    return [{ path, mine: { path, before, after: mine }, theirs: { path, before, after: theirs } }];
  });
}

/** @throws CenterError when a choice is ambiguous, or is not about a conflict that the user has seen. */
export function checkChoices(
  edit: EditDraft,
  { current }: StoredNamespace,
  conflicts: readonly MergeConflict[],
): void {
  const release = (current?.row.release ?? 0n).toString();
  if ((edit.seenRelease ?? release) !== release) {
    const message = `release ${release} was published after you loaded the draft; nothing was changed; review the draft again`;
    throw new CenterError({ code: 'conflict', message });
  }
  const open = new Set(conflicts.map(({ path }) => path));
  const named = new Set([...Object.keys(edit.set ?? {}), ...(edit.remove ?? [])]);
  for (const path of choicesOf(edit)) {
    if (named.has(path)) {
      const message = `the edit names '${path}' twice; nothing was changed; choose one value for it`;
      throw new CenterError({ code: 'invalid', message });
    }
    if (!open.has(path)) {
      const message = `the draft has no conflict at '${path}'; nothing was changed; review the draft again`;
      throw new CenterError({ code: 'conflict', message });
    }
    named.add(path);
  }
}

function choicesOf({ keepDraft, takeRelease }: EditDraft): readonly string[] {
  return [...(keepDraft ?? []), ...(takeRelease ?? [])];
}

/** The draft's text with the current release's values at `paths`. Secrets are copied without decryption. */
export function withReleasedValues(
  draft: DocumentText,
  stored: StoredNamespace,
  paths: readonly string[],
): string {
  if (paths.length === 0) return draft.content;
  const released = readerOf(currentVersion(stored));
  const leaves = draft.format === 'properties' ? undefined : valuesOf(draft);
  // Where the draft has replaced a map with a single value, only the whole map can return.
  const targetOf = (path: string): string =>
    [...path.matchAll(/\./g)]
      .map(({ index }) => path.slice(0, index))
      .find((parent) => leaves?.has(parent)) ?? path;
  return editDocument(
    draft.format,
    draft.content,
    new Map(paths.map(targetOf).map((path) => [path, released(path)])),
  );
}

function readerOf(text: DocumentText | undefined): (path: string) => ConfigValue | undefined {
  if (text === undefined || valuesOf(text) === undefined) return () => undefined;
  const { values, tree } = parseStored(text.format, text.content);
  return (path) =>
    values.has(path) || text.format === 'properties' ? values.get(path) : valueAt(tree, path);
}
