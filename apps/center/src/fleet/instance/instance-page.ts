import {
  hasOverrides,
  type Instance,
  instanceFilters,
  instanceName,
  type InstancePage,
  type InstancePageQuery,
  instanceProblems,
  type InstanceState,
  type InstanceStateGroup,
  labelsOf,
} from '@conclave/center-api';
import { append } from '../../platform/namespace/link-graph.js';

const defaultLimit = 50;
const namedMax = 5;
const mostUrgentFirst: readonly InstanceState[] = [
  'unhealthy',
  'rejected',
  'missing',
  'unsupported',
  'from-cache',
  'pending',
  'restart-needed',
  'up-to-date',
];
/** Sorts numbers in names by value: `pod-2` comes before `pod-10`. */
const collator = new Intl.Collator('en', { numeric: true });

/** An instance with what sorting and counting need. */
interface Row {
  readonly instance: Instance;
  readonly name: string;
  readonly state: InstanceState;
  /** The filters that select it. */
  readonly filters: readonly string[];
  readonly rank: number;
}

/** The order is total, so that no instance is on two pages: the collator finds `pod-01` and `pod-1` equal. */
export function compareNames(a: string, b: string): number {
  return collator.compare(a, b) || (a < b ? -1 : Number(a > b));
}

/** @param all every instance that the caller can view, so that the order and the numbers cover all pages. */
export function pageOf(all: readonly Instance[], query: Omit<InstancePageQuery, 'env'>): InstancePage {
  const { show, search = '', sort, limit = defaultLimit, selected } = query;
  const rows = all.map(rowOf).sort((a, b) => compareNames(a.name, b.name));
  const words = search.toLowerCase().split(/\s+/).filter(Boolean);
  const matches = rows
    .filter((row) => (show === undefined || row.filters.includes(show)) && hasWords(row, words))
    .sort(sort === 'started' ? newestFirst : (a, b) => a.rank - b.rank);
  const at = matches.findIndex(({ name }) => name === selected);
  const startOfPage = (index: number): number => (index < 0 || limit === 0 ? 0 : index - (index % limit));
  const wanted = query.offset ?? startOfPage(at);
  const offset = wanted < matches.length ? wanted : startOfPage(matches.length - 1);
  const instance = rows.find(({ name }) => name === selected)?.instance;
  const [previous, next] = [matches[at - 1]?.name, matches[at + 1]?.name];
  return {
    items: matches.slice(offset, offset + limit).map((row) => row.instance),
    offset,
    total: matches.length,
    counts: countsOf(rows),
    states: stateGroups(rows),
    ...(instance && { selected: { instance, ...(previous && { previous }), ...(next && { next }) } }),
  };
}

function rowOf(instance: Instance): Row {
  const problems = instanceProblems(instance);
  const state = problems[0] ?? 'up-to-date';
  const isOverridden = hasOverrides(instance);
  return {
    instance,
    name: instanceName(instance),
    state,
    filters: isOverridden ? [...problems, 'overridden'] : problems,
    rank: 2 * mostUrgentFirst.indexOf(state) + Number(!isOverridden),
  };
}

function newestFirst(a: Row, b: Row): number {
  return (b.instance.startedAt ?? 0) - (a.instance.startedAt ?? 0);
}

function hasWords({ name, instance }: Row, words: readonly string[]): boolean {
  if (words.length === 0) return true;
  const text = [name, instance.address, labelsOf(instance)].join(' ').toLowerCase();
  return words.every((word) => text.includes(word));
}

function countsOf(rows: readonly Row[]): InstancePage['counts'] {
  const counts = new Map<string, number>(instanceFilters.map((filter) => [filter, 0]));
  for (const { filters } of rows) for (const filter of filters) counts.set(filter, counts.get(filter)! + 1);
  return { all: rows.length, ...Object.fromEntries(counts) } as InstancePage['counts'];
}

function stateGroups(rows: readonly Row[]): readonly InstanceStateGroup[] {
  const byState = new Map<string, Instance[]>();
  for (const { instance, state, filters } of rows) {
    append(byState, state, instance);
    if (state !== 'unhealthy' && filters.includes('unhealthy')) append(byState, 'unhealthy', instance);
  }
  return mostUrgentFirst
    .filter((state) => byState.has(state))
    .map((state) => stateGroup(state, byState.get(state)!));
}

function stateGroup(state: InstanceState, all: readonly Instance[]): InstanceStateGroup {
  const reasons =
    state === 'unhealthy' ? [...new Set(all.flatMap(({ health }) => health?.reason ?? []))] : [];
  return {
    state,
    count: all.length,
    instances: all.slice(0, namedMax).map(({ instance }) => instance),
    reasons: reasons.slice(0, namedMax),
    reasonCount: reasons.length,
    ...(state === 'missing' && {
      missingSince: all.reduce((latest, { missingSince = 0 }) => Math.max(latest, missingSince), 0),
    }),
  };
}
