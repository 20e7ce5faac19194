import './form-dialog.css';
import { type UnknownNames } from '@conclave/center-api';
import { type FormEvent, type ReactElement, type ReactNode } from 'react';
import { queries } from '../data/center.js';
import { useWrite } from '../data/use-write.js';
import { Ask } from './ask.js';
import { Failure } from './failure.js';
import { isUnknownName } from './unknown-name.js';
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
  onDone = onClose,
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
  /** Called after the change. Default: `onClose`. */
  readonly onDone?: () => void;
  readonly children?: ReactNode;
}): ReactElement {
  const { say } = useTexts();
  const change = useWrite({
    mutationFn: run,
    onSettled: () => queries.invalidateQueries({ queryKey: [queryKey] }),
  });
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    change.mutate({}, { onSuccess: onDone });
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
              onClick={() => change.mutate({ allowUnknown: true }, { onSuccess: onDone })}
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
