import './long-table.css';
import { useVirtualizer } from '@tanstack/react-virtual';
import { type ReactNode, useEffect, useRef } from 'react';

const rowHeight = 37;

/**
 * A table with one line for each row, which opens the details of the row. Only visible lines are rendered. The
 * element with `data-line` in a line is what the keyboard reaches.
 */
export function LongTable<Row>({
  rows,
  keyOf,
  chosen,
  open,
  head,
  isStacked = false,
  children,
}: {
  readonly rows: readonly Row[];
  readonly keyOf: (row: Row) => string;
  /** The key of the row whose details are open. */
  readonly chosen: string | undefined;
  readonly open: (row: Row) => void;
  /** The cells of the head. */
  readonly head: ReactNode;
  /** True shows one cell per line on a phone. */
  readonly isStacked?: boolean;
  /** Returns the cells of a row. */
  readonly children: (row: Row) => ReactNode;
}) {
  const scroller = useRef<HTMLDivElement>(null);
  const lines = useVirtualizer({
    count: rows.length,
    getScrollElement: () => scroller.current,
    estimateSize: () => rowHeight,
    overscan: 12,
  });
  const at = chosen === undefined ? -1 : rows.findIndex((row) => keyOf(row) === chosen);
  useEffect(() => {
    if (at < 0) return;
    lines.scrollToIndex(at, { align: 'auto' });
    // Moves the focus to the line that was viewed last, so that the keyboard continues there.
    if (scroller.current?.contains(document.activeElement) === true) {
      scroller.current.querySelector<HTMLElement>(`[data-index="${at}"] [data-line]`)?.focus();
    }
  }, [at, lines]);
  const items = lines.getVirtualItems();
  const before = items[0]?.start ?? 0;
  const after = lines.getTotalSize() - (items.at(-1)?.end ?? 0);
  return (
    <div className={`sheet scroller grow long ${isStacked ? 'stacked' : ''}`} ref={scroller} tabIndex={-1}>
      <table aria-rowcount={rows.length}>
        <thead>
          <tr>{head}</tr>
        </thead>
        <tbody>
          {before > 0 && <tr style={{ height: before }} aria-hidden="true" />}
          {items.map(({ index }) => {
            const row = rows[index];
            return row === undefined ? null : (
              <tr
                key={keyOf(row)}
                ref={lines.measureElement}
                data-index={index}
                aria-selected={index === at}
                onClick={() => open(row)}
              >
                {children(row)}
              </tr>
            );
          })}
          {after > 0 && <tr style={{ height: after }} aria-hidden="true" />}
        </tbody>
      </table>
    </div>
  );
}
