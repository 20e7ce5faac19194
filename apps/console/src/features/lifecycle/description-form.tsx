import './lifecycle.css';
import { useState } from 'react';
import { type Needs, useDenial, WriteButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';

export function DescriptionForm({
  description,
  needs,
  isSaving,
  save,
}: {
  readonly description: string;
  readonly needs: Needs;
  readonly isSaving: boolean;
  readonly save: (description: string) => void;
}) {
  const { say } = useTexts();
  const denial = useDenial(needs);
  // The field follows the stored description, except while it has an unsaved edit.
  const [edit, setEdit] = useState<{ readonly text: string; readonly seen: string }>();
  if (edit?.text === description) setEdit(undefined);
  const { text, seen } = edit ?? { text: description, seen: description };
  return (
    <form
      className="row description-form"
      onSubmit={(event) => {
        event.preventDefault();
        setEdit({ text, seen: description });
        save(text);
      }}
    >
      <input
        className="field grow"
        aria-label={say('description')}
        placeholder={say('descriptionHint')}
        maxLength={1_000}
        disabled={denial !== undefined}
        title={denial}
        value={text}
        onChange={({ target }) => setEdit({ text: target.value, seen })}
      />
      <WriteButton type="submit" className="button" needs={needs} disabled={text === description || isSaving}>
        {say('save')}
      </WriteButton>
      {seen !== description && !isSaving && (
        <p className="notice" role="status">
          {say('descriptionChanged', { description })}
        </p>
      )}
    </form>
  );
}
