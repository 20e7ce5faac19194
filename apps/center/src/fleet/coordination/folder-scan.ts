import { Buffer } from 'node:buffer';
import { type ConclaveClient, type Entry } from '@conclave/client';
import { parseScopedKey, parseScopedName, type ScopeFolder, scopeFolderPrefix } from '@conclave/config-model';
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

type GrowingName = StoredName & { readonly entries: Entry[] };

/** Reads the keys of the wanted folders at one revision. Another folder, such as a full topic, costs at most a page. */
export async function scanFolders(
  kv: ConclaveClient['kv'],
  { prefix, keyPrefix, folders }: ScanRange,
  { pageSize = 5_000, keysMax = 100_000 } = {},
): Promise<Scan> {
  const names: GrowingName[] = [];
  const options = { rangeEnd: endOf(prefix), limit: pageSize, keysOnly: true };
  const nameOf = nameParser(keyPrefix, folders);
  let from: Uint8Array = Buffer.from(prefix);
  let at: { readonly revision?: bigint } = {};
  for (let read = 0; read < keysMax; read += pageSize) {
    const { entries, more, revision } = await kv.range(from, { ...options, ...at });
    at = { revision: at.revision ?? revision };
    for (const entry of entries) {
      const last = names.at(-1);
      if (last !== undefined && hasPrefix(entry.key, last.prefix)) {
        last.entries.push(entry);
        continue;
      }
      const name = nameOf(entry);
      if (name !== undefined) names.push(name);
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

/** Parses a scope and folder once for each run of keys in them. The names of a run share their `scope` object. */
function nameParser(
  keyPrefix: string,
  folders: readonly ScopeFolder[],
): (entry: Entry) => GrowingName | undefined {
  let run: (Pick<StoredName, 'scope' | 'folder'> & { readonly start: string }) | undefined;
  return (entry) => {
    const { key } = entry;
    if (run === undefined || !hasPrefix(key, run.start)) {
      const parsed = parseScopedKey(key, keyPrefix);
      if (parsed === undefined || !folders.includes(parsed.folder)) return undefined;
      const { scope, folder } = parsed;
      run = { scope, folder, start: scopeFolderPrefix(scope, folder) };
    }
    const { scope, folder, start } = run;
    const end = key.indexOf('/', start.length);
    const name = end < 0 ? undefined : parseScopedName(key.slice(start.length, end));
    return name === undefined
      ? undefined
      : { scope, folder, name, prefix: key.slice(0, end + 1), entries: [entry] };
  };
}

/** `startsWith` compares one character at a time, which is slow for the long prefixes that these keys share. */
function hasPrefix(key: string, prefix: string): boolean {
  return key.substring(0, prefix.length) === prefix;
}

/** The first key after a prefix that ends with a slash. */
function endOf(prefix: string): string {
  return `${prefix.slice(0, -1)}0`;
}
