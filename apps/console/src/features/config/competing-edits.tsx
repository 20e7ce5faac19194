import { type DraftDocument, type EditDraft, type NamespaceState } from '@conclave/center-api';
import { valuesOf, wholeDocument } from '@conclave/config-model';
import { type ReactElement } from 'react';
import { useWrite } from '../../data/use-write.js';
import { Failure } from '../../parts/failure.js';
import { WriteButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { type DraftEditor } from '../unsaved/draft-editor.js';
import { documentOf, seenValuesOf } from '../unsaved/stored-values.js';
import { useEditorState } from '../unsaved/unsaved-drafts.js';
import { Choice, Choices, useValues } from './choices.js';

interface Props {
  readonly editor: DraftEditor;
  readonly state: NamespaceState;
  readonly button: (label: string, edit: EditDraft) => ReactElement;
}

/** The values that need a choice: conflicts with a newer release, and own edits that another save has overwritten. */
export function CompetingEdits({ editor, state }: Omit<Props, 'button'>): ReactElement {
  const { mutate, isPending, error } = useWrite({
    mutationFn: (edit: EditDraft) => editor.table.write(edit),
  });
  const button: Props['button'] = (label, edit) => (
    <WriteButton
      className="button"
      needs={{ role: 'editor', scope: state }}
      disabled={isPending}
      onClick={() => mutate(edit)}
    >
      {label}
    </WriteButton>
  );
  return (
    <>
      <Failure error={error} />
      <Conflicts state={state} button={button} />
      <Overwritten editor={editor} state={state} button={button} />
    </>
  );
}

function Conflicts({ state, button }: Omit<Props, 'editor'>): ReactElement | null {
  const { say } = useTexts();
  const { draft, current } = state;
  const conflicts = draft?.problem === undefined ? draft?.conflicts : undefined;
  const drafted = useValues(conflicts && draft);
  const released = useValues(conflicts && current);
  if (conflicts === undefined || current === null) return null;
  const seenRelease = current.release;
  const isWhole = (path: string): boolean =>
    path === wholeDocument && (current.format !== 'text' || draft?.format !== 'text');
  const settingsOf = ({ format, extends: bases }: Pick<DraftDocument, 'format' | 'extends'>): string =>
    bases.length === 0
      ? format
      : say('competingSettings', { format, bases: bases.join(say('listSeparator')) });
  return (
    <Choices title={say('competingConflicts', { count: conflicts.length })} items={conflicts}>
      {({ path }) => (
        <Choice
          key={path}
          state={state}
          path={path}
          {...(isWhole(path) && { name: say('competingWhole'), hint: say('competingWholeHint') })}
          sides={[
            {
              label: say('competingDraft'),
              value: isWhole(path) ? settingsOf(draft!) : drafted(path),
              action: button(say('competingKeep'), { keepDraft: [path], seenRelease }),
            },
            {
              label: say('competingRelease', { number: seenRelease }),
              value: isWhole(path) ? settingsOf(current) : released(path),
              action: button(say('competingTake'), { takeRelease: [path], seenRelease }),
            },
          ]}
        />
      )}
    </Choices>
  );
}

function Overwritten({ editor, state, button }: Props): ReactElement | null {
  const { say } = useTexts();
  const edits = useEditorState(() => editor.ownEdits.overwritten);
  const latest = useValues(edits.length === 0 ? null : documentOf(state));
  // An invalid draft has no values to compare or to restore, so the question waits until it is corrected.
  if (edits.length === 0 || valuesOf(documentOf(state)) === undefined) return null;
  const authors = new Set(edits.map(({ author }) => author));
  const title = say(authors.has(undefined) ? 'competingOverwrittenUnnamed' : 'competingOverwritten', {
    names: [...authors].join(say('listSeparator')),
    count: edits.length,
  });
  return (
    <Choices title={title} items={edits}>
      {({ path, value }) => (
        <Choice
          key={path}
          state={state}
          path={path}
          sides={[
            {
              label: say('competingYours'),
              value,
              action: button(say('competingRestore'), {
                ...(value === undefined ? { remove: [path] } : { set: { [path]: value } }),
                seenValues: seenValuesOf([path], latest),
              }),
            },
            {
              label: say('competingNow'),
              value: latest(path),
              action: (
                <button type="button" className="button" onClick={() => editor.acceptOverwrite(path)}>
                  {say('competingAccept')}
                </button>
              ),
            },
          ]}
        />
      )}
    </Choices>
  );
}
