import { etcdserverpb, KvOperationReader } from '@conclave/protocol';
import { describe, expect, it } from 'vitest';
import { type KeySeek } from '../mvcc/interval-set.js';
import { SeededRandom } from '../platform/seeded-random.js';
import { AccessCheck } from './access-check.js';
import { MemoryBackend } from '../backend/memory-backend.js';
import { type Permission, type PermissionType } from './account.js';
import { AuthState } from './auth-state.js';
import { userCaller } from './caller.js';
import { LeaseWriters } from './lease-writers.js';
import { TouchedKeys } from './touched-keys.js';

const pb = etcdserverpb;
const letters = ['a', 'b', 'c', '\xff'];
const ends = ['', '\0'];
/** Keys and ends of all ranges below. */
const names = [...letters, ...letters.flatMap((first) => letters.map((second) => first + second))];
/**
 * Where two unions of such ranges differ, they differ in one of these keys: a range begins at a name, and a single
 * key ends right behind itself.
 */
const witnesses = [...names, ...names.map((name) => `${name}\0`)];

type Access = 'read' | 'write';

/** True when the range has the key, by the rules of etcd's requests. */
function has(key: string, end: string, witness: string): boolean {
  if (end === '') return witness === key;
  return witness >= key && (end === '\0' || witness < end);
}

/**
 * Looks at every key for itself. An empty range (its end is not above its key) needs the right for its key.
 */
function permits(permissions: readonly Permission[], access: Access, key: string, end: string): boolean {
  const isEmpty = end !== '' && end !== '\0' && end <= key;
  const touched = isEmpty ? [key] : witnesses.filter((witness) => has(key, end, witness));
  return touched.every((witness) =>
    permissions.some(
      ({ type, ...range }) => type.includes(access) && has(range.key, range.rangeEnd, witness),
    ),
  );
}

interface Need {
  readonly access: Access;
  readonly key: string;
  readonly end: string;
}

/** Makes random requests, and notes for each operation what it needs. */
class Requests {
  needs: Need[] = [];
  readonly leases = new Map<bigint, readonly string[]>([
    [1n, ['a', 'ab']],
    [2n, []],
    [3n, ['b']],
  ]);

  constructor(private readonly random: SeededRandom) {}

  private pick<T>(from: readonly T[]): T {
    return from[this.random.below(from.length)];
  }

  private chance(): boolean {
    return this.random.below(3) === 0;
  }

  private range(access: readonly Access[]): { key: Buffer; range_end: Buffer } {
    const key = this.pick(names);
    const end = this.chance() ? this.pick(names) : this.pick(ends);
    for (const each of access) this.needs.push({ access: each, key, end });
    return { key: Buffer.from(key, 'latin1'), range_end: Buffer.from(end, 'latin1') };
  }

  permissions(): Permission[] {
    return Array.from({ length: 1 + this.random.below(6) }, () => {
      const key = this.pick(names);
      const above = names.filter((name) => name > key);
      const rangeEnd = above.length > 0 && !this.chance() ? this.pick(above) : this.pick(ends);
      return { key, rangeEnd, type: this.pick<PermissionType>(['read', 'write', 'readwrite', 'readwrite']) };
    });
  }

  txn(depth: number): etcdserverpb.TxnRequest {
    const some = <T>(make: () => T): T[] => Array.from({ length: this.random.below(3) }, make);
    return pb.TxnRequest.fromPartial({
      compare: some(() => pb.Compare.fromPartial(this.range(['read']))),
      success: some(() => this.operation(depth)),
      failure: some(() => this.operation(depth)),
    });
  }

  private operation(depth: number): etcdserverpb.RequestOp {
    const kind = this.random.below(depth > 0 ? 4 : 3);
    if (kind === 3) return { request: { $case: 'request_txn', value: this.txn(depth - 1) } };
    if (kind === 0) {
      const value = pb.RangeRequest.fromPartial(this.range(['read']));
      return { request: { $case: 'request_range', value } };
    }
    const prev_kv = this.chance();
    const access: Access[] = prev_kv ? ['write', 'read'] : ['write'];
    if (kind === 1) {
      const value = pb.DeleteRangeRequest.fromPartial({ ...this.range(access), prev_kv });
      return { request: { $case: 'request_delete_range', value } };
    }
    const key = this.pick(names);
    for (const each of access) this.needs.push({ access: each, key, end: '' });
    const lease = this.chance() ? this.pick([...this.leases.keys()]) : 0n;
    for (const each of this.leases.get(lease) ?? []) this.needs.push({ access: 'write', key: each, end: '' });
    const value = pb.PutRequest.fromPartial({ key: Buffer.from(key, 'latin1'), prev_kv, lease });
    return { request: { $case: 'request_put', value } };
  }
}

function seekIn(keys: ReadonlyMap<bigint, readonly string[]>): (lease: bigint) => KeySeek {
  return (lease) => (from) => (keys.get(lease) ?? []).toSorted().find((key) => key >= from);
}

describe('the rights that a request needs', () => {
  it('are those of each of its keys, in 10,000 nested transactions', () => {
    const random = new SeededRandom(15);
    const outcomes = { allowed: 0, denied: 0 };
    for (let round = 0; round < 1_000; round++) {
      const requests = new Requests(random);
      const permissions = requests.permissions();
      const auth = new AuthState(new MemoryBackend());
      auth.setRole({ name: 'r', permissions });
      auth.setUser({ name: 'u', password: undefined, roles: ['r'], since: 0 });
      auth.setEnabled(true);
      const access = new AccessCheck(auth, new LeaseWriters(), seekIn(requests.leases));
      for (let each = 0; each < 10; each++) {
        requests.needs = [];
        const txn = requests.txn(2);
        const request = new KvOperationReader().txn(etcdserverpb.TxnRequest.encode(txn).finish());
        const refusal = access.refusalOf(userCaller('u', auth.revision), new TouchedKeys().txn(request));
        const isAllowed = requests.needs.every((need) =>
          permits(permissions, need.access, need.key, need.end),
        );
        expect(refusal?.reason, JSON.stringify({ permissions, needs: requests.needs })).toBe(
          isAllowed ? undefined : 'PermissionDenied',
        );
        outcomes[isAllowed ? 'allowed' : 'denied']++;
      }
    }
    // Both answers must be frequent, so that neither is right by accident.
    expect(Math.min(outcomes.allowed, outcomes.denied)).toBeGreaterThan(1_000);
  });

  it('for looking at a lease are those for reading each of its keys', () => {
    const auth = new AuthState(new MemoryBackend());
    auth.setRole({ name: 'r', permissions: [{ key: 'a', rangeEnd: 'b', type: 'read' }] });
    auth.setUser({ name: 'u', password: undefined, roles: ['r'], since: 0 });
    auth.setEnabled(true);
    const keys = new Map<bigint, readonly string[]>([
      [1n, ['a', 'ab']],
      [2n, ['a', 'b']],
      [3n, []],
    ]);
    const access = new AccessCheck(auth, new LeaseWriters(), seekIn(keys));
    const answers = [...keys.keys()].map((lease) => {
      const touched = new TouchedKeys();
      touched.readLeases.push(lease);
      return access.refusalOf(userCaller('u', auth.revision), touched)?.reason;
    });
    expect(answers).toEqual([undefined, 'PermissionDenied', undefined]);
  });

  it('cannot be passed by with an empty key', () => {
    const range = { key: '', rangeEnd: '\0' };
    expect(() => new TouchedKeys().range(range)).toThrow('key is not provided');
    expect(() => new TouchedKeys().put({ key: '', lease: 0n, prevKv: false })).toThrow('key is not provided');
  });
});
