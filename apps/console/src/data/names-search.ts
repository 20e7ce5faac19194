import { useNavigate, useSearch } from '@tanstack/react-router';

/** The query parameters of the Locks, Elections, Jobs and Services pages. */
export interface NamesSearch {
  readonly filter?: string;
  readonly contended?: true;
  readonly problems?: true;
  /** The cursor of the page. */
  readonly after?: string;
  /** The ID of the lock, election or job whose details are open. */
  readonly open?: string;
  /** Makes the Locks page open the first tab that has entries. */
  readonly first?: true;
}

export function namesSearch({
  filter,
  contended,
  problems,
  after,
  open,
  first,
}: Record<string, unknown>): NamesSearch {
  return {
    ...(filter === undefined || filter === '' ? {} : { filter: String(filter as string) }),
    ...(contended === true ? { contended } : {}),
    ...(problems === true ? { problems } : {}),
    ...(typeof after === 'string' ? { after } : {}),
    ...(typeof open === 'string' ? { open } : {}),
    ...(first === true ? { first } : {}),
  };
}

export type ChangeSearch = (change: {
  readonly [Field in keyof NamesSearch]: NamesSearch[Field] | undefined;
}) => void;

/** Typing and selecting replace the history entry, and a new page or chip adds one. */
export function useNamesSearch(): { readonly search: NamesSearch; readonly go: ChangeSearch } {
  const search = namesSearch(useSearch({ strict: false }));
  const navigate = useNavigate();
  const go: ChangeSearch = (change) =>
    void navigate({
      to: '.',
      search: namesSearch({ ...search, ...change }),
      replace: 'filter' in change || 'open' in change,
    });
  return { search, go };
}
