import { type InstanceFilterName, type InstancePage, type InstancePageQuery } from '@conclave/center-api';

export const pageSize = 50;
/** The center rejects a longer search. */
export const filterLengthMax = 1_000;

/** The filters for instances that need attention. */
export const shows = [
  'unhealthy',
  'refused',
  'missing',
  'unsupported',
  'cache',
  'behind',
  'restart',
  'overridden',
] as const;
export type Show = (typeof shows)[number];

/** The query parameters of the page. */
export interface InstancesSearch {
  readonly show?: Show;
  readonly filter?: string;
  /** From 1. Default: the page with the open instance, or the first. */
  readonly page?: number;
  /** The instance whose details are open, as `app/instance`. */
  readonly open?: string;
  /** The path to compare on all instances of the app. It is empty for a text document. */
  readonly key?: string;
}

export function instancesSearch({ show, filter, page, open, key }: Record<string, unknown>): InstancesSearch {
  const known = shows.find((each) => each === show);
  return {
    ...(known === undefined ? {} : { show: known }),
    ...(filter === undefined || filter === '' ? {} : { filter: String(filter as string) }),
    ...(Number.isSafeInteger(Number(page) * pageSize) &&
      Number(page) >= 1 && { page: Math.floor(Number(page)) }),
    ...(open === undefined ? {} : { open: String(open as string) }),
    ...(key === undefined ? {} : { key: String(key as string) }),
  };
}

export const filterNames: Readonly<Record<Show, InstanceFilterName>> = {
  missing: 'missing',
  unsupported: 'unsupported',
  behind: 'pending',
  restart: 'restart-needed',
  refused: 'rejected',
  unhealthy: 'unhealthy',
  cache: 'from-cache',
  overridden: 'overridden',
};

export function pageQueryOf({ show, filter, page, open }: InstancesSearch): Omit<InstancePageQuery, 'env'> {
  return {
    show: show && filterNames[show],
    search: filter,
    offset: page === undefined ? undefined : (page - 1) * pageSize,
    limit: pageSize,
    selected: open,
  };
}

export function pageNumberOf({ offset }: InstancePage): number {
  return Math.floor(offset / pageSize) + 1;
}
