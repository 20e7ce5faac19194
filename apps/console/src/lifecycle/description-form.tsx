import { useState } from 'react';
import { type Needs, useDenial, WriteButton } from '../parts/write-button.js';
import { useTexts } from '../texts/texts.js';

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
  const [typed, setTyped] = useState<string>();
  const text = typed ?? description;
  return (
    <form
      className="row"
      onSubmit={(event) => {
        event.preventDefault();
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
        onChange={({ target }) => setTyped(target.value)}
      />
      <WriteButton type="submit" className="button" needs={needs} disabled={text === description || isSaving}>
        {say('save')}
      </WriteButton>
    </form>
  );
}
