import { type AppKeys } from '@conclave/center-api';
import { type AppId } from '@conclave/config-model';
import { useState } from 'react';
import { center, queries } from '../../data/center.js';
import { useWrite } from '../../data/use-write.js';
import { Ask } from '../../parts/ask.js';
import { Failure } from '../../parts/failure.js';
import { WriteButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';

/** Names the keys that instances report and the store lacks, and lets an admin add one again. */
export function MissingAppKeys({ owner, listed }: { readonly owner: AppId; readonly listed: AppKeys }) {
  const { say } = useTexts();
  const [isOpen, setIsOpen] = useState(false);
  return (
    <>
      {listed.missing?.map(({ id, instances: has }) => (
        <div key={id} className="notice bad row" role="alert">
          <span className="grow">{say('appKeyMissing', { id, has, all: listed.instances })}</span>
          <WriteButton
            className="button"
            needs={{ role: 'admin', scope: { ...owner, namespace: '*' } }}
            onClick={() => setIsOpen(true)}
          >
            {say('appKeyAdd')}
          </WriteButton>
        </div>
      ))}
      {isOpen && <AddAppKeyDialog owner={owner} onClose={() => setIsOpen(false)} />}
    </>
  );
}

function AddAppKeyDialog({ owner, onClose }: { readonly owner: AppId; readonly onClose: () => void }) {
  const { say } = useTexts();
  const [value, setValue] = useState('');
  const adding = useWrite({
    mutationFn: () => center().secrets.addAppKey(owner, value),
    gcTime: 0,
    onSuccess: () => queries.invalidateQueries({ queryKey: ['config'] }).then(onClose),
  });
  return (
    <Ask title={say('appKeyAdd')} onClose={onClose}>
      <p className="dim">{say('appKeyAddHint')}</p>
      <div className="secret-form">
        <Failure error={adding.error} />
        <input
          className="field mono"
          type="password"
          aria-label="CONCLAVE_SECRET_KEY"
          placeholder="CONCLAVE_SECRET_KEY"
          autoComplete="off"
          value={value}
          onChange={({ target }) => setValue(target.value)}
        />
        <div className="row">
          <WriteButton
            className="button primary"
            disabled={value === '' || adding.isPending}
            onClick={() => adding.mutate()}
          >
            {say('appKeyAdd')}
          </WriteButton>
          <button type="button" className="button quiet" onClick={onClose}>
            {say('cancel')}
          </button>
        </div>
      </div>
    </Ask>
  );
}
