import './users.css';
import { useMutation } from '@tanstack/react-query';
import { type FormEvent, type ReactElement, type ReactNode } from 'react';
import { queries } from '../center.js';
import { Ask } from '../parts/ask.js';
import { Failure } from '../parts/failure.js';
import { useTexts } from '../texts/texts.js';

/** A dialog that makes one change to a user. It stays open and shows the error if that fails. */
export function FormDialog({
  title,
  text,
  action,
  isReady = true,
  run,
  onClose,
  children,
}: {
  readonly title: string;
  readonly text?: string;
  readonly action: string;
  readonly isReady?: boolean;
  readonly run: () => Promise<unknown>;
  readonly onClose: () => void;
  readonly children?: ReactNode;
}): ReactElement {
  const { say } = useTexts();
  const change = useMutation({
    mutationFn: run,
    onSettled: () => queries.invalidateQueries({ queryKey: ['users'] }),
  });
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    change.mutate(undefined, { onSuccess: onClose });
  };
  return (
    <Ask title={title} onClose={onClose}>
      <form className="user-form" onSubmit={submit}>
        {text !== undefined && <p className="dim">{text}</p>}
        {children}
        <Failure error={change.error} />
        <div className="row">
          <button type="submit" className="button primary" disabled={!isReady || change.isPending}>
            {action}
          </button>
          <button type="button" className="button quiet" onClick={onClose}>
            {say('cancel')}
          </button>
        </div>
      </form>
    </Ask>
  );
}
