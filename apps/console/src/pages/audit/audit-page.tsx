import '../../features/audit/audit.css';
import { type ActivityEntry } from '@conclave/center-api';
import { keepPreviousData, useInfiniteQuery } from '@tanstack/react-query';
import { useNavigate, useParams, useSearch } from '@tanstack/react-router';
import { ActivityLine } from '../../features/activity/activity-line.js';
import { read } from '../../data/center.js';
import { Failure, Skeleton } from '../../parts/failure.js';
import { useTexts } from '../../texts/texts.js';
import { exact } from '../../texts/time.js';
import { AuditFilters, type ChangeSearch } from './audit-filters.js';
import { auditQuery, auditSearch } from '../../features/audit/audit-search.js';

/** The entries of the audit, newest first. Each line links to the changed object. */
export function AuditPage() {
  const { say } = useTexts();
  const { env } = useParams({ strict: false });
  const search = auditSearch(useSearch({ strict: false }));
  const isFiltered = Object.keys(search).length > 0;
  const navigate = useNavigate();
  const audit = useInfiniteQuery({
    ...read.audit(auditQuery(env, search)),
    placeholderData: keepPreviousData,
  });
  const entries = audit.data?.pages.flatMap((page) => page.entries) ?? [];
  const go: ChangeSearch = (change) =>
    void navigate({ to: '.', search: auditSearch({ ...search, ...change }), replace: true });
  return (
    <>
      <div className="title">
        <div className="grow">
          <h1>{say('auditTitle')}</h1>
          <p>{env === undefined ? say('wholeStore') : say('allApps', { env })}</p>
        </div>
        {isFiltered && (
          <button
            type="button"
            className="button quiet"
            onClick={() => void navigate({ to: '.', search: {} })}
          >
            {say('auditClear')}
          </button>
        )}
      </div>
      <AuditFilters search={search} go={go} />
      <Failure error={audit.error} retry={() => void audit.refetch()} />
      {audit.data?.pages[0]?.isIndexing === true && (
        <p className="notice" role="status">
          {say('auditIndexing')}
        </p>
      )}
      {audit.isPending && <Skeleton />}
      {audit.isSuccess && entries.length === 0 && (
        <div className="sheet empty">
          {isFiltered || env === undefined ? say('auditNoMatch') : say('auditEmpty', { env })}
        </div>
      )}
      {entries.length > 0 && <Entries env={env} entries={entries} changed={search.changed} />}
      {audit.hasNextPage && (
        <button
          type="button"
          className="button more"
          disabled={audit.isFetchingNextPage}
          onClick={() => void audit.fetchNextPage()}
        >
          {say('showMore')}
        </button>
      )}
    </>
  );
}

function Entries({
  env,
  entries,
  changed,
}: {
  readonly env: string | undefined;
  readonly entries: readonly ActivityEntry[];
  readonly changed: string | undefined;
}) {
  const { language } = useTexts();
  return (
    <div className="panel list">
      {entries.map((entry) => (
        <ActivityLine
          key={entry.id}
          env={env ?? entry.env ?? ''}
          entry={entry}
          {...(changed === undefined ? {} : { changed })}
        >
          <time className="small dim num exact-time" dateTime={new Date(entry.at).toISOString()}>
            {exact(entry.at, language)}
          </time>
        </ActivityLine>
      ))}
    </div>
  );
}
