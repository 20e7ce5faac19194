import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { useRouter } from '@tanstack/react-router';
import { read } from '../../data/center.js';
import { chineseError } from '../../texts/center-errors.js';
import { useTexts } from '../../texts/texts.js';
import { hitOf } from './found-hits.js';
import { type Group, groups, type Hit } from './hit.js';
import { isMatch, wordsOf } from '../../parts/matching.js';
import { moreHit, type ResultLimit } from './result-limits.js';
import { useActions } from './use-actions.js';
import { useWorkerHits } from './use-worker-hits.js';

export interface Hits {
  /** The results, ordered by group. */
  readonly hits: readonly Hit[];
  /** The reason why values and releases were not searched. Names are still found. */
  readonly missing: string | undefined;
  readonly isIndexing: boolean;
  /** True when locks, elections and jobs could not be searched. */
  readonly lacksWorkers: boolean;
  /** True when the center has answered the current input. */
  readonly isSettled: boolean;
  /** True when the first result, or the lack of one, belongs to the current input. */
  readonly isFirstKnown: boolean;
}

/**
 * Searches for the input. Names that the console knows appear at once, then the center's results. Previous results
 * stay until the next ones arrive, but only while they match.
 */
export function useHits(env: string, text: string, limiter: ResultLimit, showKeys: () => void): Hits {
  const { limit } = limiter;
  const words = wordsOf(text);
  const router = useRouter();
  const { say, language } = useTexts();
  const names = useNames(env, words);
  const known = [...names.hits, ...useActions(env, words, showKeys)];
  const { data, error, isPlaceholderData, isPending } = useQuery({
    ...read.search(env, words.join(' '), limit),
    enabled: words.length > 0,
    placeholderData: keepPreviousData,
  });
  const found = (words.length === 0 ? [] : (data?.found ?? []))
    .map((each) => hitOf(each, env, router, say))
    .filter((hit) => !isPlaceholderData || isMatch([hit.title, hit.text, hit.place].join(' '), words));
  const workers = useWorkerHits(env, words, limiter);
  const hits = new Map<string, Hit>();
  // If the center found the same app by its description, its result adds that text.
  for (const hit of [...known, ...found, ...workers.hits]) hits.set(hit.id, { ...hits.get(hit.id), ...hit });
  const all = [...hits.values()];
  const cutGroups: readonly Group[] = (words.length > 0 && !isPlaceholderData && data?.more) || [];
  const ordered = groups.flatMap((group) => {
    const own = all.filter((hit) => hit.group === group);
    // The console has a fixed number of pages, and the workers bring their own last line.
    const isLimited = group !== 'page' && !own.some(({ isMore }) => isMore);
    const isCut = isLimited && (own.length > limit || cutGroups.includes(group));
    return isCut ? [...own.slice(0, limit), moreHit(group, limiter, say)] : own;
  });
  // Workers come last, so the other results need not wait for them.
  const isSettled =
    (words.length === 0 || !(isPlaceholderData || isPending)) &&
    (workers.isSettled || ordered.length > workers.hits.length);
  const failure = error !== null && language === 'zh' ? chineseError(error) : error?.message;
  return {
    hits: ordered,
    missing: words.length === 0 ? undefined : (data?.missing ?? failure),
    isIndexing: data?.isIndexing ?? false,
    lacksWorkers: workers.hasFailed,
    isSettled,
    isFirstKnown: !names.isLoading && (isSettled || known.some(({ id }) => id === ordered[0]?.id)),
  };
}

/** Searches the names of apps and namespaces. Those that begin with the input come first. */
function useNames(
  env: string,
  words: readonly string[],
): { readonly hits: readonly Hit[]; readonly isLoading: boolean } {
  const router = useRouter();
  const { say } = useTexts();
  const apps = useQuery(read.apps());
  const namespaces = useQuery(read.namespaces(env));
  const [first] = words;
  if (first === undefined) return { hits: [], isLoading: false };
  const best = <Named>(all: readonly Named[], nameOf: (each: Named) => string): readonly Named[] => {
    const fitting = all.filter((each) => isMatch(nameOf(each), words));
    const isBest = (each: Named): boolean => nameOf(each).toLowerCase().startsWith(first);
    return [...fitting.filter(isBest), ...fitting.filter((each) => !isBest(each))];
  };
  const hits = [
    ...best(apps.data ?? [], ({ name }) => name).map(({ name, description: text = '' }) =>
      hitOf({ kind: 'app', app: name, text }, env, router, say),
    ),
    ...best(namespaces.data ?? [], ({ app, namespace }) => `${app} / ${namespace}`).map(
      ({ app, namespace, description: text = '' }) =>
        hitOf({ kind: 'namespace', app, namespace, text }, env, router, say),
    ),
  ];
  return { hits, isLoading: [apps, namespaces].some((query) => query.isLoading && query.failureCount === 0) };
}
