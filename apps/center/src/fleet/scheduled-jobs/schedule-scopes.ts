import { type Scope, scopeFolderPrefix, scopeOfKey, scopePrefix } from '@conclave/config-model';
import { type StoreClient } from '../../platform/runtime/runtime.js';
import { scanFolders, type ScanRange } from '../coordination/folder-scan.js';
import { recordKeyIn, scheduleFolders } from './job-reader.js';

const pageSize = 100;

/**
 * The app and environment scopes below a prefix that have schedules. It jumps over other folders, so a scope costs
 * at most two short pages, however many locks it has.
 */
export async function scopesWithSchedules({ kv }: StoreClient, prefix: string): Promise<readonly Scope[]> {
  const found = new Map<string, Scope>();
  const options = { rangeEnd: endOf(prefix), limit: pageSize, keysOnly: true };
  for (let from: string | Uint8Array = prefix; ;) {
    const { entries, more } = await kv.range(from, options);
    for (const { key } of entries) {
      const scope = scopeOfKey(key);
      if (scope !== undefined && key.startsWith(folderOf(scope))) found.set(folderOf(scope), scope);
    }
    const last = entries.at(-1);
    if (!more || last === undefined) return [...found.values()];
    from = jumpFrom(last.key) ?? Uint8Array.from([...last.keyBytes, 0]);
  }
}

export function scheduleRange(scope: Scope): ScanRange {
  const keyPrefix = scope.kind === 'global' ? scopePrefix(scope) : '';
  return { prefix: folderOf(scope), keyPrefix, folders: scheduleFolders };
}

/** The keys of all records below a prefix of scopes. */
export async function recordKeysBelow(client: StoreClient, prefix: string): Promise<readonly string[]> {
  const keys: string[][] = [];
  for (const scope of await scopesWithSchedules(client, prefix)) {
    const { names } = await scanFolders(client.kv, scheduleRange(scope), { keysMax: Infinity });
    keys.push(names.flatMap((name) => recordKeyIn(name)?.key ?? []));
  }
  return keys.flat();
}

/** The scope's schedules if they are still ahead, or else the next scope. */
function jumpFrom(key: string): string | undefined {
  const scope = scopeOfKey(key);
  if (scope === undefined || !key.startsWith(scopePrefix(scope))) return undefined;
  return key < folderOf(scope) ? folderOf(scope) : endOf(scopePrefix(scope));
}

function folderOf(scope: Scope): string {
  return scopeFolderPrefix(scope, 'schedules');
}

function endOf(prefix: string): string {
  return `${prefix.slice(0, -1)}0`;
}
