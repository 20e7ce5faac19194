import { allows, type Session, userKind } from '@conclave/center-api';
import { Link } from '@tanstack/react-router';
import { useState } from 'react';
import { Ask } from '../../parts/ask.js';
import { GroupList, GroupsProblem } from '../sign-in/groups.js';
import { useTexts } from '../../texts/texts.js';
import { ChangeOwnPassword } from '../users/user-dialogs.js';
import { LogOutButton } from './log-out-button.js';

/** Tells who is logged in and what that user may do, and logs out. */
export function UserDialog({
  session,
  onClose,
}: {
  readonly session: Session;
  readonly onClose: () => void;
}) {
  const { say } = useTexts();
  const { user = '', grants, profile, sso } = session;
  const mayAll = allows(grants, 'admin', { env: '*', app: '*', namespace: '*' });
  const [isChanging, setIsChanging] = useState(false);
  if (isChanging) return <ChangeOwnPassword name={user} onClose={() => setIsChanging(false)} />;
  return (
    <Ask title={say('loggedInAs', { name: user })} onClose={onClose}>
      <p className="dim">{say(mayAll ? 'mayEverything' : grants.length === 0 ? 'mayNothing' : 'mayOnly')}</p>
      {!mayAll &&
        grants.map(({ role, env, app, namespace }) => (
          <p key={`${role} ${env}/${app}/${namespace}`}>
            {role} <span className="mono">{`${env}/${app}/${namespace}`}</span>
          </p>
        ))}
      {profile !== undefined && (
        <div className="account-groups">
          <h2>{say('groupsTitle')}</h2>
          {profile.groupsProblem === undefined && <GroupList groups={profile.groups} />}
          <GroupsProblem profile={profile} contact={sso?.contact} />
          <p className="small dim">{say('groupsHint')}</p>
        </div>
      )}
      <div className="row account-actions">
        <LogOutButton />
        {userKind(user) === 'password' && (
          <button type="button" className="button" onClick={() => setIsChanging(true)}>
            {say('usersChangePassword')}
          </button>
        )}
        <Link className="button" to="/-/cli">
          {say('cliTitle')}
        </Link>
        <button type="button" className="button" onClick={onClose}>
          {say('close')}
        </button>
      </div>
    </Ask>
  );
}
