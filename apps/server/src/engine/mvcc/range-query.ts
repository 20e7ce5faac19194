import { type ByteString } from '../backend/backend.js';
import { type RangeBounds } from './range-bounds.js';

/** The field to sort by. The numbers are those of `RangeRequest.SortTarget`. */
export enum SortTarget {
  Key = 0,
  Version = 1,
  Create = 2,
  Mod = 3,
  Value = 4,
}

/** The numbers are those of `RangeRequest.SortOrder`. `None` returns keys in ascending order, too. */
export enum SortOrder {
  None = 0,
  Ascend = 1,
  Descend = 2,
}

/** A validated Range request. Only `bounds` is required. */
export interface RangeQuery {
  readonly bounds: RangeBounds;
  /** 0 or less means the current revision. */
  readonly revision?: number;
  /** 0 or less means no limit. */
  readonly limit?: number;
  readonly countOnly?: boolean;
  /** True when the scan may end at the limit. `count` then covers only the keys visited. */
  readonly uncounted?: boolean;
  readonly keysOnly?: boolean;
  readonly sortTarget?: SortTarget;
  readonly sortOrder?: SortOrder;
  /** Inclusive bounds of the mod and create revision; 0 or absent means none. They do not change `count`. */
  readonly minMod?: number;
  readonly maxMod?: number;
  readonly minCreate?: number;
  readonly maxCreate?: number;
}

/** True when the query selects keys by their revisions. */
export function hasFilter({ minMod = 0, maxMod = 0, minCreate = 0, maxCreate = 0 }: RangeQuery): boolean {
  return minMod !== 0 || maxMod !== 0 || minCreate !== 0 || maxCreate !== 0;
}

/** True when the query selects a key with these revisions. */
export function passesFilter(
  { mod, create }: Pick<KeyMetadata, 'mod' | 'create'>,
  query: RangeQuery,
): boolean {
  const { minMod = 0, maxMod = 0, minCreate = 0, maxCreate = 0 } = query;
  if (maxMod !== 0 && mod > maxMod) return false;
  if (minMod !== 0 && mod < minMod) return false;
  if (maxCreate !== 0 && create > maxCreate) return false;
  return minCreate === 0 || create >= minCreate;
}

/**
 * True when the query wants the whole KeyValue of every key. Sort order and limit do not matter for a single
 * key.
 */
export function isPlain(query: RangeQuery): boolean {
  return query.keysOnly !== true && query.countOnly !== true && !hasFilter(query);
}

/** The position of one version of a key, and what the head row says about it. */
export interface KeyMetadata {
  readonly key: ByteString;
  readonly create: number;
  readonly mod: number;
  readonly version: number;
  readonly lease: bigint;
}
