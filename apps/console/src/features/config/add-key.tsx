import { type ConfigValue, type KeyChecker } from '@conclave/config-model';
import { type ReactElement, useId, useRef } from 'react';
import { ValueField } from '../../parts/value-field.js';
import { type Needs, WriteButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { KeyOptions } from '../declared/key-options.js';
import { type TableForms } from '../unsaved/table-edits.js';
import { useEditorState } from '../unsaved/unsaved-drafts.js';
import { type KeyDestination, useNewKey } from './use-new-key.js';

interface AddKeyProps {
  readonly destination: KeyDestination;
  readonly needs: Needs;
  readonly checker: KeyChecker;
  readonly parse: (path: string, text: string) => ConfigValue;
}

export const emptyKey = { path: '', text: '' } as const;

/** The form for a new key, if it is open. It is ready for the next key at once, while the table saves this one. */
export function AddKey(props: AddKeyProps): ReactElement | null {
  const form = useEditorState(() => props.destination.table.forms.add);
  return form === undefined ? null : <KeyForm {...props} form={form} />;
}

function KeyForm({
  destination,
  needs,
  checker,
  parse,
  form,
}: AddKeyProps & { readonly form: NonNullable<TableForms['add']> }): ReactElement {
  const { say } = useTexts();
  const { table } = destination;
  const options = useId();
  const keyField = useRef<HTMLInputElement>(null);
  const saveButton = useRef<HTMLButtonElement>(null);
  const { submit, notice } = useNewKey(
    destination,
    form,
    (path) => parse(path, form.text),
    (path, value) => {
      table.submit({ ...table.targetOf(path), value });
      table.setForm('add', emptyKey);
      keyField.current?.focus();
    },
  );
  return (
    <>
      <form
        className="row add-key"
        aria-label={say('addKey')}
        onSubmit={(event) => {
          event.preventDefault();
          submit();
        }}
      >
        <input
          ref={keyField}
          className="field mono"
          aria-label={say('key')}
          placeholder="retry.max"
          autoFocus
          list={options}
          autoComplete="off"
          value={form.path}
          onChange={({ target }) => table.setForm('add', { ...form, path: target.value })}
        />
        <ValueField
          aria-label={say('value')}
          placeholder={say('value')}
          text={form.text}
          setText={(text) => table.setForm('add', { ...form, text })}
          // Unlike `requestSubmit`, a click does nothing while the button is disabled.
          onEnter={() => saveButton.current?.click()}
        />
        <KeyOptions id={options} keys={checker.declared.keys} />
        <WriteButton
          ref={saveButton}
          type="submit"
          className="button primary"
          needs={needs}
          disabled={form.path === ''}
        >
          {say('save')}
        </WriteButton>
        <button type="button" className="button quiet" onClick={() => table.setForm('add', undefined)}>
          {say('cancel')}
        </button>
      </form>
      {notice}
    </>
  );
}
