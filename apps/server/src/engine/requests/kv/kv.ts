import {
  etcdserverpb,
  type KvOperation,
  KvOperationReader,
  ProtocolError,
  PutFields,
  type TxnOperation,
  TxnSize,
} from '@conclave/protocol';
import { CommandKind } from '../../apply/command.js';
import { LastDecoded } from '../../apply/last-decoded.js';
import { nobody } from '../../auth/caller.js';
import { TouchedKeys } from '../../auth/touched-keys.js';
import { asProtocolError, decodeRequest } from '../decode.js';
import {
  isReadOnly,
  isSerializable,
  validateDeleteRange,
  validatePut,
  validateTxn,
} from './kv-validation.js';
import { type Reply, type RequestCaller, type UnaryMethod } from '../method.js';
import { type MethodDefinition } from '../method-definition.js';
import { type RangeTurns } from './range-turns.js';
import { rangeCalls, rangeMethod, touchedByRange } from './range.js';
import { rangeStreamMethod } from './range-stream.js';
import { checkAgainstDamage } from './damage-check.js';
import { type MemberComponents } from '../member-components.js';
import { readTxn } from './read-txn.js';
import { type SpaceQuota } from '../space/space-quota.js';
import { proposeAndReply, unary } from '../unary.js';

const putFields = new PutFields();
const putDecoder = { decode: (bytes: Uint8Array) => putFields.read(bytes) };
const puts = new LastDecoded((bytes) => decodeRequest(putDecoder, bytes));
const reader = new KvOperationReader();
const deleteDecoder = { decode: (bytes: Uint8Array) => reader.deleteRange(bytes) };
const deletes = new LastDecoded((bytes) => decodeRequest(deleteDecoder, bytes));
const txnDecoder = { decode: (bytes: Uint8Array) => reader.txn(bytes) };
const txns = new LastDecoded((bytes) => decodeRequest(txnDecoder, bytes));
const txnSize = new TxnSize();
/**
 * The operations of larger transactions are counted before these are decoded. Decoding 100,000 operations takes so
 * long that everybody else would wait for the refusal.
 */
const countedFrom = 65_536;
/** Writes are accepted only by voters whose data is sound, and need a leader. */
const write = { onLearner: false, inDoubt: false, needsLeader: true } as const;

/** The KV service (etcd v3, "KV"). A proposal has the bytes of the request unchanged. */
export const kvMethods: readonly MethodDefinition[] = [
  {
    path: '/etcdserverpb.KV/Range',
    json: ['kv/range'],
    // The Cluster page needs the user's session.
    outOfService: 'own center',
    onLearner: true,
    inDoubt: false,
    needsLeader: isLinearizableRange,
    access: touchedByRange,
    create: (parts, _quota, turns) => rangeMethod(parts, turns),
  },
  {
    path: '/etcdserverpb.KV/RangeStream',
    json: [],
    onLearner: true,
    inDoubt: false,
    needsLeader: isLinearizableRange,
    access: touchedByRange,
    create: rangeStreamMethod,
  },
  {
    path: '/etcdserverpb.KV/Put',
    json: ['kv/put'],
    ...write,
    access: (bytes) => new TouchedKeys().put(puts.of(bytes)),
    create: putMethod,
  },
  {
    path: '/etcdserverpb.KV/DeleteRange',
    json: ['kv/deleterange'],
    ...write,
    access: (bytes) => new TouchedKeys().deleteRange(deletes.of(bytes)),
    create: deleteRangeMethod,
  },
  {
    path: '/etcdserverpb.KV/Txn',
    json: ['kv/txn'],
    onLearner: false,
    inDoubt: false,
    needsLeader: (bytes) => {
      const request = txns.of(bytes);
      return !(isReadOnly(request) && isSerializable(request));
    },
    access: (bytes, _caller, { limits }) => new TouchedKeys().txn(txnOf(bytes, limits.maxTxnOps)),
    create: txnMethod,
  },
  {
    path: '/etcdserverpb.KV/Compact',
    json: ['kv/compaction'],
    ...write,
    access: 'administrator',
    create: (parts) => unary((bytes, reply, context) => compact(parts, bytes, reply, context)),
  },
];

function isLinearizableRange(bytes: Uint8Array): boolean {
  return !rangeCalls.of(bytes).serializable;
}

function putMethod(parts: MemberComponents, quota: SpaceQuota): UnaryMethod {
  return unary(
    (bytes, reply, context) => {
      const fields = puts.of(bytes);
      validatePut(fields);
      propose(parts, context, CommandKind.Put, bytes, quota.admit(context, fields, reply));
    },
    { readsAtOnce: true },
  );
}

export function deleteRangeMethod(parts: MemberComponents): UnaryMethod {
  return unary(
    (bytes, reply, context) => {
      validateDeleteRange(deletes.of(bytes));
      propose(parts, context, CommandKind.DeleteRange, bytes, reply);
    },
    { readsAtOnce: true },
  );
}

export function txnMethod(parts: MemberComponents, quota: SpaceQuota, turns: RangeTurns): UnaryMethod {
  return unary((bytes, reply, context) => {
    const { maxTxnOps } = parts.limits;
    const request = txnOf(bytes, maxTxnOps);
    validateTxn(request, maxTxnOps);
    if (isReadOnly(request)) return readTxn(parts, turns, { request, bytes: bytes.length, context, reply });
    propose(parts, context, CommandKind.Txn, bytes, quota.admit(context, request, reply));
  });
}

/** @throws ProtocolError TooManyOps */
function txnOf(bytes: Uint8Array, maxTxnOps: number): TxnOperation {
  if (bytes.length > countedFrom && txnSize.exceeds(bytes, maxTxnOps)) throw ProtocolError.of('TooManyOps');
  return txns.of(bytes);
}

function operationOf(kind: CommandKind, bytes: Uint8Array): KvOperation {
  if (kind === CommandKind.Txn) return { kind: 'txn', request: txns.of(bytes) };
  if (kind === CommandKind.DeleteRange) return { kind: 'delete', request: deletes.of(bytes) };
  return { kind: 'put', request: puts.of(bytes) };
}

/** Never throws, because the quota counts a write as pending until `reply` is called. */
function propose(
  parts: MemberComponents,
  context: RequestCaller,
  kind: CommandKind,
  bytes: Uint8Array,
  reply: Reply,
): void {
  if (bytes.length > parts.limits.maxRequestBytes)
    return reply(ProtocolError.of('RequestTooLarge'), undefined);
  const { damage } = parts.store.view;
  try {
    if (damage.extent !== undefined) checkAgainstDamage(damage, operationOf(kind, bytes));
  } catch (error) {
    return reply(asProtocolError(error), undefined);
  }
  proposeAndReply(parts, context, kind, bytes, reply);
}

/**
 * Proposes a compaction. With `physical`, the response waits until the compacted history is removed from the
 * file.
 */
function compact(parts: MemberComponents, bytes: Uint8Array, reply: Reply, context: RequestCaller): void {
  const request = decodeRequest(etcdserverpb.CompactionRequest, bytes);
  context.wasPassedOn = true;
  parts.replica.propose(context.caller ?? nobody, CommandKind.Compact, bytes, (error, result) => {
    if (error !== undefined || result === undefined) return reply(error, undefined);
    const answer = (damage?: Error): void =>
      damage === undefined
        ? reply(undefined, parts.header.before(result.revision, result.body))
        : reply(asProtocolError(damage), undefined);
    if (request.physical) parts.compactor.whenDone(answer);
    else answer();
  });
}
