import { type CreateRelease } from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { Link } from '@tanstack/react-router';
import { type ReactElement, useState } from 'react';
import { read } from '../../data/center.js';
import { useDenial } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';

export interface RollbackChoice {
  /** Undefined while a reason is missing. */
  readonly fields: Pick<CreateRelease, 'policy' | 'skipRollback'> | undefined;
  readonly element: ReactElement;
}

/** The user chooses whether a failure rolls a release back. */
export function useRollbackChoice(env: string): RollbackChoice {
  const { say } = useTexts();
  const isDefault = useQuery(read.envPolicy(env)).data?.rollbackOnFailure === true;
  const isProduction = useQuery(read.envs()).data?.find(({ name }) => name === env)?.isProduction === true;
  const isAdmin = useDenial({ role: 'admin', scope: { env, app: '*', namespace: '*' } }) === undefined;
  const [isChosen = isDefault, choose] = useState<boolean>();
  const [reason, setReason] = useState('');
  const bypasses = isDefault && !isChosen;
  const element = (
    <div className="row rollback-choice">
      <label className="row">
        <input type="checkbox" checked={isChosen} onChange={({ target }) => choose(target.checked)} />
        {say('policyRollBack')}
      </label>
      {isDefault && <span className="small dim">{say('policyIsDefault', { env })}</span>}
      {!isDefault && isProduction && isAdmin && (
        <Link className="small" to="/-/environments">
          {say('policyOffer', { env })}
        </Link>
      )}
      {bypasses && (
        <input
          className="field grow"
          aria-label={say('policySkipReason')}
          placeholder={say('policySkipReason')}
          maxLength={2_000}
          value={reason}
          onChange={({ target }) => setReason(target.value)}
        />
      )}
    </div>
  );
  if (!bypasses) return { element, fields: { policy: isChosen && !isDefault ? { rollBack: true } : {} } };
  return { element, fields: reason.trim() === '' ? undefined : { policy: {}, skipRollback: reason.trim() } };
}
