import {
  replaceEqualDeep,
  useMutation,
  type UseMutationOptions,
  type UseMutationResult,
} from '@tanstack/react-query';
import { useMemo } from 'react';

/**
 * `useMutation`, except that a call which repeats the unfinished previous call joins it. Disabling the button is not
 * enough, because the second click of a double click can arrive before the next render.
 */
export function useWrite<Data = unknown, Variables = void>(
  options: UseMutationOptions<Data, Error, Variables>,
): UseMutationResult<Data, Error, Variables> {
  const mutation = useMutation(options);
  const { mutateAsync: send, reset: clear } = mutation;
  const controls = useMemo(() => withoutRepeats(send, clear), [send, clear]);
  return { ...mutation, ...controls };
}

type Controls<Data, Variables> = Pick<
  UseMutationResult<Data, Error, Variables>,
  'mutate' | 'mutateAsync' | 'reset'
>;

function withoutRepeats<Data, Variables>(
  send: Controls<Data, Variables>['mutateAsync'],
  clear: () => void,
): Controls<Data, Variables> {
  let pending: { readonly variables: unknown; readonly result: Promise<Data> } | undefined;
  const mutateAsync: typeof send = (...call) => {
    const [variables] = call;
    if (pending !== undefined && replaceEqualDeep(pending.variables, variables) === pending.variables)
      return pending.result;
    const result = send(...call).finally(() => {
      if (pending?.result === result) pending = undefined;
    });
    pending = { variables, result };
    return result;
  };
  return {
    mutateAsync,
    // The mutation's state has the error.
    mutate: (...call) => void mutateAsync(...call).catch(() => undefined),
    reset: () => {
      pending = undefined;
      clear();
    },
  };
}
