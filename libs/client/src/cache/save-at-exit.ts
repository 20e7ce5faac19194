import { randomBytes } from 'node:crypto';
import { renameSync, writeFileSync } from 'node:fs';
import { encodeCachedState } from './cache-format.js';
import { type CachedState, type CacheStore } from './cache-store.js';

/**
 * Saves a state synchronously, for a listener of `exit`. The store must be a file cache without secret keys that has
 * saved before, because that has checked its folder. Never throws.
 */
export function saveAtExit(store: CacheStore, id: readonly string[], state: CachedState): void {
  const path = store.location?.(id);
  if (path === undefined) return;
  const beside = `${path}.${randomBytes(6).toString('hex')}.tmp`;
  try {
    const content = encodeCachedState(id, state, { isSecret: () => false, key: undefined });
    writeFileSync(beside, content, { mode: 0o600, flag: 'wx', flush: true });
    renameSync(beside, path);
  } catch {
    // The next start then counts this one as failed, which only matters during an outage.
  }
}
