import { Buffer } from 'node:buffer';
import { type ConclaveClient, type Entry } from '@conclave/client';
import { parseScopedKey, type ScopeFolder, scopeFolderPrefix } from '@conclave/config-model';
import { type StoredName } from './stored-names.js';

/** A key range to list: one folder, one app scope, or all scopes of an environment. */
export interface ScanRange {
  /** Ends with a slash. */
  readonly prefix: string;
  readonly keyPrefix: string;
  readonly folders: readonly ScopeFolder[];
}

export interface Scan {
  /** In key order. */
  readonly names: readonly StoredName[];
  readonly isComplete: boolean;
}

/** Reads the keys of the wanted folders at one revision. Another folder, such as a full topic, costs at most a page. */
export async function scanFolders(
  kv: ConclaveClient['kv'],
  { prefix, keyPrefix, folders }: ScanRange,
  { pageSize = 5_000, keysMax = 100_000 } = {},
): Promise<Scan> {
  const names: (StoredName & { readonly entries: Entry[] })[] = [];
  const options = { rangeEnd: endOf(prefix), limit: pageSize, keysOnly: true };
  let from: Uint8Array = Buffer.from(prefix);
  let at: { readonly revision?: bigint } = {};
  for (let read = 0; read < keysMax; read += pageSize) {
    const { entries, more, revision } = await kv.range(from, { ...options, ...at });
    at = { revision: at.revision ?? revision };
    for (const entry of entries) {
      const last = names.at(-1);
      if (last !== undefined && entry.key.startsWith(last.prefix)) {
        last.entries.push(entry);
        continue;
      }
      const key = parseScopedKey(entry.key, keyPrefix);
      if (key === undefined || !folders.includes(key.folder)) continue;
      const { scope, folder, name, rest } = key;
      const own = entry.key.slice(0, entry.key.length - rest.length);
      names.push({ scope, folder, name, prefix: own, entries: [entry] });
    }
    const last = entries.at(-1);
    if (!more || last === undefined) return { names, isComplete: true };
    const key = parseScopedKey(last.key, keyPrefix);
    from =
      key === undefined || folders.includes(key.folder)
        ? Buffer.concat([last.keyBytes, Buffer.of(0)])
        : Buffer.from(endOf(scopeFolderPrefix(key.scope, key.folder)));
  }
  return { names, isComplete: false };
}

/** The first key after a prefix that ends with a slash. */
function endOf(prefix: string): string {
  return `${prefix.slice(0, -1)}0`;
}
