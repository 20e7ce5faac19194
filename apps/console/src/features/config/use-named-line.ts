import { plainPath } from '@conclave/config-model';
import { useLocation, useSearch } from '@tanstack/react-router';
import { type Virtualizer } from '@tanstack/react-virtual';
import { type RefObject, useEffect, useRef } from 'react';
import { type ValueRow } from './value-rows.js';

/**
 * Scrolls to the line that the address names and focuses it, once per visit. Returns a test for that line's path.
 */
export function useNamedLine(
  rows: readonly ValueRow[],
  lines: Virtualizer<HTMLDivElement, Element>,
  scroller: RefObject<HTMLDivElement | null>,
): (path: string) => boolean {
  const { key } = useSearch({ strict: false });
  const isNamed = (path: string): boolean => key !== undefined && (path === key || plainPath(path) === key);
  const visit = useLocation({ select: ({ state }) => state.__TSR_key });
  const shown = useRef<string>(undefined);
  useEffect(() => {
    if (key === undefined || shown.current === visit) return;
    const index = rows.findIndex(({ path }) => isNamed(path));
    if (index < 0) return;
    const line = scroller.current?.querySelector<HTMLElement>(`[data-index="${index}"] [data-line]`);
    if (line === null || line === undefined) {
      // The line exists only after it was scrolled into view. This effect runs again then.
      lines.scrollToIndex(index, { align: 'center' });
      return;
    }
    shown.current = visit;
    line.focus({ preventScroll: true });
    line.scrollIntoView({ block: 'nearest' });
  });
  return isNamed;
}
