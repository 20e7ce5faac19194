import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { IntervalSet } from '../../mvcc/interval-set.js';
import { rangeBounds } from '../../mvcc/range-bounds.js';
import { UsedKeys } from './used-keys.js';

type Use = readonly [type: 'read' | 'write', key: string, rangeEnd?: string];

function permissionsOf(uses: readonly Use[], permissionsMax = 200): string[] {
  const used = new UsedKeys(permissionsMax);
  for (const [type, key, rangeEnd = ''] of uses) used.add(rangeBounds(key, rangeEnd), type);
  return used.permissions().map(({ key, rangeEnd, type }) => `${type} ${key}..${rangeEnd}`);
}

describe('the keys that a client uses', () => {
  it.each<[string, readonly Use[], readonly string[]]>([
    [
      'keys of a folder are the folder',
      [
        ['read', 'a/b'],
        ['write', 'a/c'],
      ],
      ['readwrite a/..a0'],
    ],
    ['a key outside of folders stays one', [['write', 'a']], ['write a..']],
    ['a prefix stays one', [['read', 'shop/conf', 'shop/cong']], ['read shop/conf..shop/cong']],
    ['the pages of a prefix are the prefix', [['read', 'a/k5\0', 'a0']], ['read a/..a0']],
    [
      'everything is everything',
      [
        ['read', '\0', '\0'],
        ['read', 'a/b'],
      ],
      ['read \0..\0'],
    ],
    ['a range that is no prefix stays as it is', [['read', 'a', 'z']], ['read a..z']],
    ['an empty range is nothing', [['read', 'b', 'a']], []],
    ['a lock', [['write', 'shop/locks/invoices/694d']], ['write shop/locks/invoices/..shop/locks/invoices0']],
    ['a read-write lock', [['write', 'rwlocks/x/read/694d-1']], ['write rwlocks/x/..rwlocks/x0']],
    ['a topic', [['read', 'topics/t/messages/', 'topics/t/messages0']], ['read topics/t/..topics/t0']],
    [
      'a lock with the name of a kind',
      [['write', 'locks/services/1']],
      ['write locks/services/..locks/services0'],
    ],
    ['the mark of an election', [['write', 'elections/x.ceded']], ['write elections/x.ceded..']],
    [
      'what another range includes is left out',
      [
        ['read', 'a/b/c'],
        ['read', 'a/x'],
        ['write', 'a/b/c'],
      ],
      ['read a/..a0', 'write a/b/..a/b0'],
    ],
  ])('%s', (_, uses, permissions) => expect(permissionsOf(uses)).toEqual(permissions));

  it('long keys are their beginning', () => {
    const long = 'k'.repeat(3_000);
    const prefix = `${'k'.repeat(1_024)}..${'k'.repeat(1_023)}l`;
    expect(permissionsOf([['write', long]])).toEqual([`write ${prefix}`]);
    expect(permissionsOf([['read', long, `${long}l`]])).toEqual([`read ${prefix}`]);
    expect(permissionsOf([['read', 'a', long]])).toEqual(['read \0..\0']);
  });

  it('many folders become the one above them, and others stay', () => {
    const locks = Array.from({ length: 500 }, (_, i): Use => ['write', `shop/locks/order-${i}/1`]);
    const permissions = permissionsOf([['read', 'config/shop/x'], ...locks, ['write', 'own/y']]);
    expect(permissions).toEqual([
      'read config/shop/..config/shop0',
      'write own/..own0',
      'write shop/locks/..shop/locks0',
    ]);
  });

  it('are all permitted, by a list that stays short', async () => {
    const key = fc.array(fc.constantFrom('a', 'b', '/', 'locks/', 'x\xff', '\0'), {
      minLength: 1,
      maxLength: 6,
    });
    const use = fc.tuple(fc.constantFrom('read' as const, 'write' as const), key, key, fc.boolean());
    await fc.assert(
      fc.property(fc.array(use, { maxLength: 60 }), (uses) => {
        const used = new UsedKeys(10);
        const all = uses.map(([type, from, to, isRange]) => {
          const bounds = rangeBounds(from.join(''), isRange ? to.join('') : '');
          used.add(bounds, type);
          return { type, bounds };
        });
        const permitted = { read: new IntervalSet(), write: new IntervalSet() };
        const permissions = used.permissions();
        for (const permission of permissions) {
          const { from, to } = rangeBounds(permission.key, permission.rangeEnd);
          if (permission.type !== 'write') permitted.read.add(from, to);
          if (permission.type !== 'read') permitted.write.add(from, to);
        }
        expect(permissions.length).toBeLessThanOrEqual(10);
        for (const { type, bounds } of all) {
          const isEmpty = bounds.to !== undefined && bounds.to <= bounds.from;
          expect(isEmpty || permitted[type].covers(bounds.from, bounds.to)).toBe(true);
        }
      }),
    );
  });
});

it('widens many lock names to their family, not to all locks', () => {
  const uses = Array.from({ length: 50 }, (_, id): Use => ['write', `locks/invoice%2F${id}/1f`]);
  expect(permissionsOf(uses, 20)).toEqual(['write locks/invoice%2F..locks/invoice%2G']);
});
