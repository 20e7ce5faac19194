import { Buffer } from 'node:buffer';
import { Entry } from '../../base/entry.js';
import { type KeyNamespace } from '../../base/key-range.js';
import { type OperationResult } from '../../kv/txn.js';

/** Removes the key prefix from results that have the full names of their keys, as a guarded transaction's do. */
export function relativeResults(
  results: readonly OperationResult[],
  names: KeyNamespace,
): readonly OperationResult[] {
  return results.map((result) => relativeResult(result, names));
}

function relativeResult(result: OperationResult, names: KeyNamespace): OperationResult {
  switch (result.kind) {
    case 'range':
      return { ...result, entries: result.entries.map((entry) => relativeEntry(entry, names)) };
    case 'put':
      return { ...result, previous: result.previous && relativeEntry(result.previous, names) };
    case 'delete':
      return { ...result, previous: result.previous.map((entry) => relativeEntry(entry, names)) };
    case 'txn':
      return { ...result, results: relativeResults(result.results, names) };
  }
}

function relativeEntry(entry: Entry, names: KeyNamespace): Entry {
  const { keyBytes, value, createRevision, modRevision, version, lease } = entry;
  return new Entry(names.strip(Buffer.from(keyBytes)), value, createRevision, modRevision, version, lease);
}
