import { type Queue, type ScheduledJob } from '@conclave/center-api';
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { useRouter } from '@tanstack/react-router';
import { center } from '../../data/center.js';
import { refreshed } from '../../data/freshness.js';
import { claimantText, scopeText } from '../coordination/claim-parts.js';
import { stateText } from '../scheduled-jobs/job-parts.js';
import { useTexts } from '../../texts/texts.js';
import { clock } from '../../texts/time.js';
import { type Hit } from './hit.js';
import { moreHit, type ResultLimit } from './result-limits.js';
import { isMatch } from '../../parts/matching.js';

/** The largest page of these lists. */
const limitMax = 100;
/** The center scans the keys for each search, and a single letter matches nearly all of them. */
const lengthMin = 2;

/** Locks and elections with their holders, and jobs with their last runs. They are not in the search index. */
export function useWorkerHits(
  env: string,
  words: readonly string[],
  limiter: ResultLimit,
): { readonly hits: readonly Hit[]; readonly isSettled: boolean; readonly hasFailed: boolean } {
  const { say, language } = useTexts();
  const router = useRouter();
  const query = { env, text: words.join(' '), limit: Math.min(limiter.limit, limitMax) };
  const enabled = query.text.length >= lengthMin;
  const { data, isError, isPending, isPlaceholderData } = useQuery({
    queryKey: ['coordination', 'search', query],
    queryFn: () => {
      const { coordination, scheduledJobs } = center();
      return Promise.all([
        coordination.locks(query),
        coordination.elections(query),
        scheduledJobs.list(query),
      ]);
    },
    ...refreshed({ intervalMs: 5_000 }),
    enabled,
    placeholderData: keepPreviousData,
    retry: false,
    gcTime: 0,
  });
  const hitOf = (
    group: 'locks' | 'elections' | 'jobs',
    { id, name, scope }: Queue | ScheduledJob,
    text = '',
  ): Hit => {
    const { publicHref: go } = router.buildLocation({
      to: `/$env/-/${group}`,
      params: { env },
      search: { open: id },
    });
    return { id, group, title: name, place: scopeText(scope, say), text, go };
  };
  const holderOf = ({ claims: [first] }: Queue): string =>
    first?.isHolder === true ? claimantText(first, say) : '';
  const [locks, elections, jobs] = enabled ? (data ?? []) : [];
  const hits = [
    ...(locks?.items ?? []).map((lock) => hitOf('locks', lock, holderOf(lock))),
    ...(elections?.items ?? []).map((election) => hitOf('elections', election, holderOf(election))),
    ...(jobs?.items ?? []).map(({ lastRun: run, ...job }) =>
      hitOf('jobs', job, run && `${stateText(run.state, say)} · ${clock(run.until ?? run.at, language)}`),
    ),
  ];
  const more = (['locks', 'elections', 'jobs'] as const).flatMap((group, at) => {
    const page = enabled && !isPlaceholderData ? data?.[at] : undefined;
    if (page === undefined || page.total <= page.items.length) return [];
    const hit = moreHit(group, limiter, say);
    if (query.limit < limitMax) return hit;
    const list = router.buildLocation({
      to: `/$env/-/${group}`,
      params: { env },
      search: { filter: query.text },
    });
    return { ...hit, go: list.publicHref, denial: undefined };
  });
  return {
    hits: [...hits.filter(({ title, place }) => isMatch(`${title} ${place}`, words)), ...more],
    isSettled: !enabled || !(isPending || isPlaceholderData),
    hasFailed: enabled && isError,
  };
}
