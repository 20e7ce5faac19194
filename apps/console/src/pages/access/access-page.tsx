import '../../features/access/access.css';
import { type Session } from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { useEffect } from 'react';
import { queries, read } from '../../data/center.js';
import { Failure, Skeleton } from '../../parts/failure.js';
import { useTexts } from '../../texts/texts.js';
import { OpenStore } from './open-store.js';
import { SecuredStore } from './secured-store.js';

/** The page on who may use the store. In an open store it leads to the first login. */
export function AccessPage() {
  const { data: session, error, refetch } = useQuery(read.session());
  if (session === undefined) {
    return error === null ? <Skeleton /> : <Failure error={error} retry={() => void refetch()} />;
  }
  return session.isAdministrator === true ? (
    <ForAdministrators needsLogin={session.needsLogin} />
  ) : (
    <ForOthers session={session} />
  );
}

function ForAdministrators({ needsLogin }: { readonly needsLogin: boolean }) {
  const securing = useQuery(read.securing());
  const { data, error } = securing;
  const isChanged = data !== undefined && data.isEnabled !== needsLogin;
  // Somebody has enabled or disabled authentication with etcdctl.
  useEffect(() => {
    if (isChanged) void queries.invalidateQueries({ queryKey: ['session'] });
  }, [isChanged]);
  if (data === undefined) {
    return error === null ? <Skeleton /> : <Failure error={error} retry={() => void securing.refetch()} />;
  }
  return data.isEnabled ? <SecuredStore securing={data} /> : <OpenStore securing={data} />;
}

function ForOthers({ session: { user = '' } }: { readonly session: Session }) {
  const { say } = useTexts();
  return (
    <>
      <div className="title">
        <h1>{say('accessTitle')}</h1>
      </div>
      <div className="sheet empty">{say('onlyAdministrators', { name: user })}</div>
    </>
  );
}
