import { useState } from 'react';
import { Ask } from '../parts/ask.js';
import { Copyable } from '../parts/copyable.js';
import { useTexts } from '../texts/texts.js';
import { userCommands, userNameOf } from './shell-commands.js';

/** Shows the commands that make a user for a program that is no app of the config center. */
export function UserCommands({
  program,
  isEnabled,
  onClose,
}: {
  readonly program: string;
  readonly isEnabled: boolean;
  readonly onClose: () => void;
}) {
  const { say } = useTexts();
  const [name, setName] = useState(() => userNameOf(program));
  const [prefix, setPrefix] = useState('');
  const [mayEverything, setMayEverything] = useState(false);
  // A colon would end the name: the CLI reads what follows as the password.
  const isPossible = name !== '' && !name.includes(':');
  return (
    <Ask title={say('userTitle', { program })} onClose={onClose}>
      <p className="dim">{say('userText')}</p>
      <div className="fields token-part">
        <label>
          <span className="small dim">{say('loginName')}</span>
          <input
            className="field mono"
            spellCheck={false}
            value={name}
            onChange={({ target }) => setName(target.value)}
          />
        </label>
        <label>
          <span className="small dim">{say('keyPrefix')}</span>
          <input
            className="field mono"
            placeholder={say('allKeys')}
            spellCheck={false}
            disabled={mayEverything}
            value={mayEverything ? '' : prefix}
            onChange={({ target }) => setPrefix(target.value)}
          />
        </label>
      </div>
      <label className="row token-part">
        <input
          type="checkbox"
          checked={mayEverything}
          onChange={({ target }) => setMayEverything(target.checked)}
        />
        {say('userEverything')}
      </label>
      {isPossible ? (
        <div className="commands">
          <Copyable text={userCommands(name, mayEverything ? 'everything' : { prefix }, isEnabled)} />
        </div>
      ) : (
        <div className="error" role="alert">
          {say('userNameWrong')}
        </div>
      )}
      <button type="button" className="button token-part" onClick={onClose}>
        {say('close')}
      </button>
    </Ask>
  );
}
