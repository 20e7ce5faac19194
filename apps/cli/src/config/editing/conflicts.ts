import { CenterError, type DraftDocument, type EditDraft } from '@conclave/center-api';
import { type NamespaceRef, refText } from '@conclave/config-model';
import { type ConfigSession } from '../base/session.js';

export type ConflictChoices = Pick<EditDraft, 'keepDraft' | 'takeRelease'>;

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

/** Call it after a rollback or restore, which leaves the drafts of these namespaces open. */
export async function warnOfConflicts(
  { center, env, terminal }: ConfigSession,
  released: readonly NamespaceRef[],
): Promise<void> {
  for (const { app, namespace } of released) {
    const state = await center.namespace({ env, app, namespace }).catch((error: unknown) => {
      // The release has succeeded, so a warning must not fail the command.
      if (!(error instanceof CenterError)) throw error;
    });
    const lines = conflictLines(state?.draft?.conflicts);
    if (lines.length === 0) continue;
    terminal.tell(
      `warning: the draft of ${refText({ app, namespace })} cannot be released until its conflicts are resolved`,
    );
    for (const line of lines) terminal.tell(line);
  }
}
