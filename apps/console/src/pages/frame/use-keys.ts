import { useNavigate } from '@tanstack/react-router';
import { useEffect, useRef, useState } from 'react';
import { useRequestRole } from '../../data/approval-queries.js';
import { usePageDenial } from '../../features/frame/page-denial.js';
import { pages, storePages } from '../../features/frame/pages.js';
import { useDenial } from '../../parts/write-button.js';
import { isMac } from '../../features/search/search-field.js';
import { editHere, filterPage, isOnLine, stepLine } from './lines.js';
import { areSingleKeysOn, isTaken } from '../../parts/single-keys.js';

/** How long a `G` waits for the second letter, which names the page. */
const pageKeyMs = 1_500;
const denialMs = 5_000;

export interface KeyDeeds {
  readonly search: (() => void) | undefined;
  readonly help: () => void;
}

/**
 * The shortcuts that work on every page. Returns the reason why the user's roles did not allow the last one.
 *
 * @param env undefined in a store without environments, which has only the page of the whole store.
 */
export function useKeys(
  env: string | undefined,
  app: string | undefined,
  { search, help }: KeyDeeds,
): string | undefined {
  const [denial, unlessDenied] = useDeniedKey();
  const pageDenial = usePageDenial();
  const role = useRequestRole(env);
  const releaseDenial = useDenial(
    env === undefined || app === undefined ? undefined : { role, scope: { env, app } },
  );
  const navigate = useNavigate();
  const leaderAt = useRef(Number.NEGATIVE_INFINITY);
  useEffect(() => {
    const single: Readonly<Record<string, () => void>> = {
      '/': () => filterPage() || search?.(),
      '?': help,
      g: () => (leaderAt.current = performance.now()),
      j: () => stepLine(1),
      k: () => stepLine(-1),
      e: editHere,
      r: unlessDenied(releaseDenial, () => {
        if (env !== undefined && app !== undefined)
          void navigate({ to: '/$env/$app/-/release', params: { env, app } });
      }),
    };
    const arrows: Readonly<Record<string, () => void>> = {
      ArrowDown: () => stepLine(1),
      ArrowUp: () => stepLine(-1),
    };
    const pageDeed = (key: string): (() => void) | undefined => {
      const storePage = storePages.find(({ letter }) => letter === key);
      if (storePage !== undefined)
        return unlessDenied(pageDenial(storePage.name), () => void navigate({ to: storePage.to }));
      const page = pages.find(({ letter }) => letter === key);
      if (env === undefined || page === undefined) return undefined;
      return () => void navigate({ to: page.to, params: { env } });
    };
    const deedOf = (event: KeyboardEvent): (() => void) | undefined => {
      const key = event.key.length === 1 ? event.key.toLowerCase() : event.key;
      if (isSearchKey(event, key)) return search;
      if (event.ctrlKey || event.metaKey || event.altKey || isTaken(event)) return undefined;
      if (isOnLine() && key in arrows) return arrows[key];
      if (!areSingleKeysOn()) return undefined;
      const isAfterLeader = performance.now() - leaderAt.current < pageKeyMs;
      leaderAt.current = Number.NEGATIVE_INFINITY;
      return (isAfterLeader ? pageDeed(key) : undefined) ?? single[key];
    };
    const onKey = (event: KeyboardEvent): void => {
      const deed = event.defaultPrevented ? undefined : deedOf(event);
      if (deed === undefined) return;
      event.preventDefault();
      deed();
    };
    window.addEventListener('keydown', onKey);
    return () => window.removeEventListener('keydown', onKey);
  });
  return denial;
}

/** Keeps the reason of a denied shortcut for a few seconds. */
function useDeniedKey(): readonly [
  string | undefined,
  (reason: string | undefined, run: () => void) => () => void,
] {
  const [denied, setDenied] = useState<{ readonly reason: string }>();
  useEffect(() => {
    const timer = window.setTimeout(() => setDenied(undefined), denialMs);
    return () => window.clearTimeout(timer);
  }, [denied]);
  return [denied?.reason, (reason, run) => (reason === undefined ? run : () => setDenied({ reason }))];
}

function isSearchKey({ ctrlKey, metaKey, altKey, shiftKey }: KeyboardEvent, key: string): boolean {
  return key === 'k' && (isMac ? metaKey && !ctrlKey : ctrlKey && !metaKey) && !altKey && !shiftKey;
}
