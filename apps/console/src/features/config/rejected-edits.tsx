import { CenterError, type NamespaceState } from '@conclave/center-api';
import { valuesOf } from '@conclave/config-model';
import { type ReactElement } from 'react';
import { ErrorText } from '../../parts/failure.js';
import { WriteButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { needsAnswer, SaveFailure, withAnswer } from '../secrets/secret-question.js';
import { isRejected, type PendingEdit, type TableEdits } from '../unsaved/table-edits.js';
import { useEditorState } from '../unsaved/unsaved-drafts.js';
import { Choice, Choices, useValues } from './choices.js';
import { documentOf } from '../unsaved/stored-values.js';

interface RejectedProps {
  readonly state: NamespaceState;
  readonly table: TableEdits;
}

/** The edits of the table that the center has not accepted. Each stays until the user saves or discards it. */
export function RejectedEdits({ state, table }: RejectedProps): ReactElement | null {
  const { say } = useTexts();
  const edits = useEditorState(() => table.pending).filter(isRejected);
  if (edits.length === 0) return null;
  return (
    <Choices title={say('rejectedEdits', { count: edits.length })} items={edits}>
      {(edit) => <RejectedEdit key={edit.path} state={state} table={table} edit={edit} />}
    </Choices>
  );
}

function RejectedEdit({ state, table, edit }: RejectedProps & { readonly edit: PendingEdit }): ReactElement {
  const { say } = useTexts();
  const { path, value, choices = {}, rejection } = edit;
  const stored = useValues(documentOf(state))(path);
  const discard = (label: string): ReactElement => (
    <button type="button" className="button" onClick={() => table.discard(edit)}>
      {label}
    </button>
  );
  const resubmit = (label: string, changed: PendingEdit): ReactElement => (
    <WriteButton
      className="button"
      needs={{ role: 'editor', scope: state }}
      onClick={() => table.submit(changed)}
    >
      {label}
    </WriteButton>
  );
  if (needsAnswer(rejection)) {
    return (
      <div className="body">
        <SaveFailure
          error={rejection}
          answer={(answer) => table.submit({ ...edit, choices: withAnswer(choices, answer) })}
        >
          {discard(say('rejectedDiscard'))}
        </SaveFailure>
      </div>
    );
  }
  const about = { state, path, isSecret: choices.encrypt !== undefined };
  const yours = { label: say('competingYours'), value };
  const hasChanged = rejection instanceof CenterError && rejection.reason === 'value-changed';
  // An invalid draft has no value to compare with.
  if (hasChanged && valuesOf(documentOf(state)) !== undefined) {
    return (
      <Choice
        {...about}
        hint={say('rejectedChanged')}
        sides={[
          { ...yours, action: resubmit(say('rejectedSaveMine'), { ...edit, seen: stored }) },
          { label: say('competingNow'), value: stored, action: discard(say('competingAccept')) },
        ]}
      />
    );
  }
  const action = (
    <>
      {resubmit(say('tryAgain'), edit)}
      {discard(say('rejectedDiscard'))}
    </>
  );
  return (
    <Choice {...about} sides={[{ ...yours, action }]}>
      <div className="cell-violation" role="alert">
        {hasChanged ? say('rejectedChanged') : <ErrorText error={rejection} />}
      </div>
    </Choice>
  );
}
