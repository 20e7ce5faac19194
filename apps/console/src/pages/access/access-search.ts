import { useNavigate, useSearch } from '@tanstack/react-router';

const fields = ['filter', 'open', 'token', 'user', 'remove'] as const;

/** The query parameters of the page. */
export interface AccessSearch {
  /** A part of the name, the program, the address or the user. */
  readonly filter?: string;
  /** The line whose details are open: the id of a group of programs, or the name of a token. */
  readonly open?: string;
  /** The app that gets a token, as `shop@prod`, or `new` to choose one. */
  readonly token?: string;
  /** The program for which a user is created, as `grpc-go/1.26.0`. */
  readonly user?: string;
  /** The token to take away. */
  readonly remove?: string;
}

export function accessSearch(given: Record<string, unknown>): AccessSearch {
  const found = fields.flatMap((field) => {
    const text = given[field];
    // The router parses `filter=5` as a number.
    return text === undefined || text === '' ? [] : [[field, String(text as string)]];
  });
  return Object.fromEntries(found) as AccessSearch;
}

export type ChangeAccessSearch = (change: {
  readonly [Field in keyof AccessSearch]: AccessSearch[Field] | undefined;
}) => void;

/** The search parameters of the page, and a function that changes them. */
export function useAccessSearch(): { readonly search: AccessSearch; readonly go: ChangeAccessSearch } {
  const search = accessSearch(useSearch({ strict: false }));
  const navigate = useNavigate();
  return {
    search,
    // Back leads through open dialogs and panels, but not through what was typed.
    go: (change) =>
      void navigate({
        to: '/-/access',
        search: accessSearch({ ...search, ...change }),
        replace: 'filter' in change || Object.values(change).every((value) => value === undefined),
      }),
  };
}
