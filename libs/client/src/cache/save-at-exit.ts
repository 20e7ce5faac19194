import { randomBytes } from 'node:crypto';
import { closeSync, constants, openSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { canSync, writeFlags } from './cache-files.js';
import { decodeCachedState, encodeCachedState } from './cache-format.js';
import { type CachedState, type CacheStore } from './cache-store.js';

/** A state that the caller has to write, because the process is about to exit. A function updates the saved state. */
export type UnsavedState = readonly [
  id: readonly string[],
  state: CachedState | ((saved: CachedState) => CachedState),
];

const noSecrets = { isSecret: () => false, key: undefined };

/**
 * Saves a state synchronously, for a listener of `exit`. The store must be a file cache without secret keys that has
 * saved before, because that has checked its folder. Never throws.
 */
export function saveAtExit(store: CacheStore, ...[id, state]: UnsavedState): void {
  const path = store.location?.(id);
  if (path === undefined) return;
  const beside = `${path}.${randomBytes(6).toString('hex')}.tmp`;
  try {
    const next =
      typeof state === 'function' ? state(decodeCachedState(id, readFileSync(path), noSecrets).state) : state;
    const content = encodeCachedState(id, next, noSecrets);
    const file = openSync(beside, writeFlags | constants.O_EXCL, 0o600);
    writeFileSync(file, content, { flush: canSync });
    closeSync(file);
    renameSync(beside, path);
  } catch {
    // The next start then counts this one as failed, which only matters during an outage.
  }
}
