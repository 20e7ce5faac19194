import { etcdserverpb as pb } from '@conclave/protocol';
import { folder, keyOf, prefixOf } from './keys.js';

/** A request that is sent again and again. */
export interface MixShape {
  readonly name: string;
  readonly path: string;
  readonly message: Uint8Array;
  readonly floor: number;
  /** By default there are 100 connections with one stream each. */
  readonly connections?: number;
  readonly streams?: number;
}

/** What has to exist before the requests are sent. */
export interface Prepared {
  readonly lease: bigint;
  /** A revision before the newest one, at which all keys exist. */
  readonly revision: bigint;
}

export const readFloor = 5;
export const prefixFloor = 3;
export const otherFloor = 2;
const streamsFloor = 3.5;
const keyLengths = [10, 200, 1_000];
const valueLengths = [
  ['10 bytes', 10],
  ['10 KB', 10_000],
  ['100 KB', 100_000],
] as const;

function keyOfLength(bytes: number): Buffer {
  return Buffer.from(`${folder}/`.padEnd(bytes, 'z'));
}

function valued(bytes: number): pb.PutRequest {
  const key = Buffer.from(`${folder}/value-of-${bytes}`);
  return pb.PutRequest.fromPartial({ key, value: Buffer.alloc(bytes, 0x62) });
}

const locked = Buffer.from(`${folder}/lock`);
const counted = pb.PutRequest.fromPartial({ key: Buffer.from(`${folder}/counter`), value: Buffer.from('7') });

/** The keys that single requests ask for. */
export const singleKeys: readonly pb.PutRequest[] = [
  ...keyLengths.map((bytes) =>
    pb.PutRequest.fromPartial({ key: keyOfLength(bytes), value: Buffer.alloc(256, 0x61) }),
  ),
  ...valueLengths.map(([, bytes]) => valued(bytes)),
  pb.PutRequest.fromPartial({ key: locked, value: Buffer.alloc(32, 0x61) }),
  counted,
];

export function mixShapes(prepared: Prepared): readonly MixShape[] {
  return [...reads(prepared), ...prefixReads(prepared), ...transactions(), ...writes(prepared)];
}

function range(name: string, fields: Partial<pb.RangeRequest>, floor: number): MixShape {
  const message = pb.RangeRequest.encode(pb.RangeRequest.fromPartial(fields)).finish();
  return { name, path: '/etcdserverpb.KV/Range', message, floor };
}

function reads({ revision }: Prepared): MixShape[] {
  const key = keyOf(12_345);
  return [
    range('get', { key }, readFloor),
    { ...range('get, 1 connection', { key }, otherFloor), connections: 1 },
    { ...range('get, 4 connections of 50 streams', { key }, readFloor), connections: 4, streams: 50 },
    range('get, serializable', { key, serializable: true }, readFloor),
    range('get at an earlier revision', { key, revision }, readFloor),
    range('get, count only', { key, count_only: true }, readFloor),
    ...keyLengths.map((bytes) => range(`get, key of ${bytes} bytes`, { key: keyOfLength(bytes) }, readFloor)),
    ...valueLengths.map(([text, bytes]) =>
      range(`get, value of ${text}`, { key: valued(bytes).key }, readFloor),
    ),
  ];
}

function prefixReads({ revision }: Prepared): MixShape[] {
  const hundred = prefixOf(12_345, 100);
  const { DESCEND } = pb.RangeRequest_SortOrder;
  const { MOD } = pb.RangeRequest_SortTarget;
  const sorted = { ...hundred, sort_order: DESCEND, sort_target: MOD };
  return [
    range('prefix of 10 keys', prefixOf(12_345, 10), prefixFloor),
    range('prefix of 100 keys', hundred, prefixFloor),
    range('prefix of 1,000 keys', prefixOf(12_345, 1000), prefixFloor),
    range('prefix of 100 keys, keys only', { ...hundred, keys_only: true }, prefixFloor),
    range('prefix of 100 keys, count only', { ...hundred, count_only: true }, prefixFloor),
    range('prefix of 100 keys, limit 10', { ...hundred, limit: 10n }, prefixFloor),
    range('prefix of 100 keys, the last changed first', sorted, prefixFloor),
    range('prefix of 100 keys, the last changed one', { ...sorted, limit: 1n }, prefixFloor),
    range('prefix of 100 keys, serializable', { ...hundred, serializable: true }, prefixFloor),
    range('prefix of 100 keys at an earlier revision', { ...hundred, revision }, prefixFloor),
  ];
}

function put(fields: Partial<pb.PutRequest>): pb.RequestOp {
  return { request: { $case: 'request_put', value: pb.PutRequest.fromPartial(fields) } };
}

function txn(name: string, fields: Partial<pb.TxnRequest>): MixShape {
  const message = pb.TxnRequest.encode(pb.TxnRequest.fromPartial(fields)).finish();
  return { name, path: '/etcdserverpb.KV/Txn', message, floor: otherFloor };
}

function transactions(): MixShape[] {
  const { EQUAL, GREATER } = pb.Compare_CompareResult;
  const { CREATE, VALUE } = pb.Compare_CompareTarget;
  const exists = pb.Compare.fromPartial({
    ...{ key: locked, result: GREATER, target: CREATE },
    target_union: { $case: 'create_revision', value: 0n },
  });
  const isSame = pb.Compare.fromPartial({
    ...{ key: counted.key, result: EQUAL, target: VALUE },
    target_union: { $case: 'value', value: counted.value },
  });
  const get: pb.RequestOp = {
    request: { $case: 'request_range', value: pb.RangeRequest.fromPartial({ key: locked }) },
  };
  const value = Buffer.alloc(256, 0x61);
  const twenty = Array.from({ length: 20 }, (_, at) => put({ key: keyOf(at), value }));
  return [
    txn('transaction of a lock: compare, put, get', {
      compare: [exists],
      success: [put({ key: locked, value }), get],
    }),
    txn('compare and set', { compare: [isSame], success: [put(counted)] }),
    txn('transaction of 20 puts', { success: twenty }),
  ];
}

function writes({ lease }: Prepared): MixShape[] {
  const encoded = (fields: Partial<pb.PutRequest>): Uint8Array =>
    pb.PutRequest.encode(pb.PutRequest.fromPartial(fields)).finish();
  const [path, key, value] = ['/etcdserverpb.KV/Put', keyOf(99), Buffer.alloc(256, 0x61)];
  const grant = pb.LeaseGrantRequest.encode({ ID: 0n, TTL: 600n }).finish();
  const renewal = pb.LeaseKeepAliveRequest.encode({ ID: lease }).finish();
  const plain = { path, message: encoded({ key, value }), floor: otherFloor };
  return [
    { ...plain, name: 'put' },
    { ...plain, name: 'put, 4 connections of 50 streams', connections: 4, streams: 50, floor: streamsFloor },
    { ...plain, name: 'put, 1 connection', connections: 1 },
    { name: 'put with a lease', path, message: encoded({ key, value, lease }), floor: otherFloor },
    ...valueLengths.map(([text, bytes]) => {
      return { name: `put, value of ${text}`, path, message: encoded(valued(bytes)), floor: otherFloor };
    }),
    { name: 'lease grant', path: '/etcdserverpb.Lease/LeaseGrant', message: grant, floor: otherFloor },
    {
      name: 'lease renewal',
      path: '/etcdserverpb.Lease/LeaseKeepAlive',
      message: renewal,
      floor: otherFloor,
    },
  ];
}
