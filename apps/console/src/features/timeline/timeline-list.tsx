import { CenterError, type Timeline, type TimelineQuery, type TimelineRow } from '@conclave/center-api';
import { type InfiniteData, useInfiniteQuery, type UseInfiniteQueryResult } from '@tanstack/react-query';
import { Link } from '@tanstack/react-router';
import { Fragment, type ReactElement, type ReactNode } from 'react';
import { draftEvents, refreshed } from '../../data/freshness.js';
import { TimeRange } from '../audit/time-range.js';
import { center } from '../../data/center.js';
import { Failure, Skeleton } from '../../parts/failure.js';
import { useTexts } from '../../texts/texts.js';
import { exact } from '../../texts/time.js';
import { TimelineLine, type TimelineScope } from './timeline-line.js';
import { useTimelineSearch } from './timeline-search.js';

/** Releases cause a live event. Requests, builds and changes of health do not. */
const pollMs = 5_000;

/** Sets the time range in the URL, which {@link TimelineList} follows. */
export function TimeFilter(): ReactElement {
  const { say } = useTexts();
  const { search, go } = useTimelineSearch();
  return (
    <div className="filters">
      <TimeRange search={search} go={go} />
      {(search.since ?? search.until) !== undefined && (
        <button
          type="button"
          className="button quiet"
          onClick={() => go({ since: undefined, until: undefined })}
        >
          {say('auditClear')}
        </button>
      )}
    </div>
  );
}

interface Props {
  readonly scope: TimelineScope;
  readonly only?: TimelineQuery['only'];
  /** The row for a timeline that has none, at any time. */
  readonly empty: ReactNode;
  /** Rows that stay at the top, and the timeline's rows that they replace. */
  readonly children?: ReactNode;
  readonly isPinned?: (row: TimelineRow) => boolean;
}

export function TimelineList({ scope, only, empty, children, isPinned }: Props): ReactElement {
  const { say, language } = useTexts();
  const { since, until } = useTimelineSearch().search;
  // A year that is still being typed is before the epoch.
  const msOf = (time: string): number => Math.max(0, Date.parse(time));
  const timeline = useTimeline(scope, {
    ...(since && { since: msOf(since) }),
    ...(until && { until: msOf(until) }),
    ...(only && { only }),
  });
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
      {rows !== undefined && (
        <div className="panel list timeline">
          {children}
          {rows.length === 0 &&
            ((since ?? until) ? <div className="dim">{say('timelineNoMatch')}</div> : empty)}
          <Days scope={scope} rows={rows.filter((row) => isPinned?.(row) !== true)} />
        </div>
      )}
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

function useTimeline(
  { env, app }: TimelineScope,
  query: TimelineQuery,
): UseInfiniteQueryResult<InfiniteData<Timeline>> {
  return useInfiniteQuery({
    queryKey: ['config', env, '/timeline', app, query],
    queryFn: ({ pageParam: before }) => {
      const { incidents } = center();
      const page = { ...query, ...(before && { before }) };
      return app === undefined ? incidents.envTimeline(env, page) : incidents.timeline({ env, app }, page);
    },
    initialPageParam: '',
    getNextPageParam: ({ rows, hasMore }) => (hasMore ? rows.at(-1)?.id : undefined),
    ...refreshed<InfiniteData<Timeline>>({
      events: draftEvents,
      // Each poll reads all loaded pages.
      intervalMs: ({ data }) => pollMs * (data?.pages.length ?? 1),
    }),
  });
}

function Days({
  scope,
  rows,
}: Pick<Props, 'scope'> & { readonly rows: readonly TimelineRow[] }): ReactElement[] {
  const { language } = useTexts();
  const { format } = new Intl.DateTimeFormat(language, { dateStyle: 'full' });
  const days = rows.map(({ at }) => format(at));
  const releases = rows.filter((row) => row.kind === 'release');
  return rows.map((row, at) => (
    <Fragment key={row.id}>
      {days[at] !== days[at - 1] && <h2 className="small dim">{days[at]}</h2>}
      <TimelineLine scope={scope} row={row} releases={releases} />
    </Fragment>
  ));
}
