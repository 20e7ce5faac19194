import './users.css';
import { type UnknownNames } from '@conclave/center-api';
import { useMutation } from '@tanstack/react-query';
import { type FormEvent, type ReactElement, type ReactNode } from 'react';
import { queries } from '../center.js';
import { Ask } from '../parts/ask.js';
import { Failure } from '../parts/failure.js';
import { isUnknownName } from '../parts/unknown-name.js';
import { useTexts } from '../texts/texts.js';

/** A dialog that makes one change. It stays open and shows the error if that fails. */
export function FormDialog({
  title,
  text,
  action,
  isReady = true,
  queryKey = 'users',
  run,
  onClose,
  children,
}: {
  readonly title: string;
  readonly text?: string;
  readonly action: string;
  readonly isReady?: boolean;
  /** The query that the change makes outdated. */
  readonly queryKey?: string;
  readonly run: (options: UnknownNames) => Promise<unknown>;
  readonly onClose: () => void;
  readonly children?: ReactNode;
}): ReactElement {
  const { say } = useTexts();
  const change = useMutation({
    mutationFn: run,
    onSettled: () => queries.invalidateQueries({ queryKey: [queryKey] }),
  });
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    change.mutate({}, { onSuccess: onClose });
  };
  const hasUnknownName = isUnknownName(change.error);
  // The confirmation covers only the names that the error was about.
  const withdrawConfirmation = (): void => {
    if (hasUnknownName) change.reset();
  };
  return (
    <Ask title={title} onClose={onClose}>
      <form className="user-form" onSubmit={submit} onChange={withdrawConfirmation}>
        {text !== undefined && <p className="dim">{text}</p>}
        {children}
        <Failure error={change.error} />
        <div className="row">
          <button type="submit" className="button primary" disabled={!isReady || change.isPending}>
            {action}
          </button>
          {hasUnknownName && (
            <button
              type="button"
              className="button"
              onClick={() => change.mutate({ allowUnknown: true }, { onSuccess: onClose })}
            >
              {say('usersAllowUnknown')}
            </button>
          )}
          <button type="button" className="button quiet" onClick={onClose}>
            {say('cancel')}
          </button>
        </div>
      </form>
    </Ask>
  );
}
