import { type RefObject, useEffect, useRef } from 'react';

/**
 * Opens a dialog over the page. When it disappears, the previously focused element gets the focus back, or
 * else the page.
 */
export function useModal(): RefObject<HTMLDialogElement | null> {
  const dialog = useRef<HTMLDialogElement>(null);
  useEffect(() => {
    const before = document.activeElement;
    dialog.current?.showModal();
    return () => returnFocus(before);
  }, []);
  return dialog;
}

/** The browser only returns the focus when a dialog is closed before it is removed. */
function returnFocus(before: Element | null): void {
  // A second dialog, opened from this one, may already have the focus.
  if (document.activeElement !== null && document.activeElement !== document.body) return;
  const isThere = before instanceof HTMLElement && before !== document.body && before.isConnected;
  const target = isThere ? before : document.querySelector('main');
  target?.focus({ preventScroll: true });
}
