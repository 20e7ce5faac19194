import { etcdserverpb, joined, type ProtocolErrorName } from '@conclave/protocol';
import { beforeEach, describe, expect, it } from 'vitest';
import { nobody } from '../auth/caller.js';
import { MemoryBackend } from '../backend/memory-backend.js';
import { Lessor } from '../lease/lessor.js';
import { MvccStore } from '../mvcc/mvcc-store.js';
import { type ApplyResult } from './apply-result.js';
import { CommandKind, encodeCommand, Proposer } from './command.js';
import { encodeCheckpoints, encodeExpiry } from './lease-payload.js';
import { StateMachine, type StateMachineListener } from './state-machine.js';

const proposer = new Proposer(1n, 1n);

const noListener: StateMachineListener = {
  changed: () => undefined,
  compacted: () => undefined,
  configured: () => expect.unreachable('no config entry is applied'),
  membersChanged: () => undefined,
  rightsChanged: () => undefined,
  loggedIn: () => undefined,
};

/** A state machine with a fresh store. It applies one command after another. */
class Machine {
  readonly backend = new MemoryBackend();
  readonly store = MvccStore.open(this.backend);
  readonly lessor = Lessor.recover(this.backend);
  readonly changed: string[] = [];
  readonly machine = new StateMachine(
    { backend: this.backend, store: this.store, lessor: this.lessor },
    { ...noListener, changed: (set) => this.changed.push(...set.changes.map((change) => change.key)) },
  );
  /** The number of slices that the last command took. */
  slices = 0;
  private index = 0;

  apply(kind: CommandKind, payload: Uint8Array, term = 1): ApplyResult {
    const entry = {
      index: ++this.index,
      term,
      kind: 'normal' as const,
      data: encodeCommand({ format: 1, kind, caller: nobody, payload }, proposer, this.index),
    };
    this.slices = 1;
    for (let result = this.machine.apply(entry); ; result = this.machine.apply(entry)) {
      if (result !== undefined) return result;
      this.slices++;
      expect(this.backend.applied.index).toBe(entry.index - 1);
    }
  }

  put(key: string, value = 'v', more: Partial<etcdserverpb.PutRequest> = {}): ApplyResult {
    const request = etcdserverpb.PutRequest.fromPartial({
      key: Buffer.from(key),
      value: Buffer.from(value),
      ...more,
    });
    return this.apply(CommandKind.Put, etcdserverpb.PutRequest.encode(request).finish());
  }

  grant(id: bigint): ApplyResult {
    return this.apply(
      CommandKind.LeaseGrant,
      etcdserverpb.LeaseGrantRequest.encode({ ID: id, TTL: 10n }).finish(),
    );
  }

  alarm(action: number, alarm: number): ApplyResult {
    return this.apply(
      CommandKind.Alarm,
      etcdserverpb.AlarmRequest.encode({ action, memberID: 1n, alarm }).finish(),
    );
  }

  keys(): string[] {
    return this.store.range({ bounds: { from: '', to: undefined, single: false } }).kvs.map((kv) => kv.key);
  }
}

function u64(value: bigint): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64BE(value);
  return bytes;
}

const reason = (result: ApplyResult): ProtocolErrorName | undefined => result.error?.reason;

