import {
  type Scope,
  type ScopeFolder,
  scopeFolderPrefix,
  scopeOfKey,
  scopePrefix,
} from '@conclave/config-model';
import { type StoreClient } from '../../platform/runtime/runtime.js';
import { scanFolders, type ScanRange } from '../coordination/folder-scan.js';
import { recordKeyIn, scheduleFolders } from './job-reader.js';

const pageSize = 100;

/**
 * The app and environment scopes below a prefix that have keys in a folder. It jumps over other folders, so a scope costs
 * at most two short pages, however many locks it has.
 */
export async function scopesWith(
  { kv }: StoreClient,
  folder: ScopeFolder,
  prefix: string,
): Promise<readonly Scope[]> {
  const found = new Map<string, Scope>();
  const options = { rangeEnd: endOf(prefix), limit: pageSize, keysOnly: true };
  for (let from: string | Uint8Array = prefix; ;) {
    const { entries, more } = await kv.range(from, options);
    for (const { key } of entries) {
      const scope = scopeOfKey(key);
      if (scope !== undefined && key.startsWith(scopeFolderPrefix(scope, folder)))
        found.set(scopePrefix(scope), scope);
    }
    const last = entries.at(-1);
    if (!more || last === undefined) return [...found.values()];
    from = jumpFrom(last.key, folder) ?? Uint8Array.from([...last.keyBytes, 0]);
  }
}

export function scheduleRange(scope: Scope): ScanRange {
  const keyPrefix = scope.kind === 'global' ? scopePrefix(scope) : '';
  return { prefix: scopeFolderPrefix(scope, 'schedules'), keyPrefix, folders: scheduleFolders };
}

/** The keys of all records below a prefix of scopes. */
export async function recordKeysBelow(client: StoreClient, prefix: string): Promise<readonly string[]> {
  const keys: string[][] = [];
  for (const scope of await scopesWith(client, 'schedules', prefix)) {
    const { names } = await scanFolders(client.kv, scheduleRange(scope), { keysMax: Infinity });
    keys.push(names.flatMap((name) => recordKeyIn(name)?.key ?? []));
  }
  return keys.flat();
}

/** The scope's folder if it is still ahead, or else the next scope. */
function jumpFrom(key: string, folder: ScopeFolder): string | undefined {
  const scope = scopeOfKey(key);
  if (scope === undefined || !key.startsWith(scopePrefix(scope))) return undefined;
  const start = scopeFolderPrefix(scope, folder);
  return key < start ? start : endOf(scopePrefix(scope));
}

function endOf(prefix: string): string {
  return `${prefix.slice(0, -1)}0`;
}
