import { type ReactNode } from 'react';
import { LoadFailures } from './load-failures.js';
import { useModal } from './modal.js';

/** A dialog with a question. The browser keeps the focus inside it. */
export function Ask({
  title,
  onClose,
  children,
}: {
  readonly title: string;
  readonly onClose: () => void;
  readonly children: ReactNode;
}) {
  const dialog = useModal();
  return (
    <dialog ref={dialog} onClose={onClose} aria-label={title}>
      <h1 style={{ marginBottom: 8 }}>{title}</h1>
      <LoadFailures />
      {children}
    </dialog>
  );
}
