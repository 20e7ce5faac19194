import { type StoredKeyValue } from './key-value.js';
import { type KvParts } from './kv-parts.js';

/** The result of a Range. Its bytes never change. Its entries become objects only when they are read. */
export class RangeResult {
  private entries: readonly StoredKeyValue[] | undefined;

  constructor(
    readonly parts: KvParts,
    /** The number of keys in the range at that revision, whatever the limit and the filters. */
    readonly count: number,
    /** True when the limit cut off some keys. */
    readonly more: boolean,
    /**
     * The store's revision when the range began, for the response header. A client that watches from the next one on
     * misses no change.
     */
    readonly revision: number,
  ) {}

  get kvs(): readonly StoredKeyValue[] {
    this.entries ??= this.parts.entries();
    return this.entries;
  }

  /** The number of entries in `kvs`. */
  get length(): number {
    return this.parts.length;
  }
}
