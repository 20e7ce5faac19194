import { useQuery } from '@tanstack/react-query';
import { type FormEvent, useState } from 'react';
import { read } from '../../data/center.js';
import { Ask } from '../../parts/ask.js';
import { type TextKey } from '../../texts/en.js';
import { useTexts } from '../../texts/texts.js';
import { useAccessSearch } from './access-search.js';

/** Asks which app gets a new token, and for which environment. */
export function ChooseApp({ onClose }: { readonly onClose: () => void }) {
  const { say } = useTexts();
  const { go } = useAccessSearch();
  const { data: apps = [], isSuccess } = useQuery(read.apps());
  const { data: envs = [] } = useQuery(read.envs());
  const [app = apps[0]?.name, setApp] = useState<string>();
  const [env = envs[0]?.name, setEnv] = useState<string>();
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    go({ token: `${app ?? ''}@${env ?? ''}` });
  };
  const isPossible = app !== undefined && env !== undefined;
  return (
    <Ask title={say('newToken')} onClose={onClose}>
      {isPossible ? (
        <form onSubmit={submit} className="fields">
          <Choice label="app" names={apps} value={app} set={setApp} />
          <Choice label="env" names={envs} value={env} set={setEnv} />
          <button type="submit" className="button primary">
            {say('chooseRights')}
          </button>
        </form>
      ) : (
        isSuccess && <p className="dim">{say('noApps')}</p>
      )}
    </Ask>
  );
}

function Choice({
  label,
  names,
  value,
  set,
}: {
  readonly label: Extract<TextKey, 'app' | 'env'>;
  readonly names: readonly { readonly name: string }[];
  readonly value: string;
  readonly set: (name: string) => void;
}) {
  const { say } = useTexts();
  return (
    <label>
      <span className="small dim">{say(label)}</span>
      <select className="field" value={value} onChange={({ target }) => set(target.value)}>
        {names.map(({ name }) => (
          <option key={name}>{name}</option>
        ))}
      </select>
    </label>
  );
}
