import { allows, type CloneResult } from '@conclave/center-api';
import { type CatalogueObject, objectName, refText } from '@conclave/config-model';
import { useQuery } from '@tanstack/react-query';
import { useNavigate } from '@tanstack/react-router';
import { type FormEvent, useState } from 'react';
import { center, read } from '../../data/center.js';
import { useWrite } from '../../data/use-write.js';
import { Ask } from '../../parts/ask.js';
import { Failure } from '../../parts/failure.js';
import { WriteButton } from '../../parts/write-button.js';
import { pathsText } from '../../parts/path-text.js';
import { useTexts } from '../../texts/texts.js';
import { reloadNames } from './lifecycle-queries.js';

interface CloneProps {
  readonly env: string;
  readonly source: CatalogueObject;
  readonly onClose: () => void;
}

export function CloneDialog({ env, source, onClose }: CloneProps) {
  const { say } = useTexts();
  const navigate = useNavigate();
  const [name, setName] = useState('');
  const owned = useOwnedApps();
  const [chosen, setChosen] = useState(source.kind === 'namespace' ? source.app : '');
  const app = owned.includes(chosen) ? chosen : (owned[0] ?? chosen);
  const [secrets, setSecrets] = useState(false);
  const [progress, setProgress] = useState<{ done: number; total: number }>();
  const cloning = useWrite({
    mutationFn: () =>
      center().lifecycle.clone(
        source,
        { name, ...(source.kind === 'namespace' && { app }), ...(secrets && { secrets }) },
        (done, total) => setProgress({ done, total }),
      ),
    onSettled: reloadNames,
  });
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    cloning.mutate();
  };
  const open = (): void => {
    onClose();
    if (source.kind === 'env') void navigate({ to: '/$env/-/config', params: { env: name } });
    else if (source.kind === 'app') void navigate({ to: '/$env/$app/-/config', params: { env, app: name } });
    else void navigate({ to: '/$env/$app/$namespace', params: { env, app, namespace: name } });
  };
  return (
    <Ask
      title={say('cloneTitle', { kind: say(`object_${source.kind}`), name: objectName(source) })}
      onClose={onClose}
    >
      {cloning.isSuccess ? (
        <Cloned result={cloning.data} open={open} />
      ) : (
        <form className="lifecycle-form" onSubmit={submit}>
          <p>{say('cloneText')}</p>
          <fieldset className="row" disabled={cloning.isPending}>
            {source.kind === 'namespace' && <AppChoice apps={owned} app={app} choose={setChosen} />}
            <input
              className="field grow"
              aria-label={say('cloneName')}
              placeholder={say('cloneName')}
              value={name}
              onChange={({ target }) => setName(target.value)}
            />
          </fieldset>
          {source.kind === 'env' && (
            <label className="row">
              <input
                type="checkbox"
                checked={secrets}
                disabled={cloning.isPending}
                onChange={({ target }) => setSecrets(target.checked)}
              />
              {say('cloneSecrets')}
            </label>
          )}
          <Failure error={cloning.error} />
          {progress !== undefined && (
            <p role="status">{say(cloning.isError ? 'cloneInterrupted' : 'cloneProgress', progress)}</p>
          )}
          <div className="row">
            <WriteButton type="submit" className="button primary" disabled={name === '' || cloning.isPending}>
              {say('cloneNow')}
            </WriteButton>
            <button type="button" className="button" onClick={onClose}>
              {say('cancel')}
            </button>
          </div>
        </form>
      )}
    </Ask>
  );
}

function AppChoice({
  apps,
  app,
  choose,
}: {
  readonly apps: readonly string[];
  readonly app: string;
  readonly choose: (app: string) => void;
}) {
  const { say } = useTexts();
  return (
    <select
      className="field"
      aria-label={say('cloneIntoApp')}
      value={app}
      onChange={({ target }) => choose(target.value)}
    >
      {apps.map((each) => (
        <option key={each}>{each}</option>
      ))}
    </select>
  );
}

/** The apps in which the user can create namespaces. */
function useOwnedApps(): readonly string[] {
  const { data: apps = [] } = useQuery(read.apps());
  const { data: session } = useQuery(read.session());
  return apps
    .map(({ name }) => name)
    .filter((app) => allows(session?.grants ?? [], 'admin', { env: '*', app, namespace: '*' }));
}

function Cloned({
  result: { drafts, skipped, warnings },
  open,
}: {
  readonly result: CloneResult;
  readonly open: () => void;
}) {
  const { say } = useTexts();
  const texts = warnings.map(({ kind, base = '', paths = [], ...id }) =>
    say(`cloneWarning_${kind}`, {
      name: refText(id),
      env: id.env,
      base,
      paths: pathsText(paths, say),
    }),
  );
  return (
    <div className="lifecycle-form">
      <p role="status">{say('cloneDone', { drafts, skipped })}</p>
      {texts.map((text) => (
        <div key={text} className="notice">
          {text}
        </div>
      ))}
      <div className="row">
        <button type="button" className="button primary" autoFocus onClick={open}>
          {say('openClone')}
        </button>
      </div>
    </div>
  );
}
