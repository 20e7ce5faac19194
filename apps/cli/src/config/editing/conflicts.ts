import { type DraftDocument, type EditDraft } from '@conclave/center-api';

export type ConflictChoices = Pick<EditDraft, 'keepDraft' | 'takeRelease'>;

/** The fields of an edit for `--keep-draft` and `--take-release`. Older centers reject them even when they are empty. */
export function choicesOf({ keepDraft, takeRelease }: ConflictChoices): ConflictChoices {
  return { ...(keepDraft && { keepDraft }), ...(takeRelease && { takeRelease }) };
}

export function conflictLines(conflicts: DraftDocument['conflicts'] = []): readonly string[] {
  if (conflicts.length === 0) return [];
  return [
    ...conflicts.map(({ path }) =>
      path === ''
        ? "  conflict: a newer release cannot be merged into the draft; the path of this conflict is ''"
        : `  conflict: a newer release also changed '${path}'`,
    ),
    '  to resolve a conflict, run `conclave config set` with --keep-draft PATH or --take-release PATH',
  ];
}
