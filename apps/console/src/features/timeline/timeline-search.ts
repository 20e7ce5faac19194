import { useNavigate, useSearch } from '@tanstack/react-router';

const fields = ['since', 'until', 'restore'] as const;

/** ISO times in UTC, so that a URL means the same in every time zone. `restore` opens the restore dialog. */
export type TimelineSearch = { readonly [Field in (typeof fields)[number]]?: string | undefined };

export function timelineSearch(given: Record<string, unknown>): TimelineSearch {
  return Object.fromEntries(
    fields.map((field) => {
      const text = given[field];
      const at = typeof text === 'string' ? Date.parse(text) : Number.NaN;
      return [field, Number.isNaN(at) ? undefined : new Date(at).toISOString()];
    }),
  );
}

export function useTimelineSearch(): {
  readonly search: TimelineSearch;
  readonly go: (change: TimelineSearch) => void;
} {
  const search = timelineSearch(useSearch({ strict: false }));
  const navigate = useNavigate();
  const go = (change: TimelineSearch): void =>
    void navigate({ to: '.', search: { ...search, ...change }, replace: true, resetScroll: false });
  return { search, go };
}
