import { type InstancePage } from '@conclave/center-api';
import { type ReactElement } from 'react';
import { useTexts } from '../../texts/texts.js';
import { pageNumberOf, pageSize } from './instances-search.js';

/** Appears only when the matches do not fit on one page. */
export function InstancePager({
  page,
  goTo,
}: {
  readonly page: InstancePage;
  readonly goTo: (pageNumber: number) => void;
}): ReactElement | null {
  const { say } = useTexts();
  const { offset, items, total } = page;
  if (total <= pageSize) return null;
  const [current, last] = [pageNumberOf(page), Math.ceil(total / pageSize)];
  const targets = [
    ['instancesFirstPage', 1],
    ['instancesPreviousPage', Math.max(current - 1, 1)],
    ['instancesNextPage', Math.min(current + 1, last)],
    ['instancesLastPage', last],
  ] as const;
  return (
    <nav className="row instance-pager" aria-label={say('instancesPages')}>
      {targets.map(([label, target]) => (
        <button
          key={label}
          type="button"
          className="button"
          // `disabled` would drop the keyboard focus on reaching the first or last page.
          aria-disabled={target === current}
          onClick={target === current ? undefined : () => goTo(target)}
        >
          {say(label)}
        </button>
      ))}
      <span className="dim">
        {say('instancesRange', { first: offset + 1, last: offset + items.length, total })}
      </span>
    </nav>
  );
}
