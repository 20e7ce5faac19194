import { InvalidArgumentError } from '../base/errors.js';
import { type Key, type KeyNamespace } from '../base/key-range.js';
import { type CallOptions, type KvStore } from '../base/kv-store.js';
import { rangeRequest } from './encode.js';
import { type RangeOptions } from './operations.js';
import { RangeReader } from './range-reader.js';

export interface PageOptions extends Omit<RangeOptions, 'sort' | 'countOnly'>, CallOptions {
  /** Entries per request; default 1,000. */
  readonly pageSize?: number;
}

const defaultPageSize = 1_000;

/**
 * Makes a reader for a range, from the options of the application. @throws InvalidArgumentError for a range
 * that cannot be read in pieces.
 */
export function pagedRange(store: KvStore, names: KeyNamespace, key: Key, options: PageOptions): RangeReader {
  const { pageSize = defaultPageSize } = options;
  if (!Number.isSafeInteger(pageSize) || pageSize < 1) {
    throw new InvalidArgumentError(`pageSize: ${pageSize} is not a positive integer`);
  }
  return new RangeReader(store, rangeRequest(names, key, options), { pageSize, call: options });
}
