import { randomBytes } from 'node:crypto';
import { closeSync, constants, openSync, renameSync, writeFileSync } from 'node:fs';
import { canSync, writeFlags } from './cache-files.js';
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
    const file = openSync(beside, writeFlags | constants.O_EXCL, 0o600);
    writeFileSync(file, content, { flush: canSync });
    closeSync(file);
    renameSync(beside, path);
  } catch {
    // The next start then counts this one as failed, which only matters during an outage.
  }
}
