import { useQuery } from '@tanstack/react-query';
import { Link, Navigate } from '@tanstack/react-router';
import { useState } from 'react';
import { read } from '../../data/center.js';
import { deletedQuery } from '../../features/lifecycle/lifecycle-queries.js';
import { lastEnv } from '../../parts/last-env.js';
import { NoAccess } from '../../features/frame/no-access.js';
import { useConnection } from '../../parts/connection.js';
import { Failure, Skeleton } from '../../parts/failure.js';
import { useDenial } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { FirstValue } from '../../features/first-run/first-value.js';

/**
 * The start page. It shows the overview of the last used environment, or the form for the first value if there is
 * no environment yet.
 */
export function StartPage() {
  const { say } = useTexts();
  const envs = useQuery(read.envs());
  const connection = useConnection();
  const apps = useQuery(read.apps());
  const deleted = useQuery(deletedQuery());
  const { data: session } = useQuery(read.session());
  const cannotCreate =
    useDenial({ role: 'admin', scope: { env: '*', app: '*', namespace: '*' } }) !== undefined;
  // The first run creates an environment and an app. It must stay open until the user leaves it.
  const [isFirstRun, setIsFirstRun] = useState(false);
  if (isFirstRun) return <FirstValue />;
  if (envs.data === undefined || apps.data === undefined) {
    const error = connection.error ?? apps.error;
    return (
      <main>
        {error === null ? <Skeleton /> : <Failure error={error} retry={() => location.reload()} />}
        {/* Without quorum this page cannot load, and that one shows why. */}
        {(error !== null || apps.failureCount > 0) && (
          <Link to="/-/cluster" className="link">
            {say('openCluster')}
          </Link>
        )}
      </main>
    );
  }
  const env = lastEnv(envs.data);
  if (env !== undefined && apps.data.length > 0) return <Navigate to="/$env" params={{ env }} replace />;
  // Deleting the last app or environment must not hide the way to restore it.
  if (deleted.isPending) return null;
  if (deleted.isSuccess && deleted.data.length > 0) return <Navigate to="/-/deleted" replace />;
  if (cannotCreate && env !== undefined) return <Navigate to="/$env" params={{ env }} replace />;
  if (cannotCreate && session !== undefined) return <NoAccess session={session} />;
  setIsFirstRun(true);
  return null;
}
