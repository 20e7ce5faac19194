import { plainPath, secretMask } from '@conclave/config-model';
import { type ReactElement, type ReactNode, useEffect, useRef } from 'react';
import { ValueField } from '../../parts/value-field.js';
import { displayText, textOf } from '../../parts/value-text.js';
import { Change } from '../../parts/values.js';
import { useTexts } from '../../texts/texts.js';
import { type OpenCell, type PendingEdit, type TableEdits } from '../unsaved/table-edits.js';
import { useEditorState } from '../unsaved/unsaved-drafts.js';
import { type ValueRow } from './value-rows.js';

interface ValueCellProps {
  readonly table: TableEdits;
  readonly row: ValueRow;
  /** Why the user's roles, or a lock, do not allow edits. */
  readonly denial: string | undefined;
  readonly isOffline: boolean;
}

/** The value of a row. A click or Enter starts editing, Enter or leaving the cell saves it, and Escape cancels. */
export function ValueCell({ table, row, denial, isOffline }: ValueCellProps): ReactElement {
  const { say } = useTexts();
  const { path, isSecret, origin } = row;
  // A key that the draft deletes can have a second row, with the value that it inherits.
  const id = `${origin ?? ''} ${path}`;
  const cell = useEditorState(() => (table.forms.cell?.row === id ? table.forms.cell : undefined));
  const pending = useEditorState(() => table.pendingAt(path));
  const isByKey = useRef(false);
  if (cell !== undefined)
    return <CellField table={table} cell={cell} onKey={() => (isByKey.current = true)} />;
  const reason = denial ?? (isOffline ? say('offline') : undefined);
  const isLocked = isSecret || reason !== undefined || pending?.choices?.encrypt !== undefined;
  const label = say(origin === undefined ? 'edit' : 'override', { path: plainPath(path) });
  return (
    <button
      type="button"
      className="cell mono"
      aria-label={denial === undefined ? label : undefined}
      aria-disabled={isLocked}
      title={reason}
      data-line
      data-edit
      // After an edit that ended by keyboard, the row keeps the focus.
      autoFocus={isByKey.current}
      onClick={() => {
        isByKey.current = false;
        if (!isLocked) table.openCell(id, path, pending?.value === undefined ? row.value : pending.value);
      }}
    >
      <ShownValue row={row} pending={pending} />
    </button>
  );
}

function ShownValue({
  row: { value, change, isSecret },
  pending,
}: {
  readonly row: ValueRow;
  readonly pending: PendingEdit | undefined;
}): ReactNode {
  if (isSecret && change?.isSecret !== true) return secretMask;
  if (pending?.value !== undefined && !isSecret)
    return <em>{pending.choices?.encrypt === undefined ? displayText(pending.value) : secretMask}</em>;
  return change === undefined ? displayText(value) : <Change change={change} />;
}

function CellField({
  table,
  cell: { row, path, shown, text = textOf(shown) },
  onKey,
}: {
  readonly table: TableEdits;
  readonly cell: OpenCell;
  readonly onKey: () => void;
}): ReactElement {
  const field = useRef<HTMLTextAreaElement>(null);
  useEffect(() => {
    const end = field.current!.value.length;
    field.current!.setSelectionRange(end, end);
    // A field also disappears without losing the focus first: by scrolling, by Back, or with its key.
    return () => table.saveCell(row);
  }, [table, row]);
  return (
    <ValueField
      ref={field}
      aria-label={plainPath(path)}
      autoFocus
      text={text}
      setText={(typed) => table.typeInCell(typed)}
      onBlur={() => table.saveCell(row)}
      onEnter={() => {
        onKey();
        table.saveCell(row);
      }}
      onEscape={() => {
        onKey();
        table.setForm('cell', undefined);
      }}
    />
  );
}
