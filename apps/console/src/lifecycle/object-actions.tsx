import { allows, restorableDays } from '@conclave/center-api';
import { type CatalogueObject, objectName, objectScope } from '@conclave/config-model';
import { useMutation, useQuery } from '@tanstack/react-query';
import { useNavigate } from '@tanstack/react-router';
import { type FormEvent, useState } from 'react';
import { center, read } from '../center.js';
import { Ask } from '../parts/ask.js';
import { Failure } from '../parts/failure.js';
import { type Needs, WriteButton } from '../parts/write-button.js';
import { useTexts } from '../texts/texts.js';
import { CloneDialog } from './clone-dialog.js';
import { ownerOf, reloadNames } from './lifecycle-queries.js';
import { RemainingKeys } from './remaining-keys.js';
import './lifecycle.css';

interface Props {
  /** The environment in which a clone is opened. */
  readonly env: string;
  readonly object: CatalogueObject;
}

export function ObjectPanel(props: Props) {
  const { say } = useTexts();
  return (
    <section className="panel">
      <h2>{say('cloneOrDelete')}</h2>
      <div className="body">
        <p className="dim">{say('appliesEverywhere', { days: restorableDays })}</p>
        <div className="row lifecycle-part">
          <ObjectActions {...props} />
        </div>
      </div>
    </section>
  );
}

export function ObjectActions({ env, object }: Props) {
  const { say } = useTexts();
  const { data: session } = useQuery(read.session());
  const [opened, setOpened] = useState<'clone' | 'delete'>();
  const close = (): void => setOpened(undefined);
  const source = { role: 'viewer', scope: objectScope(object) } as const;
  // The name of the clone is not known yet, so the admin role for any app is enough here.
  const target: Needs = {
    role: 'admin',
    scope: { env: '*', app: object.kind === 'env' ? '*' : undefined, namespace: '*' },
  };
  const canView = allows(session?.grants ?? [], source.role, source.scope);
  return (
    <>
      <WriteButton className="button" needs={canView ? target : source} onClick={() => setOpened('clone')}>
        {say(`clone_${object.kind}`)}
      </WriteButton>
      <WriteButton className="button danger" needs={ownerOf(object)} onClick={() => setOpened('delete')}>
        {say(`delete_${object.kind}`)}
      </WriteButton>
      {opened === 'clone' && <CloneDialog env={env} source={object} onClose={close} />}
      {opened === 'delete' && <DeleteDialog object={object} onClose={close} />}
    </>
  );
}

export function DeleteDialog({
  object,
  action = 'delete',
  onClose,
}: {
  readonly action?: 'delete' | 'purge';
  readonly object: CatalogueObject;
  readonly onClose: () => void;
}) {
  const { say } = useTexts();
  const navigate = useNavigate();
  const name = objectName(object);
  const [typed, setTyped] = useState('');
  const deleting = useMutation({
    mutationFn: (): Promise<unknown> => center().lifecycle[action](object),
    onSuccess: async () => {
      onClose();
      await navigate({ to: '/-/deleted' });
      await reloadNames();
    },
  });
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    deleting.mutate();
  };
  return (
    <Ask
      title={say(action === 'purge' ? 'purgeObjectTitle' : 'deleteTitle', {
        kind: say(`object_${object.kind}`),
        name,
      })}
      onClose={onClose}
    >
      <p>
        {say(`deleteEffect_${object.kind}`)}
        {say('sentenceGap')}
        {action === 'purge' ? say('purgeObjectText') : say('deleteText', { days: restorableDays })}
      </p>
      {action === 'purge' && object.kind === 'app' && <RemainingKeys app={object.app} />}
      <form className="lifecycle-form" onSubmit={submit}>
        <label>
          <span className="small dim">{say('typeToDelete', { name })}</span>
          <input
            className="field mono"
            spellCheck={false}
            autoCapitalize="none"
            value={typed}
            onChange={({ target }) => setTyped(target.value)}
          />
        </label>
        <Failure error={deleting.error} />
        <div className="row">
          <WriteButton
            type="submit"
            className="button danger"
            disabled={typed.trim() !== name.trim() || deleting.isPending}
          >
            {say(action === 'purge' ? 'purgeObject' : 'deleteNow')}
          </WriteButton>
          <button type="button" className="button" onClick={onClose}>
            {say('cancel')}
          </button>
        </div>
      </form>
    </Ask>
  );
}
