import { type DocumentText, differenceOf, plainPath, refText, valuesOf } from '@conclave/config-model';
import { type DraftDocument, type NamespaceState } from '../namespace.js';
import { DocumentRejection } from './archived-document.js';

/** True for a blank document, and for one that has only comments or an empty map. */
export function isEmptyDocument(document: DocumentText): boolean {
  return document.format === 'text' ? document.content.trim() === '' : valuesOf(document)?.size === 0;
}

/**
 * Rejects an empty file that would remove released values. Such a file usually comes from a failed build step.
 *
 * @param saved the file with the secrets that the import keeps.
 * @throws DocumentRejection
 */
export function checkNotEmptied(
  file: DocumentText,
  saved: DocumentText,
  state: NamespaceState | undefined,
): void {
  if (!state?.current || !isEmptyDocument(file) || isEmptyDocument(state.current)) return;
  const released = valuesOf(state.current);
  const remaining = isEmptyDocument(saved) ? undefined : valuesOf(saved);
  if (released !== undefined && [...released.keys()].every((path) => remaining?.has(path))) return;
  throw new DocumentRejection(
    `it has no values, and would remove the released values of ${refText(state)}; check the step that wrote the file, ` +
      'or remove the values with `conclave config edit`',
  );
}

/** Rejects a file that would replace another author's draft. @throws DocumentRejection */
export function checkOtherAuthors(
  saved: DocumentText,
  state: NamespaceState | undefined,
  author: string | undefined,
): void {
  if (!state?.draft || isSameAsRelease(state.draft, state)) return;
  const others = [...authorsOf(state.draft, saved)].filter((name) => name !== author);
  if (others.length === 0) return;
  throw new DocumentRejection(
    `the draft of ${refText(state)} has unreleased changes by ${others.join(', ')}; ` +
      'release or discard that draft, or replace it (--overwrite)',
    { code: 'conflict', choices: ['overwrite'] },
  );
}

function isSameAsRelease(draft: DraftDocument, { current }: NamespaceState): boolean {
  return draft.content === current?.content && draft.settings === undefined;
}

/** The user who saved the draft last, and the authors of the changes that the import would undo. */
function authorsOf(draft: DraftDocument, saved: DocumentText): ReadonlySet<string> {
  const differences = differenceOf(valuesOf(draft) ?? new Map(), valuesOf(saved) ?? new Map());
  const replaced = new Set(differences.map(({ path }) => plainPath(path)));
  const undone = draft.changes.filter(({ path }) => replaced.has(plainPath(path)));
  return new Set([draft.savedBy.name, ...undone.flatMap(({ by }) => by?.name ?? [])]);
}
