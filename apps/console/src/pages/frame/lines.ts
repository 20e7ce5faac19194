/**
 * The attributes with which pages mark the targets of shortcuts. `data-line` is the element that a line of a
 * list opens, `data-edit` the one that starts an edit.
 */
const lines = 'main [data-line]';
const edits = 'main [data-edit]';

/** Moves the focus to the next line, or to the previous one. */
export function stepLine(by: 1 | -1): void {
  const from = document.activeElement ?? document.body;
  const wanted = by === 1 ? Node.DOCUMENT_POSITION_FOLLOWING : Node.DOCUMENT_POSITION_PRECEDING;
  const others = [...document.querySelectorAll<HTMLElement>(lines)].filter(
    (line) => line !== from && (from.compareDocumentPosition(line) & wanted) !== 0,
  );
  const next = others.at(by === 1 ? 0 : -1);
  next?.focus({ preventScroll: true });
  next?.scrollIntoView({ block: 'nearest' });
}

export function isOnLine(): boolean {
  return document.activeElement?.matches(lines) ?? false;
}

/** Edits the focused line, or else the first editable element of the page. */
export function editHere(): void {
  const here = document.activeElement?.closest('tr')?.querySelector<HTMLElement>('[data-edit]');
  const target = here ?? document.querySelector<HTMLElement>(edits);
  target?.focus();
  target?.click();
}

/** Focuses the filter of the page. Returns false when there is none. */
export function filterPage(): boolean {
  const field = document.querySelector<HTMLInputElement>('main input[type=search]');
  field?.focus();
  field?.select();
  return field !== null;
}
