import { type Queue } from '@conclave/center-api';
import { Link, Navigate } from '@tanstack/react-router';
import { type ReactElement } from 'react';
import { useStepKeys } from '../../parts/use-step-keys.js';
import { Skeleton } from '../../parts/failure.js';
import { LongTable } from '../../parts/long-table.js';
import { type Step } from '../../parts/side-panel.js';
import { useTexts } from '../../texts/texts.js';
import {
  blockedText,
  Claimant,
  LeaseCountdown,
  scopeText,
  SinceTime,
} from '../../features/coordination/claim-parts.js';
import {
  namePages,
  type QueuePage,
  useNameCounts,
  usePageScope,
  useQueues,
} from '../../data/coordination-queries.js';
import { NamesFrame } from '../../features/coordination/names-frame.js';
import { useNamesSearch } from '../../data/names-search.js';
import { QueuePanel } from './queue-panel.js';

export function LocksPage(): ReactElement {
  return useNamesSearch().search.first === true ? <FirstTab /> : <QueuesPage page="locks" />;
}

/** Many apps have only jobs or elections, and an empty list of locks would suggest that they have nothing. */
function FirstTab(): ReactElement {
  const scope = usePageScope();
  const { env, app } = scope;
  const { data: counts } = useNameCounts(scope);
  if (counts === undefined) return <Skeleton />;
  const page = namePages.find((each) => (counts.get(each) ?? 0) > 0) ?? 'locks';
  return app === undefined ? (
    <Navigate to={`/$env/-/${page}`} params={{ env }} replace />
  ) : (
    <Navigate to={`/$env/$app/-/${page}`} params={{ env, app }} replace />
  );
}

export function ElectionsPage(): ReactElement {
  return <QueuesPage page="elections" />;
}

function QueuesPage({ page }: { readonly page: QueuePage }): ReactElement {
  const { search, go } = useNamesSearch();
  const { open } = search;
  const result = useQueues(page, usePageScope(), search);
  const queues = result.data?.items ?? [];
  const step: Step = (by) => {
    const next = queues[queues.findIndex(({ id }) => id === open) + by];
    return next === undefined ? undefined : () => go({ open: next.id });
  };
  const close = (): void => go({ open: undefined });
  useStepKeys(open === undefined ? undefined : step, close);
  const panel = open !== undefined && <QueuePanel page={page} id={open} step={step} close={close} />;
  return (
    <NamesFrame page={page} result={result} panel={panel}>
      <LongTable
        rows={queues}
        keyOf={({ id }) => id}
        chosen={open}
        open={({ id }) => go({ open: id })}
        head={<Head page={page} isNarrow={open !== undefined} queues={queues} />}
      >
        {(queue) => <Cells queue={queue} readAt={result.dataUpdatedAt} />}
      </LongTable>
    </NamesFrame>
  );
}

function Head({
  page,
  isNarrow,
  queues,
}: {
  readonly page: QueuePage;
  readonly isNarrow: boolean;
  readonly queues: readonly Queue[];
}): ReactElement {
  const { say } = useTexts();
  // Tokens have 16 digits after a restore. Until then, the holder needs the space.
  const hasLongToken = queues.some(({ claims }) => claims.some(({ token }) => token.length > 7));
  return (
    <>
      <th>{say('nameColumn')}</th>
      <th className="wide" style={{ width: 120 }}>
        {say('nameScope')}
      </th>
      <th style={{ width: isNarrow || hasLongToken ? undefined : '24%' }}>{say(`${page}Holder`)}</th>
      {!isNarrow && (
        <>
          <th className="claim-detail num" style={{ width: hasLongToken ? 168 : 88 }}>
            {say(`${page}Token`)}
          </th>
          <th className="wide" style={{ width: 208 }}>
            {say(`${page}Since`)}
          </th>
          <th className="claim-detail num" style={{ width: 104 }}>
            {say('claimLease')}
          </th>
        </>
      )}
      <th className="num" style={{ width: 96 }}>
        {say(`${page}Waiters`)}
      </th>
    </>
  );
}

function Cells({ queue, readAt }: { readonly queue: Queue; readonly readAt: number }): ReactElement {
  const { say, language } = useTexts();
  const { search } = useNamesSearch();
  const { id, name, scope, holderCount, waiterCount } = queue;
  const holder = queue.claims.find(({ isHolder }) => isHolder);
  return (
    <>
      <td title={name}>
        <Link className="mono" to="." search={{ ...search, open: id }} replace data-line>
          {name}
        </Link>
      </td>
      <td className="wide dim" title={scopeText(scope, say)}>
        {scopeText(scope, say)}
      </td>
      <td title={holder === undefined ? blockedText(queue, say) : undefined}>
        {/* First, because a narrow column cuts off the end. */}
        {holderCount > 1 && (
          <span className="chip">{say('claimHolders', { holders: holderCount })}</span>
        )}{' '}
        {holder === undefined ? (
          <span className="dim">{blockedText(queue, say)}</span>
        ) : (
          <Claimant claim={holder} />
        )}
      </td>
      {search.open === undefined && (
        <>
          <td className="claim-detail num" title={holder?.token}>
            {holder?.token}
          </td>
          <td className="wide dim">{holder && <SinceTime since={holder.since} />}</td>
          <td className="claim-detail num dim">
            {holder && <LeaseCountdown claim={holder} readAt={readAt} />}
          </td>
        </>
      )}
      <td className={waiterCount === 0 ? 'num dim' : 'num'}>{waiterCount.toLocaleString(language)}</td>
    </>
  );
}
