import { type ListedSession } from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { type ReactElement, useState } from 'react';
import { center } from '../../data/center.js';
import { refreshed, settingsIntervalMs } from '../../data/freshness.js';
import { Failure, Skeleton } from '../../parts/failure.js';
import { When } from '../../parts/when.js';
import { useTexts } from '../../texts/texts.js';
import { clock } from '../../texts/time.js';
import { FormDialog } from '../../parts/form-dialog.js';

/** The user's sessions, or those of all users for root. */
export function SessionList({ isRoot }: { readonly isRoot: boolean }): ReactElement {
  const { say } = useTexts();
  const [revoked, setRevoked] = useState<ListedSession>();
  const { data, error, isPending, refetch } = useQuery({
    queryKey: ['sessions'],
    queryFn: () => center().sessions.list(),
    ...refreshed({ intervalMs: settingsIntervalMs }),
  });
  return (
    <section className="panel">
      <h2>{say(isRoot ? 'sessionsAll' : 'sessionsOwn')}</h2>
      <Failure error={error} retry={() => void refetch()} />
      {isPending && <Skeleton rows={1} />}
      <ul className="list">
        {data?.length === 0 && <li className="dim">{say('sessionsEmpty')}</li>}
        {data?.map((session) => (
          <li key={session.id}>
            <SessionFacts session={session} />
            <button type="button" className="button" onClick={() => setRevoked(session)}>
              {say('usersRevoke')}
            </button>
          </li>
        ))}
        <li className="small dim">{say('sessionsHint')}</li>
      </ul>
      {revoked !== undefined && (
        <FormDialog
          title={say('sessionRevokeTitle')}
          text={say(revoked.isCurrent ? 'sessionRevokeCurrent' : 'sessionRevokeText')}
          action={say('usersRevoke')}
          queryKey="sessions"
          run={() => center().sessions.revoke(revoked.id)}
          onClose={() => setRevoked(undefined)}
        >
          <SessionFacts session={revoked} />
        </FormDialog>
      )}
    </section>
  );
}

function SessionFacts({ session }: { readonly session: ListedSession }): ReactElement {
  const { say, language } = useTexts();
  const { user, kind, address, createdAt, expiresAt, isCurrent } = session;
  return (
    <div className="grow">
      <strong>{say(`sessionKind_${kind}`)}</strong> · {user}{' '}
      {isCurrent && <span className="chip good">{say('sessionCurrent')}</span>}
      <div className="small dim">
        {address} · <When at={createdAt} /> · {say('sessionExpires', { time: clock(expiresAt, language) })}
      </div>
    </div>
  );
}
