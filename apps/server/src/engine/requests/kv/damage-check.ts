import { type KvOperation } from '@conclave/protocol';
import { type KnownDamage } from '../../mvcc/known-damage.js';
import { rangeBounds } from '../../mvcc/range-bounds.js';

/**
 * Call this before a write is proposed. Once committed, it would halt every member that has the damage.
 *
 * @throws CorruptionError if either branch could need a damaged row.
 */
export function checkAgainstDamage(damage: KnownDamage, { kind, request }: KvOperation): void {
  switch (kind) {
    case 'range':
      // The search for an old version can pass any row of the key's history.
      if (request.revision > 0) damage.checkHistory(1);
      return damage.checkValues(rangeBounds(request.key, request.rangeEnd));
    case 'put':
      if (request.prevKv || request.ignoreValue) return damage.checkValues(rangeBounds(request.key, ''));
      return damage.checkKey(request.key);
    case 'delete':
      if (request.prevKv) return damage.checkValues(rangeBounds(request.key, request.rangeEnd));
      return damage.checkRange(rangeBounds(request.key, request.rangeEnd));
    case 'txn':
      for (const { key, rangeEnd } of request.compare) damage.checkValues(rangeBounds(key, rangeEnd));
      for (const operation of [...request.success, ...request.failure]) checkAgainstDamage(damage, operation);
      return;
    case 'empty':
      return;
  }
}
