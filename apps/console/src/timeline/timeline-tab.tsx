import { CenterError, type Timeline, type TimelineRow } from '@conclave/center-api';
import { type InfiniteData, useInfiniteQuery, type UseInfiniteQueryResult } from '@tanstack/react-query';
import { Link, useNavigate, useSearch } from '@tanstack/react-router';
import { Fragment, type ReactElement } from 'react';
import { TimeRange } from '../audit/time-range.js';
import { center } from '../center.js';
import { AppSummary } from '../home/app-summary.js';
import { type AppName, useAppName } from '../home/home-queries.js';
import { Failure, Skeleton } from '../parts/failure.js';
import { Overrides } from '../restore/overrides.js';
import { RestoreDialog } from '../restore/restore-dialog.js';
import { useTexts } from '../texts/texts.js';
import { exact } from '../texts/time.js';
import { TimelineLine } from './timeline-line.js';
import { type TimelineSearch, timelineSearch } from './timeline-search.js';

/** Releases cause a live event. Requests, builds and changes of health do not. */
const pollMs = 5_000;

export function TimelineTab(): ReactElement {
  const { say } = useTexts();
  const name = useAppName();
  const search = timelineSearch(useSearch({ strict: false }));
  const navigate = useNavigate();
  const go = (change: TimelineSearch): void =>
    void navigate({
      to: '/$env/$app',
      params: name,
      search: { ...search, ...change },
      replace: true,
      resetScroll: false,
    });
  const anyTime = { since: undefined, until: undefined };
  return (
    <>
      <Overrides {...name} />
      <div className="filters">
        <TimeRange search={search} go={go} />
        {(search.since ?? search.until) !== undefined && (
          <button type="button" className="button quiet" onClick={() => go(anyTime)}>
            {say('auditClear')}
          </button>
        )}
      </div>
      <div className="columns">
        <Pages name={name} search={search} />
        <AppSummary {...name} />
      </div>
      {search.restore !== undefined && (
        <RestoreDialog
          {...name}
          at={Date.parse(search.restore)}
          onTime={(at) => go({ restore: new Date(at).toISOString() })}
          onRestored={() => void navigate({ to: '/$env/$app', params: name, replace: true })}
          onClose={() => go({ restore: undefined })}
        />
      )}
    </>
  );
}

function useTimeline(
  name: AppName,
  { since, until }: TimelineSearch,
): UseInfiniteQueryResult<InfiniteData<Timeline>> {
  // A year that is still being typed is before the epoch.
  const msOf = (time: string): number => Math.max(0, Date.parse(time));
  const range = { ...(since && { since: msOf(since) }), ...(until && { until: msOf(until) }) };
  return useInfiniteQuery({
    queryKey: ['config', name.env, '/timeline', name.app, range],
    queryFn: ({ pageParam: before }) =>
      center().incidents.timeline(name, { ...range, ...(before && { before }) }),
    initialPageParam: '',
    getNextPageParam: ({ rows, hasMore }) => (hasMore ? rows.at(-1)?.id : undefined),
    // Each poll reads all loaded pages.
    refetchInterval: ({ state }) => pollMs * (state.data?.pages.length ?? 1),
    staleTime: 0,
  });
}

function Pages({ name, search }: { readonly name: AppName; readonly search: TimelineSearch }): ReactElement {
  const { say, language } = useTexts();
  const timeline = useTimeline(name, search);
  const { data, error, hasNextPage } = timeline;
  const rows = data?.pages.flatMap((page) => page.rows);
  const retainedSince = data?.pages.at(-1)?.retainedSince;
  return (
    <section aria-label={say('timeline')}>
      <Failure error={error} retry={() => void timeline.refetch()} />
      {error instanceof CenterError && error.code === 'not-found' && (
        <Link to="/-/deleted" className="link">
          {say('showDeleted')}
        </Link>
      )}
      {timeline.isPending && <Skeleton />}
      {rows?.length === 0 && (
        <div className="sheet empty">
          {say((search.since ?? search.until) ? 'timelineNoMatch' : 'timelineEmpty')}
        </div>
      )}
      {rows !== undefined && rows.length > 0 && <Days name={name} rows={rows} />}
      {hasNextPage && (
        <button
          type="button"
          className="button more"
          disabled={timeline.isFetchingNextPage}
          onClick={() => void timeline.fetchNextPage()}
        >
          {say('showMore')}
        </button>
      )}
      {retainedSince !== undefined && (
        <p className="small dim more">{say('timelineRetained', { time: exact(retainedSince, language) })}</p>
      )}
    </section>
  );
}

function Days({
  name,
  rows,
}: {
  readonly name: AppName;
  readonly rows: readonly TimelineRow[];
}): ReactElement {
  const { language } = useTexts();
  const { format } = new Intl.DateTimeFormat(language, { dateStyle: 'full' });
  const days = rows.map(({ at }) => format(at));
  return (
    <div className="panel list timeline">
      {rows.map((row, at) => (
        <Fragment key={row.id}>
          {days[at] !== days[at - 1] && <h2 className="small dim">{days[at]}</h2>}
          <TimelineLine name={name} row={row} />
        </Fragment>
      ))}
    </div>
  );
}
