import { type Session } from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { type ReactElement, useState } from 'react';
import { shellWord } from '../access/shell-commands.js';
import { read } from '../center.js';
import { Copyable } from '../parts/copyable.js';
import { NarrowTitle } from '../parts/narrow-title.js';
import { useTexts } from '../texts/texts.js';
import { UserDialog } from './user-dialog.js';

const recheckMs = 3_000;

/** The page of a user who has no roles, or only roles for environments that do not exist. It waits for that to change. */
export function NoAccess({ session }: { readonly session: Session }): ReactElement {
  const { say } = useTexts();
  const [isOpen, setIsOpen] = useState(false);
  const { user: name = '', grants } = session;
  const hasRoles = grants.length > 0;
  useQuery({ ...read.session(), refetchInterval: recheckMs });
  useQuery({ ...read.apps(), refetchInterval: recheckMs, enabled: hasRoles });
  return (
    <main className="narrow">
      <NarrowTitle
        title={say(hasRoles ? 'noAppsTitle' : 'noRolesTitle')}
        text={hasRoles ? say('noAppsText') : say('noRolesText', { name })}
      />
      {!hasRoles && (
        <>
          <p className="dim">{say('noRolesCommand')}</p>
          <Copyable text={`conclave config user grant --user root -- ${shellWord(name)} viewer:ENV/APP`} />
        </>
      )}
      <button type="button" className="button" style={{ marginTop: 16 }} onClick={() => setIsOpen(true)}>
        {say('myAccount')}
      </button>
      {isOpen && <UserDialog session={session} onClose={() => setIsOpen(false)} />}
    </main>
  );
}
