import { useSyncExternalStore } from 'react';
import { useTexts } from '../texts/texts.js';
import { ago, until } from '../texts/time.js';

const tickMs = 1_000;
const listeners = new Set<() => void>();
let timer: number | undefined;

/** A past time as `3 minutes ago`, which advances. It is empty without a time. */
export function useAgo(at: number | undefined): string {
  return useTimeText(ago, at);
}

/** The time that remains, as `9 minutes`, which counts down. */
export function useUntil(at: number): string {
  return useTimeText(until, at);
}

/** The component renders again only when its text changes. */
function useTimeText(format: typeof ago, at: number | undefined): string {
  const { language } = useTexts();
  return useSyncExternalStore(subscribe, () => (at === undefined ? '' : format(at, language, Date.now())));
}

function subscribe(listener: () => void): () => void {
  listeners.add(listener);
  timer ??= window.setInterval(() => {
    for (const each of listeners) each();
  }, tickMs);
  return () => {
    listeners.delete(listener);
    if (listeners.size > 0) return;
    window.clearInterval(timer);
    timer = undefined;
  };
}
