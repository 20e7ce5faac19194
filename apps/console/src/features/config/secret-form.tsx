import '../secrets/secrets.css';
import { type NamespaceName, type NamespaceState } from '@conclave/center-api';
import { exposedValues, isSealed, plainPath } from '@conclave/config-model';
import { Link } from '@tanstack/react-router';
import { type ReactElement, useState } from 'react';
import { center, queries } from '../../data/center.js';
import { useWrite } from '../../data/use-write.js';
import { Ask } from '../../parts/ask.js';
import { Failure } from '../../parts/failure.js';
import { WriteButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { type EditTarget, type TableForms } from '../unsaved/table-edits.js';
import { useEditorState } from '../unsaved/unsaved-drafts.js';
import { type KeyDestination, useNewKey } from './use-new-key.js';

interface SecretFormProps {
  readonly state: NamespaceState;
  readonly destination: KeyDestination;
}

/** The dialog that sets a secret or encrypts a present value, if it is open. */
export function SecretForm(props: SecretFormProps): ReactElement | null {
  const form = useEditorState(() => props.destination.table.forms.secret);
  const [exposedPath, setExposedPath] = useState<string>();
  if (form !== undefined) return <SecretDialog {...props} form={form} onExposed={setExposedPath} />;
  if (exposedPath === undefined) return null;
  return <CleartextAdvice name={props.state} path={exposedPath} onClose={() => setExposedPath(undefined)} />;
}

function SecretDialog({
  state,
  destination,
  form,
  onExposed,
}: SecretFormProps & {
  readonly form: NonNullable<TableForms['secret']>;
  /** Called for a path whose value the current release has in cleartext. */
  readonly onExposed: (path: string) => void;
}): ReactElement {
  const { say } = useTexts();
  const { table } = destination;
  const { target, text } = form;
  const close = (): void => table.setForm('secret', undefined);
  const finish = (path: string): void => {
    if (state.current !== null && exposedValues(state.current, [{ path }]).size > 0) onExposed(path);
    close();
  };
  const save = (chosen: EditTarget): void => {
    table.submit({ ...chosen, value: text, choices: { encrypt: [chosen.path] } });
    finish(chosen.path);
  };
  // The center encrypts the value that it has, so this overwrites nothing.
  const encrypting = useWrite({
    mutationFn: (path: string) => center().secrets.set(state, [{ path }]),
    onSuccess: async (_, path) => {
      await queries.invalidateQueries({ queryKey: ['config'] });
      finish(path);
    },
  });
  const newKey = useNewKey(
    destination,
    form,
    () => text,
    (path) => save(table.targetOf(path)),
  );
  const submit = (): void => {
    if (target === undefined) newKey.submit();
    else if (text === '') encrypting.mutate(target.path);
    else save(target);
  };
  const hasCleartext = target !== undefined && !(typeof target.seen === 'string' && isSealed(target.seen));
  const isReady = (target !== undefined || form.path !== '') && (hasCleartext || text !== '');
  const title =
    target === undefined
      ? say('addSecret')
      : say(hasCleartext ? 'secretEncryptPath' : 'secretChangePath', { path: plainPath(target.path) });
  return (
    <Ask title={title} onClose={close}>
      <p className="dim">{say('secretHint')}</p>
      <div className="secret-form">
        <Failure error={encrypting.error} />
        {target === undefined && (
          <input
            className="field mono"
            aria-label={say('key')}
            placeholder="db.password"
            value={form.path}
            onChange={(event) => table.setForm('secret', { ...form, path: event.target.value })}
          />
        )}
        <textarea
          className="field mono"
          rows={3}
          aria-label={say('secretNewValue')}
          placeholder={say(hasCleartext ? 'secretKeepValue' : 'secretNewValue')}
          autoComplete="off"
          spellCheck={false}
          value={text}
          onChange={(event) => table.setForm('secret', { ...form, text: event.target.value })}
        />
        {newKey.notice}
        <div className="row">
          <WriteButton
            className="button primary"
            disabled={!isReady || encrypting.isPending}
            onClick={submit}
          >
            {say('secretSave')}
          </WriteButton>
          <button type="button" className="button quiet" onClick={close}>
            {say('cancel')}
          </button>
        </div>
      </div>
    </Ask>
  );
}

function CleartextAdvice({
  name: { env, app, namespace },
  path,
  onClose,
}: {
  readonly name: NamespaceName;
  readonly path: string;
  readonly onClose: () => void;
}): ReactElement {
  const { say } = useTexts();
  return (
    <Ask title={say('secretEncryptPath', { path: plainPath(path) })} onClose={onClose}>
      <p role="status">{say('secretWasCleartext')}</p>
      <div className="row secret-buttons">
        <button type="button" className="button primary" onClick={onClose}>
          {say('secretDone')}
        </button>
        <Link
          to="/$env/$app/$namespace"
          params={{ env, app, namespace }}
          search={{ view: 'settings' }}
          className="button quiet"
        >
          {say('secretOpenSettings')}
        </Link>
      </div>
    </Ask>
  );
}
