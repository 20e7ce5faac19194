import { type Session } from '@conclave/center-api';
import { type ReactElement, useState } from 'react';
import { shellWord } from '../../parts/shell-commands.js';
import { Copyable } from '../../parts/copyable.js';
import { NarrowTitle } from '../../parts/narrow-title.js';
import { GroupList, GroupsProblem } from '../sign-in/groups.js';
import { useTexts } from '../../texts/texts.js';
import { LogOutButton } from './log-out-button.js';
import { UserDialog } from './user-dialog.js';

/** The page of a user who has no roles, or only roles for environments that do not exist. */
export function NoAccess({ session }: { readonly session: Session }): ReactElement {
  const { say } = useTexts();
  const [isOpen, setIsOpen] = useState(false);
  const hasRoles = session.grants.length > 0;
  return (
    <main className="narrow">
      <NarrowTitle
        title={say(hasRoles ? 'noAppsTitle' : 'noRolesTitle')}
        text={say(hasRoles ? 'noAppsText' : 'noRolesText')}
      />
      <div className="settings sign-in">
        <GroupsProblem profile={session.profile} />
        <AccessRequest session={session} />
        {!hasRoles && (
          <div>
            <p className="dim">{say('noRolesCommand')}</p>
            <Copyable
              text={`conclave config user grant -- ${shellWord(session.user ?? '')} viewer:ENV/APP`}
            />
          </div>
        )}
      </div>
      <div className="row account-actions">
        <button type="button" className="button" onClick={() => setIsOpen(true)}>
          {say('myAccount')}
        </button>
        <LogOutButton />
      </div>
      {isOpen && <UserDialog session={session} onClose={() => setIsOpen(false)} />}
    </main>
  );
}

/** Whom to ask, and the exact names to which a role can be granted. */
function AccessRequest({ session: { user, sso, profile } }: { readonly session: Session }): ReactElement {
  const { say } = useTexts();
  return (
    <div className="panel">
      <div className="body">
        <dl className="sign-in-facts">
          {sso?.contact && (
            <>
              <dt>{say('ssoContact')}</dt>
              <dd>
                <strong>{sso.contact}</strong>
              </dd>
            </>
          )}
          <dt>{say('loginName')}</dt>
          <dd className="mono">{user}</dd>
          {profile !== undefined && profile.groupsProblem === undefined && (
            <>
              <dt>{say('groupsTitle')}</dt>
              <dd>
                <GroupList groups={profile.groups} />
              </dd>
            </>
          )}
        </dl>
        {profile !== undefined && <p className="small dim">{say('groupsHint')}</p>}
      </div>
    </div>
  );
}
