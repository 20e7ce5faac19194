import { useLayoutEffect } from 'react';

/** One entry for each component that displays an error. */
const shown = new Set<{ readonly error: unknown }>();
const listeners = new Set<() => void>();

/** Records that the page displays this error, for as long as the component is mounted. */
export function useShownError(error: unknown): void {
  useLayoutEffect(() => {
    const entry = { error };
    shown.add(entry);
    notify();
    return () => {
      shown.delete(entry);
      notify();
    };
  }, [error]);
}

export function isShownError(error: unknown): boolean {
  return [...shown].some((entry) => entry.error === error);
}

/** Returns a function that ends the subscription. */
export function subscribeToShownErrors(listener: () => void): () => void {
  listeners.add(listener);
  return () => void listeners.delete(listener);
}

function notify(): void {
  for (const listener of listeners) listener();
}
