import { allows, type Session } from '@conclave/center-api';
import { useMutation } from '@tanstack/react-query';
import { useState } from 'react';
import { center, queries } from '../center.js';
import { Ask } from '../parts/ask.js';
import { Failure } from '../parts/failure.js';
import { useTexts } from '../texts/texts.js';
import { ChangeOwnPassword } from '../users/user-dialogs.js';

/** Tells who is logged in and what that user may do, and logs out. */
export function UserDialog({
  session,
  onClose,
}: {
  readonly session: Session;
  readonly onClose: () => void;
}) {
  const { say } = useTexts();
  const { user = '', grants } = session;
  const leaving = useMutation({
    mutationFn: () => center().logOut(),
    onSuccess: () => queries.resetQueries(),
  });
  const mayAll = allows(grants, 'admin', { env: '*', app: '*', namespace: '*' });
  const [isChanging, setIsChanging] = useState(false);
  const [hasChanged, setHasChanged] = useState(false);
  if (isChanging) {
    return (
      <ChangeOwnPassword
        name={user}
        onChanged={() => setHasChanged(true)}
        onClose={() => setIsChanging(false)}
      />
    );
  }
  return (
    <Ask title={say('loggedInAs', { name: user })} onClose={onClose}>
      <p className="dim">{say(mayAll ? 'mayEverything' : grants.length === 0 ? 'mayNothing' : 'mayOnly')}</p>
      {!mayAll &&
        grants.map(({ role, env, app, namespace }) => (
          <p key={`${role} ${env}/${app}/${namespace}`}>
            {role} <span className="mono">{`${env}/${app}/${namespace}`}</span>
          </p>
        ))}
      {hasChanged && <p role="status">{say('usersPasswordChanged')}</p>}
      <Failure error={leaving.error} />
      <div className="row" style={{ marginTop: 16 }}>
        <button type="button" className="button" onClick={() => leaving.mutate()}>
          {say('logOut')}
        </button>
        <button type="button" className="button" onClick={() => setIsChanging(true)}>
          {say('usersChangePassword')}
        </button>
        <button type="button" className="button" onClick={onClose}>
          {say('close')}
        </button>
      </div>
    </Ask>
  );
}
