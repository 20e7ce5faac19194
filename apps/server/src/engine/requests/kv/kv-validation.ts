import {
  type DeleteOperation,
  type KvOperation,
  ProtocolError,
  type PutOperation,
  type TxnOperation,
} from '@conclave/protocol';
import { type ByteString } from '../../backend/backend.js';
import { IntervalSet } from '../../mvcc/interval-set.js';
import { type RangeQuery, SortOrder, SortTarget } from '../../mvcc/range-query.js';

/**
 * Checks a KV request before anything is proposed. Like the functions below, it throws the ProtocolError with
 * which etcd answers.
 */
export function validateQuery({ bounds, sortOrder = 0, sortTarget = 0 }: RangeQuery): void {
  validateRange(bounds.from, sortOrder, sortTarget);
}

function validateRange(key: ByteString, order: number, target: number): void {
  if (key === '') throw ProtocolError.of('EmptyKey');
  if (order < 0 || order > SortOrder.Descend) throw ProtocolError.of('InvalidSortOption');
  if (target < 0 || target > SortTarget.Value) throw ProtocolError.of('InvalidSortOption');
}

export function validatePut(put: PutOperation): void {
  if (put.keyLength === 0) throw ProtocolError.of('EmptyKey');
  if (put.ignoreValue && put.valueLength !== 0) throw ProtocolError.of('ValueProvided');
  if (put.ignoreLease && put.lease !== 0n) throw ProtocolError.of('LeaseProvided');
}

export function validateDeleteRange(request: DeleteOperation): void {
  if (request.key.length === 0) throw ProtocolError.of('EmptyKey');
}

/**
 * Checks a whole transaction, including nested ones. A transaction may have `maxOps` operations. A nested one
 * may have as many as its parent has left.
 */
export function validateTxn(request: TxnOperation, maxOps: number): void {
  validateOperations(request, maxOps);
  if (mayConflict(request.success)) validateDisjoint(request.success);
  if (mayConflict(request.failure)) validateDisjoint(request.failure);
}

/** A single operation conflicts with none, unless it is a transaction. */
function mayConflict(ops: readonly KvOperation[]): boolean {
  return ops.length > 1 || ops[0]?.kind === 'txn';
}

function validateOperations(request: TxnOperation, maxOps: number): void {
  const operations = Math.max(request.compare.length, request.success.length, request.failure.length);
  if (operations > maxOps) throw ProtocolError.of('TooManyOps');
  for (const compare of request.compare) {
    if (compare.key.length === 0) throw ProtocolError.of('EmptyKey');
  }
  for (const op of request.success) validateOperation(op, maxOps - operations);
  for (const op of request.failure) validateOperation(op, maxOps - operations);
}

function validateOperation({ kind, request }: KvOperation, maxOps: number): void {
  switch (kind) {
    case 'range':
      return validateRange(request.key, request.sortOrder, request.sortTarget);
    case 'put':
      return validatePut(request);
    case 'delete':
      return validateDeleteRange(request);
    case 'txn':
      return validateOperations(request, maxOps);
    default:
      throw ProtocolError.of('KeyNotFound');
  }
}

interface Writes {
  readonly puts: Set<ByteString>;
  readonly deletes: IntervalSet;
}

/**
 * Checks that within one branch no key is put twice, and that no key is both put and in a deleted range. The
 * two branches of a nested transaction exclude each other, so both may put the same key.
 *
 * etcd misses some conflicts, and these are accepted here, too: a put below a delete "from the key on", and a
 * nested put before a later delete beside it. The operations then take effect in order.
 */
function validateDisjoint(ops: readonly KvOperation[]): Writes {
  const writes: Writes = { puts: new Set(), deletes: new IntervalSet() };
  for (const { kind, request } of ops) {
    if (kind === 'delete') addDeleted(writes.deletes, request);
  }
  for (const { kind, request } of ops) {
    if (kind === 'txn') addNested(writes, request);
  }
  for (const { kind, request } of ops) {
    if (kind !== 'put') continue;
    addPut(writes, request.key);
  }
  return writes;
}

function addNested(writes: Writes, nested: TxnOperation): void {
  const success = validateDisjoint(nested.success);
  const failure = validateDisjoint(nested.failure);
  for (const key of success.puts) addPut(writes, key);
  for (const key of failure.puts) {
    if (!success.puts.has(key)) addPut(writes, key);
  }
  writes.deletes.addAll(success.deletes);
  writes.deletes.addAll(failure.deletes);
}

function addPut(writes: Writes, key: ByteString): void {
  if (writes.puts.has(key) || writes.deletes.has(key)) throw ProtocolError.of('DuplicateKey');
  writes.puts.add(key);
}

function addDeleted(deletes: IntervalSet, { key: start, rangeEnd: end }: DeleteOperation): void {
  // etcd finds no puts in a range with the end `\0` ("from the key on"), because that end is below every key.
  deletes.add(start, end === '' ? `${start}\0` : end);
}

/** True when neither branch of the transaction changes anything, whatever the result of its compares. */
export function isReadOnly(request: TxnOperation): boolean {
  return request.success.every(isReadOnlyOperation) && request.failure.every(isReadOnlyOperation);
}

function isReadOnlyOperation({ kind, request }: KvOperation): boolean {
  if (kind === 'txn') return isReadOnly(request);
  return kind === 'range';
}

/**
 * True when a read-only transaction may be answered from this member's own state. It must have ranges, and
 * all of them must be serializable. A transaction that has only compares is read linearizably. etcd treats it
 * as serializable, so its answer may be stale.
 */
export function isSerializable(request: TxnOperation): boolean {
  const ops = [...request.success, ...request.failure];
  return ops.length > 0 && ops.every(isSerializableOperation);
}

function isSerializableOperation({ kind, request }: KvOperation): boolean {
  if (kind === 'range') return request.serializable;
  return kind === 'txn' && isSerializable(request);
}
