import { useQuery } from '@tanstack/react-query';
import { Outlet } from '@tanstack/react-router';
import { read } from '../center.js';
import { Failure, Skeleton } from '../parts/failure.js';
import { LoginPage } from './login-page.js';

/** Shows the login page when the store has users and this browser has no session, and the pages otherwise. */
export function Gate() {
  const { data: session, isFetched, failureReason } = useQuery(read.session());
  // The pages themselves show that the center does not answer. They ask again, and must not disappear meanwhile.
  if (session === undefined) return isFetched ? <Outlet /> : <Connecting error={failureReason} />;
  return session.needsLogin && session.user === undefined ? <LoginPage /> : <Outlet />;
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
