import { type KeyRight } from '@conclave/center-api';
import { type FormEvent } from 'react';
import { useTexts } from '../../texts/texts.js';
import { isSameRight, keyText } from './key-text.js';

const accesses = ['readwrite', 'read', 'write'] as const;

/** The additional permissions of a new token. */
export interface FurtherChoice {
  readonly added: readonly KeyRight[];
  /** The permission in the fields. Its key is empty until the user types one. */
  readonly typed: KeyRight;
}

export const noFurtherRights: FurtherChoice = {
  added: [],
  typed: { key: '', isPrefix: true, access: 'readwrite' },
};

/** A typed permission counts without a click on "Add", which only makes room for the next one. */
export function chosenRights({ added, typed }: FurtherChoice): readonly KeyRight[] {
  return typed.key === '' || added.some((each) => isSameRight(each, typed)) ? added : [...added, typed];
}

/** Adds rights for keys that the app does not use yet. */
export function FurtherRights({
  choice,
  set,
}: {
  readonly choice: FurtherChoice;
  readonly set: (choice: FurtherChoice) => void;
}) {
  const { say } = useTexts();
  const { added: rights, typed } = choice;
  const { key, access } = typed;
  const type = (change: Partial<KeyRight>): void => set({ added: rights, typed: { ...typed, ...change } });
  const add = (event: FormEvent): void => {
    event.preventDefault();
    set({ added: chosenRights(choice), typed: { ...typed, key: '' } });
  };
  return (
    <div className="token-part">
      <h2>{say('furtherKeys')}</h2>
      {rights.map((right) => (
        <div key={`${right.access} ${keyText(right)}`} className="row">
          <span className="mono grow cut">{keyText(right)}</span>
          <span className="small dim">{say(`access_${right.access}`)}</span>
          <button
            type="button"
            className="way"
            aria-label={say('leaveOut', { key: keyText(right) })}
            title={say('leaveOut', { key: keyText(right) })}
            onClick={() => set({ added: rights.filter((each) => each !== right), typed })}
          >
            ×
          </button>
        </div>
      ))}
      <form className="row" onSubmit={add}>
        <input
          className="field mono grow"
          aria-label={say('keyPrefix')}
          placeholder="shop/"
          spellCheck={false}
          value={key}
          onChange={({ target }) => type({ key: target.value })}
        />
        <select
          className="field"
          aria-label={say('accessKind')}
          value={access}
          onChange={({ target }) => type({ access: accesses[target.selectedIndex] })}
        >
          {accesses.map((each) => (
            <option key={each} value={each}>
              {say(`access_${each}`)}
            </option>
          ))}
        </select>
        <button type="submit" className="button" disabled={key === ''}>
          {say('add')}
        </button>
      </form>
    </div>
  );
}
