import { type Claim, type Queue } from '@conclave/center-api';
import { escapeScopedName } from '@conclave/config-model';
import { useQuery } from '@tanstack/react-query';
import { Link } from '@tanstack/react-router';
import { Fragment, type ReactElement, useState } from 'react';
import { Failure, Skeleton } from '../../parts/failure.js';
import { SidePanel, type Step } from '../../parts/side-panel.js';
import { WriteButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import {
  blockedText,
  Claimant,
  LeaseCountdown,
  needsOf,
  scopeText,
  SinceTime,
} from '../../features/coordination/claim-parts.js';
import { type QueuePage, queueQuery } from '../../data/coordination-queries.js';
import { ForceReleaseDialog, type Removal } from './force-release-dialog.js';
import { FormerLeaders } from './former-leaders.js';
import { useNamesSearch } from '../../data/names-search.js';

interface Props {
  readonly page: QueuePage;
  readonly id: string;
  readonly step: Step;
  readonly close: () => void;
}

/** Shows the holders and the queue of one lock or election. */
export function QueuePanel({ page, id, step, close }: Props): ReactElement {
  const { say } = useTexts();
  const { data: queue, error, isPending, dataUpdatedAt: readAt } = useQuery(queueQuery(page, id));
  // The dialog keeps the holder that the user chose, even if another client takes over while it is open.
  const [removal, setRemoval] = useState<Removal>();
  const labels = { previous: say('namesPrevious'), next: say('namesNext') };
  const holders = queue?.claims.filter(({ isHolder }) => isHolder) ?? [];
  return (
    <SidePanel title={queue?.name ?? id} labels={labels} step={step} close={close}>
      <Failure error={error} />
      {isPending && <Skeleton rows={3} />}
      {queue !== undefined && (
        <>
          <Name queue={queue} />
          {queue.claims.length === 0 && <div className="empty queue-part">{say(`${page}Vacant`)}</div>}
          {holders.map((claim) => (
            <div key={claim.key} className="body queue-part">
              <Holder page={page} queue={queue} claim={claim} readAt={readAt} />
              <WriteButton
                className="button"
                needs={needsOf(queue.scope)}
                onClick={() => setRemoval({ queue, claim })}
              >
                {say(`${page}Force`)}
              </WriteButton>
            </div>
          ))}
          {queue.waiterCount > 0 && <Waiters page={page} queue={queue} readAt={readAt} />}
          {'formerLeaders' in queue && <FormerLeaders election={queue} now={readAt} />}
        </>
      )}
      {removal !== undefined && (
        <ForceReleaseDialog page={page} removal={removal} onClose={() => setRemoval(undefined)} />
      )}
    </SidePanel>
  );
}

function Name({ queue: { scope, kind, id, limits, holderCount } }: { readonly queue: Queue }): ReactElement {
  const { say } = useTexts();
  return (
    <div className="body">
      <dl className="facts">
        <dt>{say('nameScope')}</dt>
        <dd>{scopeText(scope, say)}</dd>
        {limits !== undefined && (
          <>
            <dt>{say('semaphore')}</dt>
            <dd>
              {say('semaphoreUse', { holders: holderCount, limit: Math.max(...limits) })}
              {limits.length > 1 && (
                <p className="notice">{say('semaphoreLimitsDiffer', { limits: limits.join(', ') })}</p>
              )}
            </dd>
          </>
        )}
        {kind !== 'rwlock' && (
          <>
            <dt>{say('etcdName')}</dt>
            <dd>
              <div className="mono queue-name">{id}</div>
              <div className="small dim">
                {say(kind === 'semaphore' ? 'semaphoreEtcdNameHint' : 'etcdNameHint')}
              </div>
            </dd>
          </>
        )}
      </dl>
    </div>
  );
}

/** Links to the queues of a claim's other names, which are in the same folder. */
function OtherNames({
  queue: { id },
  names,
}: {
  readonly queue: Queue;
  readonly names: readonly string[];
}): ReactElement {
  const { search } = useNamesSearch();
  const folder = id.slice(0, id.lastIndexOf('/') + 1);
  return (
    <span className="other-names">
      {names.map((name, at) => (
        <Fragment key={name}>
          {at > 0 && ', '}
          <Link className="link mono" to="." search={{ ...search, open: folder + escapeScopedName(name) }}>
            {name}
          </Link>
        </Fragment>
      ))}
    </span>
  );
}

interface Reading {
  readonly queue: Queue;
  readonly page: QueuePage;
  readonly readAt: number;
}

function Holder({ page, queue, claim, readAt }: Reading & { readonly claim: Claim }): ReactElement {
  const { say } = useTexts();
  return (
    <dl className="facts">
      <dt>{say(`${page}Holder`)}</dt>
      <dd>
        <Claimant claim={claim} />
      </dd>
      {claim.instance !== undefined && claim.value !== '' && (
        <>
          <dt>{say('claimValue')}</dt>
          <dd className="mono">{claim.value}</dd>
        </>
      )}
      {claim.otherNames !== undefined && (
        <>
          <dt>{say('claimOtherNames')}</dt>
          <dd>
            <OtherNames queue={queue} names={claim.otherNames} />
          </dd>
        </>
      )}
      <dt>{say(`${page}Token`)}</dt>
      <dd>{claim.token}</dd>
      <dt>{say(`${page}Since`)}</dt>
      <dd>
        <SinceTime since={claim.since} />
      </dd>
      <dt>{say('claimLease')}</dt>
      <dd>
        <LeaseCountdown claim={claim} readAt={readAt} /> <span className="mono dim">{claim.lease?.id}</span>
      </dd>
      {claim.migrationKey !== undefined && (
        <>
          <dt>{say('claimSecondKey')}</dt>
          <dd className="mono">{claim.migrationKey}</dd>
        </>
      )}
    </dl>
  );
}

function Waiters({ page, queue, readAt }: Reading): ReactElement {
  const { say } = useTexts();
  const waiters = queue.claims.filter(({ isHolder }) => !isHolder);
  const more = queue.waiterCount - waiters.length;
  return (
    <div className="body queue-part">
      <h2>{say(`${page}Waiters`)}</h2>
      {queue.holderCount === 0 && <p className="dim">{blockedText(queue, say)}</p>}
      <ol>
        {waiters.map((claim) => (
          <li key={claim.key}>
            <div className="cut">
              <Claimant claim={claim} />
            </div>
            <div className="small dim">
              {say(`${page}Token`)} {claim.token} · <SinceTime since={claim.since} /> ·{' '}
              <LeaseCountdown claim={claim} readAt={readAt} />
            </div>
            {claim.otherNames !== undefined && (
              <div className="small dim">
                {say('claimOtherNames')} <OtherNames queue={queue} names={claim.otherNames} />
              </div>
            )}
          </li>
        ))}
      </ol>
      {more > 0 && <p className="dim">{say('claimsMore', { more })}</p>}
    </div>
  );
}
