import { type ByteString } from '../backend/backend.js';
import { KvBlock } from './kv-block.js';
import { KvParts } from './kv-parts.js';
import { isPlain, passesFilter, type RangeQuery } from './range-query.js';
import { RangeResult } from './range-result.js';
import { checkedRevision, type RangeSource } from './range-source.js';

/** An upper bound for the bytes of a KeyValue beside key and value. */
const keyFieldsBytesMax = 64;

/**
 * Reads a range over a single key. Sort order and limit do not matter for it. The value is read only when it is in the
 * result.
 * @throws ProtocolError `Compacted`, `FutureRev`. @throws CorruptionError
 */
export function readKeyRange(source: RangeSource, query: RangeQuery): RangeResult {
  const revision = checkedRevision(source, query.revision ?? 0);
  const found = new KvParts();
  const exists = isPlain(query)
    ? addWhole(found, source, query.bounds.from, revision)
    : addSelected(found, source, query, revision);
  return new RangeResult(found, exists ? 1 : 0, false, source.currentRevision);
}

/** Returns true when the key exists at the revision, even if a filter leaves it out. */
function addSelected(found: KvParts, source: RangeSource, query: RangeQuery, revision: number): boolean {
  const key = query.bounds.from;
  const metadata = source.hotKeys.at(key, revision)?.kv ?? source.view.metadata(key, revision);
  if (metadata === undefined) return false;
  if (query.countOnly === true || !passesFilter(metadata, query)) return true;
  if (query.keysOnly !== true) return addWhole(found, source, key, revision);
  const block = new KvBlock(key.length + keyFieldsBytesMax);
  block.appendKey(metadata);
  found.add(block, 0, 1);
  return true;
}

/** Returns false when the key does not exist at the revision. */
function addWhole(
  found: KvParts,
  { view, hotKeys }: RangeSource,
  key: ByteString,
  revision: number,
): boolean {
  let hot = hotKeys.at(key, revision);
  if (hot === undefined) {
    if (!view.find(key, revision)) return false;
    if (view.isNewest && hotKeys.isRepeated(view.row.main, view.row.sub)) hot = hotKeys.keep(key, view.row);
  }
  if (hot === undefined) found.copy(view.row);
  else found.add(hot.block, 0, 1);
  return true;
}
