import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import * as pb from './generated/rpc.js';
import {
  type Comparison,
  type KeySpan,
  type KvOperation,
  type RangeOperation,
  type TxnOperation,
} from './kv-operation.js';
import { KvOperationReader } from './kv-operation-reader.js';
import { bytes, int64 } from './messages.fixture.js';

const numRuns = process.env['CONCLAVE_FULL'] === '1' ? 50_000 : 1_000;
const operands = ['version', 'create_revision', 'mod_revision', 'value', 'lease'] as const;
const flag = fc.boolean();
const choice = fc.integer({ min: -1, max: 5 });
const span = { key: bytes(4), range_end: bytes(4) };
const oneOf = <C extends string, V>($case: C, value: fc.Arbitrary<V>) =>
  value.map((given) => ({ $case, value: given }));

const deletion = fc.record({ ...span, prev_kv: flag });
const put = fc.record({
  key: bytes(4),
  value: bytes(4),
  lease: int64,
  prev_kv: flag,
  ignore_value: flag,
  ignore_lease: flag,
});
const range = fc.record({
  ...{ ...span, limit: int64, revision: int64, sort_order: choice, sort_target: choice },
  ...{ serializable: flag, keys_only: flag, count_only: flag },
  ...{
    min_mod_revision: int64,
    max_mod_revision: int64,
    min_create_revision: int64,
    max_create_revision: int64,
  },
});
const operand = fc.oneof(
  ...operands.map((name) => (name === 'value' ? oneOf(name, bytes(4)) : oneOf(name, int64))),
);
const compare = fc.record({
  ...span,
  result: choice,
  target: choice,
  target_union: fc.option(operand, { nil: undefined }),
});

function txn(depth: number): fc.Arbitrary<pb.TxnRequest> {
  const nested = depth === 0 ? fc.constant(undefined) : oneOf('request_txn', txn(depth - 1));
  const request = fc.oneof(
    oneOf('request_range', range),
    oneOf('request_put', put),
    oneOf('request_delete_range', deletion),
    nested,
  );
  const branch = fc.array(fc.record({ request }), { maxLength: 2 });
  return fc.record({ compare: fc.array(compare, { maxLength: 2 }), success: branch, failure: branch });
}

const counter = (value: bigint): number => Math.min(Math.max(0, Number(value)), Number.MAX_SAFE_INTEGER);

function spanOf({ key, range_end }: { key: Buffer; range_end: Buffer }): KeySpan {
  return { key: key.toString('latin1'), rangeEnd: range_end.toString('latin1') };
}

function rangeOf(given: pb.RangeRequest): RangeOperation {
  return {
    ...spanOf(given),
    limit: counter(given.limit),
    revision: counter(given.revision),
    sortOrder: given.sort_order,
    sortTarget: given.sort_target,
    serializable: given.serializable,
    keysOnly: given.keys_only,
    countOnly: given.count_only,
    minModRevision: counter(given.min_mod_revision),
    maxModRevision: counter(given.max_mod_revision),
    minCreateRevision: counter(given.min_create_revision),
    maxCreateRevision: counter(given.max_create_revision),
  };
}

function operationOf({ request }: pb.RequestOp): KvOperation {
  if (request === undefined) return { kind: 'empty', request };
  const { $case, value: given } = request;
  if ($case === 'request_txn') return { kind: 'txn', request: txnOf(given) };
  if ($case === 'request_range') return { kind: 'range', request: rangeOf(given) };
  if ($case === 'request_delete_range')
    return { kind: 'delete', request: { ...spanOf(given), prevKv: given.prev_kv } };
  const { key, value, lease, prev_kv: prevKv, ignore_value: ignoreValue, ignore_lease: ignoreLease } = given;
  const content = { key: key.toString('latin1'), keyLength: key.length, value, valueLength: value.length };
  return { kind: 'put', request: { ...content, lease, prevKv, ignoreValue, ignoreLease } };
}

function comparisonOf({ result, target, target_union: union, ...keys }: pb.Compare): Comparison {
  const given = union !== undefined && operands.indexOf(union.$case) === Number(target) ? union.value : 0n;
  const [number, value] = typeof given === 'bigint' ? [given, new Uint8Array(0)] : [0n, given];
  return { ...spanOf(keys), result, target, number, value };
}

function txnOf({ compare: compares, success, failure }: pb.TxnRequest): TxnOperation {
  return {
    compare: compares.map(comparisonOf),
    success: success.map(operationOf),
    failure: failure.map(operationOf),
  };
}

function outcomeOf(read: () => unknown): unknown {
  try {
    return read();
  } catch (error) {
    return String(error);
  }
}

/** Messages of which up to three bytes were replaced. */
function damaged(messages: fc.Arbitrary<Uint8Array>): fc.Arbitrary<Buffer> {
  return fc
    .tuple(messages, fc.array(fc.tuple(fc.nat(), fc.nat(255)), { maxLength: 3 }))
    .map(([message, changes]) => {
      const copy = Buffer.from(message);
      for (const [at, byte] of changes) copy[at % copy.length] = byte;
      return copy;
    });
}

describe('KvOperationReader reads and refuses what the generated decoder does', () => {
  const reader = new KvOperationReader();
  const behindHeader = (message: Uint8Array): Buffer => Buffer.concat([Buffer.of(1, 2), message]);
  const expectSameTxn = (message: Uint8Array): void => {
    expect(outcomeOf(() => reader.txn(behindHeader(message), 2))).toEqual(
      outcomeOf(() => txnOf(pb.TxnRequest.decode(message))),
    );
  };

  it('of transactions, whole and damaged', async () => {
    const messages = txn(1).map((given) => pb.TxnRequest.encode(given).finish());
    await fc.assert(fc.property(damaged(messages), expectSameTxn), { numRuns, seed: 1 });
  });

  it('of transactions that are nested at any depth', () => {
    let request = pb.TxnRequest.fromPartial({});
    for (let depth = 0; depth < 60; depth++) {
      request = {
        compare: [],
        success: [{ request: { $case: 'request_txn', value: request } }],
        failure: [],
      };
      expectSameTxn(pb.TxnRequest.encode(request).finish());
    }
  });

  it('of deletes, whole and damaged', async () => {
    const messages = deletion.map((given) => pb.DeleteRangeRequest.encode(given).finish());
    const run = fc.property(damaged(messages), (message) => {
      const expected = outcomeOf(
        () =>
          operationOf({
            request: { $case: 'request_delete_range', value: pb.DeleteRangeRequest.decode(message) },
          }).request,
      );
      expect(outcomeOf(() => reader.deleteRange(behindHeader(message), 2))).toEqual(expected);
    });
    await fc.assert(run, { numRuns, seed: 2 });
  });
});
