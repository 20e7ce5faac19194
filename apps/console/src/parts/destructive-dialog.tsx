import './form-dialog.css';
import { type QueryKey, useQuery, type UseQueryOptions } from '@tanstack/react-query';
import { type FormEvent, type ReactElement, type ReactNode, useId, useState } from 'react';
import { useWrite } from '../data/use-write.js';
import { useTexts } from '../texts/texts.js';
import { Ask } from './ask.js';
import { Failure, Skeleton } from './failure.js';
import { TextField } from './text-field.js';
import { WriteButton } from './write-button.js';

export interface Consequences {
  readonly text: ReactNode;
  /** The name that the user must type to confirm. */
  readonly nameToType?: string | undefined;
  /** True if the action no longer applies, as when another user has already done it. */
  readonly isObsolete?: boolean;
}

interface Props<Facts, Key extends QueryKey> {
  readonly title: string;
  readonly action: string;
  /** The query of what the dialog states. A cached response is never used. */
  readonly facts: UseQueryOptions<Facts, Error, Facts, Key>;
  readonly describe: (facts: Facts) => Consequences;
  /** False while a field among the children is incomplete. */
  readonly isReady?: boolean;
  /** The dialog closes when it resolves. */
  readonly run: () => Promise<unknown>;
  readonly onClose: () => void;
  readonly children?: ReactNode;
}

/** Confirms an action that removes something. Its button is enabled only after it has reloaded the facts. */
export function DestructiveDialog<Facts, Key extends QueryKey>({
  title,
  action,
  facts,
  describe,
  isReady = true,
  run,
  onClose,
  children,
}: Props<Facts, Key>): ReactElement {
  const { say } = useTexts();
  const [typed, setTyped] = useState('');
  const write = useWrite({ mutationFn: run, onSuccess: onClose });
  const { data, error, refetch } = useQuery({
    ...facts,
    // With a key of its own, the query has no response from before the dialog was opened.
    queryKey: [...facts.queryKey, useId()] as QueryKey as Key,
    gcTime: 0,
    // The dialog's own action must not make it obsolete.
    enabled: !write.isPending,
  });
  const consequences = data === undefined ? undefined : describe(data);
  const { nameToType, isObsolete = false } = consequences ?? {};
  const isConfirmed = nameToType === undefined || typed.trim() === nameToType.trim();
  const isCurrent = consequences !== undefined && error === null && !isObsolete;
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    write.mutate();
  };
  return (
    <Ask title={title} onClose={onClose}>
      <form className="user-form destructive" onSubmit={submit}>
        <Failure error={error} retry={() => void refetch()} />
        {consequences === undefined && error === null && <Skeleton rows={1} />}
        {consequences?.text}
        {nameToType !== undefined && (
          <TextField
            className="field mono"
            label={say('typeToConfirm', { name: nameToType })}
            autoFocus
            value={typed}
            set={setTyped}
          />
        )}
        {isCurrent && children}
        <Failure error={write.error} />
        <div className="row">
          <WriteButton
            type="submit"
            className="button danger"
            disabled={!isCurrent || !isConfirmed || !isReady || write.isPending}
          >
            {action}
          </WriteButton>
          <button type="button" className="button" onClick={onClose}>
            {say('cancel')}
          </button>
        </div>
      </form>
    </Ask>
  );
}
