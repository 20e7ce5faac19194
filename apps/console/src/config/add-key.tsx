import { type KeyChecker } from '@conclave/config-model';
import { type FormEvent, useId, useState } from 'react';
import { KeyOptions } from '../declared/key-options.js';
import { WriteButton } from '../parts/write-button.js';
import { useTexts } from '../texts/texts.js';

/** A form for a new key. It stays open for further ones. */
export function AddKey({
  checker,
  add,
  onChange,
  onClose,
}: {
  readonly checker: KeyChecker;
  readonly add: (path: string, text: string) => Promise<unknown>;
  readonly onChange: () => void;
  readonly onClose: () => void;
}) {
  const { say } = useTexts();
  const [path, setPath] = useState('');
  const [value, setValue] = useState('');
  const options = useId();
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    add(path, value).then(
      () => {
        setPath('');
        setValue('');
      },
      // The table shows the error.
      () => undefined,
    );
  };
  return (
    <form className="row" style={{ marginBottom: 12 }} onSubmit={submit} onChange={onChange}>
      <input
        className="field mono"
        style={{ width: 280 }}
        aria-label={say('key')}
        placeholder="retry.max"
        autoFocus
        list={options}
        autoComplete="off"
        value={path}
        onChange={({ target }) => setPath(target.value)}
      />
      <input
        className="field mono grow"
        aria-label={say('value')}
        placeholder={say('value')}
        value={value}
        onChange={({ target }) => setValue(target.value)}
      />
      <KeyOptions id={options} keys={checker.declared.keys} />
      <WriteButton type="submit" className="button primary" disabled={path === ''}>
        {say('save')}
      </WriteButton>
      <button type="button" className="button quiet" onClick={onClose}>
        {say('cancel')}
      </button>
    </form>
  );
}
