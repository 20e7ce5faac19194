import { allows, restorableDays } from '@conclave/center-api';
import { type CatalogueObject, objectName, objectScope } from '@conclave/config-model';
import { useQuery } from '@tanstack/react-query';
import { useNavigate } from '@tanstack/react-router';
import { useState } from 'react';
import { center, read } from '../../data/center.js';
import { DestructiveDialog } from '../../parts/destructive-dialog.js';
import { type Needs, WriteButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { CloneDialog } from './clone-dialog.js';
import { ownerOf, reloadNames } from './lifecycle-queries.js';
import { RemainingKeys, remainingKeysQuery } from './remaining-keys.js';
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
  const isPurge = action === 'purge';
  const remove = async (): Promise<void> => {
    await center().lifecycle[action](object);
    await navigate({ to: '/-/deleted' });
    await reloadNames();
  };
  return (
    <DestructiveDialog
      title={say(isPurge ? 'purgeObjectTitle' : 'deleteTitle', { kind: say(`object_${object.kind}`), name })}
      action={say(isPurge ? 'purgeObject' : 'deleteNow')}
      facts={remainingKeysQuery(isPurge && object.kind === 'app' ? object.app : undefined)}
      describe={(remaining) => ({
        text: (
          <>
            <p>
              {say(`deleteEffect_${object.kind}`)}
              {say('sentenceGap')}
              {isPurge ? say('purgeObjectText') : say('deleteText', { days: restorableDays })}
            </p>
            {remaining !== null && <RemainingKeys remaining={remaining} />}
          </>
        ),
        nameToType: name,
      })}
      run={remove}
      onClose={onClose}
    />
  );
}
