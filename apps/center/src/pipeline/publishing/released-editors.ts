import { type AuditRow, type ChangeNotes, formatRef, namesOfActor } from '@conclave/config-model';
import { type DocumentToRelease } from './release-request.js';

/** The `editors` of a release's audit entry. Undefined for a release without drafts, such as a rollback. */
export function releasedEditors(documents: readonly DocumentToRelease[]): AuditRow['editors'] {
  const edited = documents
    .map((document) => [formatRef(document.id), editorsOfDocument(document)] as const)
    .filter(([, names]) => names.length > 0);
  return edited.length === 0 ? undefined : Object.fromEntries(edited);
}

/** A user whose changes all stay in the draft is no editor of the release. */
function editorsOfDocument({ editors = [], changes, draft }: DocumentToRelease): readonly string[] {
  const onlyInDraft = authorsOf(draft?.rest?.changes).difference(authorsOf(changes));
  return editors.filter((name) => !onlyInDraft.has(name));
}

function authorsOf(notes: ChangeNotes | undefined): Set<string> {
  return new Set(notes?.values().flatMap(({ by }) => namesOfActor(by)));
}
