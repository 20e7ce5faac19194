import { useVirtualizer, type Virtualizer } from '@tanstack/react-virtual';
import { type ReactElement, type ReactNode, type RefObject } from 'react';

type Lines = Virtualizer<HTMLDivElement, Element>;

const estimatedRowHeight = 36;

export function useVirtualRows(count: number, scroller: RefObject<HTMLDivElement | null>): Lines {
  return useVirtualizer({
    count,
    getScrollElement: () => scroller.current,
    estimateSize: () => estimatedRowHeight,
    overscan: 12,
  });
}

/** A table body with only the visible rows. Heights may vary, so each row needs `data-index` and `lines.measureElement`. */
export function VirtualRows<Row>({
  rows,
  lines,
  children,
}: {
  readonly rows: readonly Row[];
  readonly lines: Lines;
  readonly children: (row: Row, index: number) => ReactNode;
}): ReactElement {
  const items = lines.getVirtualItems();
  const before = items[0]?.start ?? 0;
  const after = lines.getTotalSize() - (items.at(-1)?.end ?? 0);
  return (
    <tbody>
      {before > 0 && <tr style={{ height: before }} aria-hidden="true" />}
      {items.map(({ index }) => (rows[index] === undefined ? null : children(rows[index], index)))}
      {after > 0 && <tr style={{ height: after }} aria-hidden="true" />}
    </tbody>
  );
}
