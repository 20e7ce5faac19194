import { type FormEvent, useState } from 'react';
import { authorName, rememberAuthor } from '../../data/center.js';
import { Ask } from '../../parts/ask.js';
import { useTexts } from '../../texts/texts.js';

/** Asks for the name of the user, once. It is recorded with all changes. */
export function NameDialog({ onClose }: { readonly onClose: () => void }) {
  const { say } = useTexts();
  const [name, setName] = useState(authorName);
  const save = (event: FormEvent): void => {
    event.preventDefault();
    rememberAuthor(name.trim());
    onClose();
  };
  return (
    <Ask title={say('whoTitle')} onClose={onClose}>
      <p className="dim">{say('whoText')}</p>
      <form onSubmit={save} className="row" style={{ marginTop: 16 }}>
        <input
          className="field grow"
          aria-label={say('whoField')}
          placeholder={say('whoField')}
          value={name}
          maxLength={100}
          onChange={(event) => setName(event.target.value)}
        />
        <button type="submit" className="button primary" disabled={name.trim() === ''}>
          {say('whoSave')}
        </button>
      </form>
    </Ask>
  );
}
