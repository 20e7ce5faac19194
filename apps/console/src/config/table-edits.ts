import { type EditDraft, type NamespaceName } from '@conclave/center-api';
import { type ConfigValue } from '@conclave/config-model';
import { useMutation, useMutationState } from '@tanstack/react-query';
import { center, queries } from '../center.js';
import { type SecretAnswer, withAnswer } from '../secrets/secret-question.js';
import { isTriedAgain } from './not-saved.js';
import { ownEdits } from './own-edits.js';

/** The pause before an edit is repeated while the store does not answer. */
const againMs = 1_000;

export interface TableEdits {
  /** Resolves when the draft contains the edit. Rejects when it was refused. */
  readonly edit: (edit: EditDraft) => Promise<unknown>;
  readonly isSaving: boolean;
  /** True when edits wait because the store does not answer. */
  readonly isWaiting: boolean;
  /** The reason why the last edit was refused. */
  readonly refusal: Error | null;
  /** Repeats the rejected edit with the user's choice for its new secrets. */
  readonly answer: (answer: SecretAnswer) => Promise<unknown>;
  /** Forgets the last edit's error. */
  readonly reset: () => void;
  /** The paths that the last edit encrypted without naming them. */
  readonly encrypted: readonly string[] | undefined;
  /** Repeats the last edit, and encrypts only the paths that it names. */
  readonly storeCleartext: () => void;
  /** Entered values that are not in the draft yet. */
  readonly typed: ReadonlyMap<string, ConfigValue>;
}

/**
 * Saves edits of single values one after the other. They wait while the store is unreachable, even if the
 * user leaves the page.
 */
export function useTableEdits(name: NamespaceName): TableEdits {
  const mutationKey = ['edit', name.env, name.app, name.namespace];
  const editing = useMutation({
    mutationKey,
    scope: { id: mutationKey.join('/') },
    mutationFn: (edit: EditDraft) => center().editDraft(name, edit),
    retry: (_times, error) => isTriedAgain(error),
    retryDelay: againMs,
    onSuccess: (draft) => {
      ownEdits(name, draft.savedBy.name).remember(draft);
      return queries.invalidateQueries({ queryKey: ['config'] });
    },
  });
  const waiting = useMutationState({
    filters: { mutationKey, status: 'pending' },
    select: ({ state }) => ({ edit: state.variables as EditDraft, failures: state.failureCount }),
  });
  return {
    edit: editing.mutateAsync,
    isSaving: waiting.length > 0,
    isWaiting: waiting.some(({ failures }) => failures > 0),
    refusal: editing.error,
    answer: (answer) => editing.mutateAsync(withAnswer(editing.variables ?? {}, answer)),
    reset: editing.reset,
    encrypted: editing.data?.encrypted,
    storeCleartext: () =>
      editing.mutate({ set: editing.variables?.set, encrypt: editing.variables?.encrypt, cleartext: true }),
    typed: new Map(
      waiting.flatMap(({ edit }) =>
        Object.entries(edit.set ?? {}).filter(([path]) => edit.encrypt?.includes(path) !== true),
      ),
    ),
  };
}