describe('StateMachine', () => {
  let machine: Machine;
  beforeEach(() => {
    machine = new Machine();
  });

  it('moves the applied mark with every entry, even a refused or an empty one', () => {
    expect(machine.put('a').revision).toBe(2);
    expect(reason(machine.put('a', 'v', { lease: 7n }))).toBe('LeaseNotFound');
    expect(machine.backend.applied).toEqual({ index: 2, term: 1 });
    expect(machine.store.currentRevision).toBe(2);
    machine.machine.apply({ index: 3, term: 2, kind: 'normal', data: new Uint8Array() });
    expect(machine.backend.applied).toEqual({ index: 3, term: 2 });
  });

  it('refuses an entry out of order, and stops at an unreadable one', () => {
    const data = encodeCommand(
      { format: 1, kind: CommandKind.Put, caller: nobody, payload: new Uint8Array() },
      proposer,
      1,
    );
    expect(() => machine.machine.apply({ index: 2, term: 1, kind: 'normal', data })).toThrow(
      'entry 2 follows 0',
    );
    expect(() =>
      machine.machine.apply({ index: 1, term: 1, kind: 'normal', data: new Uint8Array(3) }),
    ).toThrow('shorter');
  });

  it('deletes the keys of a revoked lease in one revision, and calls back those who waited for that', () => {
    machine.grant(7n);
    machine.put('b', 'v', { lease: 7n });
    machine.put('a', 'v', { lease: 7n });
    machine.put('c', 'v', { lease: 7n });
    machine.put('c', 'v');
    let revoked = 0;
    machine.machine.whenRevoked(7n, () => revoked++);
    machine.changed.length = 0;
    const result = machine.apply(
      CommandKind.LeaseRevoke,
      etcdserverpb.LeaseRevokeRequest.encode({ ID: 7n }).finish(),
    );
    expect(result.revision).toBe(6);
    expect(machine.changed).toEqual(['a', 'b']);
    expect([machine.keys(), revoked]).toEqual([['c'], 1]);
    machine.machine.whenRevoked(7n, () => revoked++);
    expect(revoked).toBe(2);
  });

  it('applies an expiry only in the term of the leader that decided it', () => {
    machine.grant(7n);
    machine.put('a', 'v', { lease: 7n });
    machine.apply(CommandKind.LeaseExpire, encodeExpiry({ term: 1, appliedIndex: 9 }, 7n), 2);
    expect(machine.keys()).toEqual(['a']);
    machine.apply(CommandKind.LeaseExpire, encodeExpiry({ term: 2, appliedIndex: 9 }, 7n), 2);
    expect(machine.keys()).toEqual([]);
    expect(
      reason(machine.apply(CommandKind.LeaseExpire, encodeExpiry({ term: 2, appliedIndex: 9 }, 7n), 2)),
    ).toBeUndefined();
  });

  it('applies no expiry or checkpoint to a later lease with the same id', () => {
    const { lessor } = machine;
    machine.grant(7n);
    const known = { term: 1, appliedIndex: machine.backend.applied.index };
    machine.apply(CommandKind.LeaseRevoke, etcdserverpb.LeaseRevokeRequest.encode({ ID: 7n }).finish());
    machine.grant(7n);
    machine.put('a', 'v', { lease: 7n });
    const remainders = [{ id: 7n, remainingSeconds: 3 }];
    machine.apply(CommandKind.LeaseCheckpoint, encodeCheckpoints(known, remainders));
    machine.apply(CommandKind.LeaseExpire, encodeExpiry(known, 7n));
    expect([machine.keys(), lessor.get(7n)?.checkpointSeconds]).toEqual([['a'], undefined]);
    lessor.reload();
    machine.apply(CommandKind.LeaseExpire, encodeExpiry(known, 7n));
    expect(machine.keys()).toEqual(['a']);
    const now = { term: 1, appliedIndex: machine.backend.applied.index };
    machine.apply(CommandKind.LeaseCheckpoint, encodeCheckpoints(now, remainders));
    expect(lessor.get(7n)?.checkpointSeconds).toBe(3);
    machine.apply(CommandKind.LeaseExpire, encodeExpiry(now, 7n));
    expect(machine.keys()).toEqual([]);
  });

  it('applies the lease commands of earlier versions, which name no entry', () => {
    machine.grant(7n);
    machine.put('a', 'v', { lease: 7n });
    const checkpoint = Buffer.concat([u64(1n), u64(7n), u64(4n)]);
    machine.apply(CommandKind.LeaseCheckpoint, checkpoint);
    expect(machine.lessor.get(7n)?.checkpointSeconds).toBe(4);
    machine.apply(CommandKind.LeaseExpire, Buffer.concat([u64(1n), u64(7n)]));
    expect(machine.keys()).toEqual([]);
  });

  it('applies a huge delete in slices, as one revision and in one boundary', () => {
    for (let first = 0; first < 2_500; first++) machine.put(`k/${String(first).padStart(5, '0')}`);
    const before = machine.store.currentRevision;
    const request = etcdserverpb.DeleteRangeRequest.fromPartial({
      key: Buffer.from('k/'),
      range_end: Buffer.from('k0'),
    });
    const result = machine.apply(
      CommandKind.DeleteRange,
      etcdserverpb.DeleteRangeRequest.encode(request).finish(),
    );
    expect(machine.slices).toBeGreaterThan(2);
    expect(result.revision).toBe(before + 1);
    expect(machine.keys()).toEqual([]);
  });

  it('revokes a lease with many keys in slices, as one revision', () => {
    machine.grant(7n);
    for (let number = 0; number < 2_048; number++) machine.put(`k/${number}`, 'v', { lease: 7n });
    const { revision } = machine.put('other');
    const result = machine.apply(
      CommandKind.LeaseRevoke,
      etcdserverpb.LeaseRevokeRequest.encode({ ID: 7n }).finish(),
    );
    expect([machine.slices, result.revision]).toEqual([7, revision + 1]);
    expect([machine.keys(), machine.lessor.attachments]).toEqual([['other'], 0]);
  });

  it.each([
    ['many keys', 1_500, 1],
    ['large values', 20, 200_000],
  ])('reads and deletes %s within a transaction in slices', (_name, keys, bytes) => {
    for (let number = 0; number < keys; number++) machine.put(`k/${number}`, 'v'.repeat(bytes));
    const all = { key: Buffer.from('k/'), range_end: Buffer.from('k0') };
    const request = etcdserverpb.TxnRequest.fromPartial({
      success: [
        { request: { $case: 'request_range', value: all } },
        { request: { $case: 'request_delete_range', value: { ...all, prev_kv: true } } },
        { request: { $case: 'request_range', value: all } },
      ],
    });
    const { body } = machine.apply(CommandKind.Txn, etcdserverpb.TxnRequest.encode(request).finish());
    const found = etcdserverpb.TxnResponse.decode(joined(body)).responses.map(({ response }) => {
      const { kvs = [], prev_kvs: previous = [] } = response?.value as Partial<
        etcdserverpb.RangeResponse & etcdserverpb.DeleteRangeResponse
      >;
      return new Set(
        [...kvs, ...previous].filter(({ value }) => value.length === bytes).map(({ key }) => key.toString()),
      ).size;
    });
    expect(found).toEqual([keys, keys, 0]);
    expect(machine.slices).toBeGreaterThan(5);
  });

  it('chains a result alike, however it is cut into pieces', () => {
    const bytes = Buffer.from('a result');
    const [whole, cut, other] = [
      bytes,
      [bytes.subarray(0, 3), new Uint8Array(0), bytes.subarray(3)],
      [bytes.subarray(3)],
    ].map((body) => {
      const { chains } = new Machine().machine;
      chains.fold(
        { index: 1, term: 1, kind: 'normal', data: bytes },
        { error: undefined, revision: 2, body },
      );
      return chains.at(1)?.results;
    });
    expect([cut === whole, other === whole]).toEqual([true, false]);
  });

  it('refuses writes that grow under a NOSPACE alarm until it is disarmed, and everything under CORRUPT', () => {
    const { ACTIVATE, DEACTIVATE } = etcdserverpb.AlarmRequest_AlarmAction;
    const { NOSPACE, CORRUPT } = etcdserverpb.AlarmType;
    machine.put('a');
    machine.alarm(ACTIVATE, NOSPACE);
    const remove = etcdserverpb.DeleteRangeRequest.encode(
      etcdserverpb.DeleteRangeRequest.fromPartial({ key: Buffer.from('a') }),
    ).finish();
    expect([reason(machine.put('b')), reason(machine.grant(1n))]).toEqual(['NoSpace', 'NoSpace']);
    expect(reason(machine.apply(CommandKind.DeleteRange, remove))).toBeUndefined();
    machine.alarm(DEACTIVATE, NOSPACE);
    expect(reason(machine.put('b'))).toBeUndefined();
    machine.alarm(ACTIVATE, CORRUPT);
    expect(reason(machine.apply(CommandKind.DeleteRange, remove))).toBe('Corrupt');
  });

  it('has members, alarms and version again after its store was reopened', () => {
    const member = etcdserverpb.Member.fromPartial({ ID: 5n, name: 'm', clientURLs: ['http://127.0.0.1:1'] });
    machine.apply(CommandKind.MemberAttributes, etcdserverpb.Member.encode(member).finish());
    machine.apply(CommandKind.ClusterVersion, Buffer.from('3.6.0'));
    machine.alarm(etcdserverpb.AlarmRequest_AlarmAction.ACTIVATE, etcdserverpb.AlarmType.NOSPACE);
    const { backend } = machine;
    const parts = { backend, store: MvccStore.open(backend), lessor: Lessor.recover(backend) };
    const { cluster } = new StateMachine(parts, noListener);
    expect(cluster.members).toEqual([member]);
    expect(cluster.version).toBe('3.6.0');
    expect(cluster.isRaised(etcdserverpb.AlarmType.NOSPACE)).toBe(true);
  });
});
