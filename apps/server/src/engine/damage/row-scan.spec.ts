import { Buffer } from 'node:buffer';
import { expect, it } from 'vitest';
import { encodeAccount } from '../auth/account.js';
import { MemoryBackend } from '../backend/memory-backend.js';
import { Lessor } from '../lease/lessor.js';
import { encodeLeaseId } from '../lease/lease-row.js';
import { MvccStore } from '../mvcc/mvcc-store.js';
import { SeededRandom } from '../platform/seeded-random.js';
import { type RowDigest } from '../replica/peer-transport.js';
import { digestRows, isSameDigest } from './row-digest.js';
import { findDamage, RowScan } from './row-scan.js';
import { type Flip, flipBit } from './testing/flip-bit.js';

class Store {
  readonly backend = new MemoryBackend();
  readonly mvcc = MvccStore.open(this.backend);
  readonly lessor = Lessor.recover(this.backend);

  constructor() {
    this.lessor.grant(1n, 60, 1);
  }

  /** Without a lease, deletes the key. */
  write(key: string, lease?: bigint): void {
    const txn = this.mvcc.begin((moved, _from, to) =>
      this.lessor[to === 0n ? 'detach' : 'attach'](1n, moved),
    );
    if (lease === undefined) txn.delete(key);
    else txn.put(key, Buffer.from('value'), lease);
    txn.end();
  }

  digest(): RowDigest {
    const steps = digestRows(this.backend, 1);
    for (let step = steps.next(); ; step = steps.next()) if (step.done === true) return step.value;
  }
}

it.each<Flip>([
  { table: 'log', key: 'b', part: 'key' },
  { table: 'log', key: 'b', part: 'value' },
  { table: 'head', key: 'b', part: 'key' },
  { table: 'head', key: 'b', part: 'value' },
  { table: 'lease', key: encodeLeaseId(1n), part: 'key' },
  { table: 'leaseKey', key: `${encodeLeaseId(1n)}b`, part: 'key' },
])('finds every flipped bit in a $part of $table', (flip) => {
  for (let bit = 0; bit < 256; bit++) {
    const store = new Store();
    for (const key of 'abcbd') store.write(key, 1n);
    flipBit(store.backend, { ...flip, bit });
    expect(findDamage(store.backend), `bit ${bit}`).not.toEqual([]);
  }
});

it('finds nothing while writes and compactions run between its steps', () => {
  const random = new SeededRandom(1);
  const store = new Store();
  for (let scans = 0; scans < 20; scans++) {
    const scan = new RowScan(store.backend);
    while (!scan.step()) {
      for (let at = 0; at < 60; at++)
        store.write(`k${random.below(900)}`, [undefined, 0n, 1n][random.below(3)]);
      if (random.below(6) === 0) store.mvcc.compact(store.mvcc.currentRevision - random.below(10));
      store.mvcc.compactSlice(1 + random.below(150));
    }
    expect([...scan.findings.problems, ...findDamage(store.backend)]).toEqual([]);
  }
});

it('digests the leases of every step', () => {
  const store = new Store();
  for (let id = 2n; id <= 4_100n; id++) store.lessor.grant(id, 60, 1);
  for (const id of [2_000n, 2_001n, 4_100n]) {
    const before = store.digest();
    flipBit(store.backend, { table: 'lease', key: encodeLeaseId(id), part: 'value' });
    expect(isSameDigest(before, store.digest())).toBe(false);
  }
});

it('tells a damaged token hash from a stored hash that was never rehashed', () => {
  const [slow, fast, damaged] = ['$2b$10$abc', '$2b$04$xyz', '$2b$04$xyy'].map((password) => {
    const store = new Store();
    const name = 'shop@prod/abc123';
    store.backend.put('meta', `auth/user/${name}`, encodeAccount({ name, password, roles: [], since: 2 }));
    return store.digest();
  });
  expect([isSameDigest(fast, slow), isSameDigest(fast, damaged)]).toEqual([true, false]);
});
