import { type ReactElement } from 'react';
import { useTexts } from '../../texts/texts.js';
import { useNameCounts, usePageScope } from '../../data/coordination-queries.js';

/** The number of entries on a tab of "Locks and leaders". */
export function NameCount({ page }: { readonly page: string }): ReactElement | null {
  const { language } = useTexts();
  const count = useNameCounts(usePageScope()).data?.get(page);
  return count === undefined ? null : (
    <span className="chip tab-count">{count.toLocaleString(language)}</span>
  );
}
