import { type Session } from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { Outlet, useMatches } from '@tanstack/react-router';
import { useEffect, useRef } from 'react';
import { queries, read } from '../../data/center.js';
import { Failure, Skeleton } from '../../parts/failure.js';
import { LoginPage } from './login-page.js';
import { NoAccess } from '../../features/frame/no-access.js';
import { NoUsersPage } from './no-users-page.js';

/** Shows the login page when the store has users and this browser has no session, and the pages otherwise. */
export function Gate() {
  const { data: session, isFetched, failureReason } = useQuery(read.session());
  const needsRole = useMatches({ select: (matches) => matches.at(-1)?.fullPath !== '/-/cli' });
  useReloadOnRoleChange(session);
  // The pages themselves show that the center does not answer. They ask again, and must not disappear meanwhile.
  if (session === undefined) return isFetched ? <Outlet /> : <Connecting error={failureReason} />;
  if (session.needsFirstAdministrator === true) return <NoUsersPage />;
  if (session.needsLogin && session.user === undefined) return <LoginPage sso={session.sso} />;
  return needsRole && session.grants.length === 0 ? <NoAccess session={session} /> : <Outlet />;
}

/** Without quorum, the session request is retried for a long time, and the page must not stay blank. */
function Connecting({ error }: { readonly error: Error | null }) {
  return (
    <div className="narrow connecting">
      <Failure error={error} />
      <Skeleton />
    </div>
  );
}

/** What a user can see depends on their roles, so a change outdates every cached response. */
function useReloadOnRoleChange(session: Session | undefined): void {
  const roles = session?.user === undefined ? undefined : JSON.stringify(session.grants);
  const previous = useRef(roles);
  useEffect(() => {
    // After a session has ended, a user can log in from another tab.
    if (roles === undefined) return;
    if (previous.current !== undefined && previous.current !== roles) void queries.invalidateQueries();
    previous.current = roles;
  }, [roles]);
}
