import { type RangeOperation } from '@conclave/protocol';
import { rangeBounds } from '../mvcc/range-bounds.js';
import { type RangeQuery, type SortOrder, type SortTarget } from '../mvcc/range-query.js';

/** Translates a Range request into a query of the store. The store's enums have the numbers of the protocol. */
export function queryOf(fields: RangeOperation): RangeQuery {
  return {
    bounds: rangeBounds(fields.key, fields.rangeEnd),
    revision: fields.revision,
    limit: fields.limit,
    sortOrder: fields.sortOrder as SortOrder,
    sortTarget: fields.sortTarget as SortTarget,
    keysOnly: fields.keysOnly,
    countOnly: fields.countOnly,
    minMod: fields.minModRevision,
    maxMod: fields.maxModRevision,
    minCreate: fields.minCreateRevision,
    maxCreate: fields.maxCreateRevision,
  };
}
