import {
  type DeleteOperation,
  type Pieces,
  ProtocolError,
  type PutOperation,
  type TxnOperation,
} from '@conclave/protocol';
import { type ByteString } from '../backend/backend.js';
import { type Lessor } from '../lease/lessor.js';
import { rowsPerDelete } from '../mvcc/delete-cursor.js';
import { type LeaseChangeListener, type MvccStore, type WriteTxn } from '../mvcc/mvcc-store.js';
import { rangeBounds } from '../mvcc/range-bounds.js';
import { checkedRevision, type RangeSource } from '../mvcc/range-source.js';
import { type ApplyResult, emptyBody } from './apply-result.js';
import { type Effect, type Slices } from './effect.js';
import { OperationCounts } from './operation-counts.js';
import { queryOf } from './range-query.js';
import {
  deleteRangeBody,
  type OperationResponse,
  putBody,
  rangeBody,
  ResponseOperation,
  txnBody,
} from './response-body.js';
import { SliceBudget } from './slice-budget.js';
import { choosePath, type TxnPath } from './txn-path.js';

/** Applies put, delete and transactions to the store, and updates the leases of the keys. */
export class KvMachine {
  readonly counts = new OperationCounts();
  private readonly onLeaseChange: LeaseChangeListener;

  constructor(
    private readonly store: MvccStore,
    private readonly lessor: Lessor,
    /** Called when a key was attached to this lease. */
    attached: (lease: bigint) => void = () => undefined,
  ) {
    this.onLeaseChange = (key, from, to) => {
      if (from !== 0n) lessor.detach(from, key);
      if (to === 0n) return;
      lessor.attach(to, key);
      attached(to);
    };
  }

  /** @throws ProtocolError LeaseNotFound, KeyNotFound */
  put(put: PutOperation): Effect {
    this.checkLease(put.lease);
    if (put.ignoreValue || put.ignoreLease) this.checkExists(put.key);
    const txn = this.store.begin(this.onLeaseChange);
    const body = this.putIn(txn, put);
    return this.finish(txn, body);
  }

  *deleteRange(request: DeleteOperation): Slices<Effect> {
    const txn = this.store.begin(this.onLeaseChange);
    const body = yield* this.deleteIn(txn, request, new SliceBudget());
    return this.finish(txn, body);
  }

  /** Deletes keys that are detached from their lease already, in order and in one revision. */
  *deleteKeys(keys: Iterable<ByteString>): Slices<Effect> {
    const txn = this.store.begin();
    const budget = new SliceBudget();
    for (const key of keys) {
      if (budget.endsSlice()) yield;
      budget.spend(rowsPerDelete);
      this.counts.deletes++;
      txn.delete(key);
    }
    return this.finish(txn, emptyBody);
  }

  /** @throws ProtocolError LeaseNotFound, KeyNotFound, Compacted, FutureRev. Nothing was written then. */
  *txn(request: TxnOperation): Slices<Effect> {
    const budget = new SliceBudget();
    const path = yield* choosePath(this.store, request, budget);
    this.checkPuts(path);
    checkRanges(this.store, path);
    this.counts.txns++;
    const txn = this.store.begin(this.onLeaseChange);
    const body = yield* this.runPath(path, txn, txn, budget);
    return this.finish(txn, body);
  }

  /**
   * Evaluates a transaction that only reads. The revision of `source` must stay the same between the slices.
   * @throws ProtocolError like `txn`
   */
  *readTxn(request: TxnOperation, source: RangeSource, budget: SliceBudget): Slices<ApplyResult> {
    const path = yield* choosePath(source, request, budget);
    checkRanges(source, path);
    this.counts.txns++;
    const body = yield* this.runPath(path, source, undefined, budget);
    return { error: undefined, revision: source.currentRevision, body };
  }

  private finish(txn: WriteTxn, body: Pieces): Effect {
    const changes = txn.end();
    return { result: { error: undefined, revision: changes.revision, body }, changes };
  }

  private putIn(txn: WriteTxn, put: PutOperation): Uint8Array {
    const { counts } = this;
    const { key } = put;
    const previous = put.prevKv || put.ignoreValue ? txn.get(key) : undefined;
    const value = put.ignoreValue && previous !== undefined ? previous.value : put.value;
    const lease = put.ignoreLease ? (txn.head(key)?.lease ?? 0n) : put.lease;
    txn.put(key, value, lease);
    counts.puts++;
    counts.putBytes += key.length + value.length;
    return putBody(put.prevKv ? previous : undefined);
  }

  private *deleteIn(txn: WriteTxn, request: DeleteOperation, budget: SliceBudget): Slices<Pieces> {
    this.counts.deletes++;
    const cursor = txn.deleteSlices(rangeBounds(request.key, request.rangeEnd), request.prevKv);
    yield* budget.delete(cursor);
    return deleteRangeBody(cursor.deleted, cursor.previous);
  }

  private checkLease(lease: bigint): void {
    if (lease !== 0n && !this.lessor.has(lease)) throw ProtocolError.of('LeaseNotFound');
  }

  /** A put that keeps the value or the lease needs a key that has one. */
  private checkExists(key: ByteString): void {
    if (this.store.head(key) === undefined) throw ProtocolError.of('KeyNotFound');
  }

  /**
   * This method and `checkRanges` find every possible error before the first write. So a transaction is
   * applied completely or not at all. If there are several errors, the answer is the same as etcd's: errors
   * of puts come before those of ranges, and for one put a missing key comes before a missing lease. Outside
   * of transactions etcd has the other order.
   */
  private checkPuts({ steps }: TxnPath): void {
    for (const { kind, request } of steps) {
      if (kind === 'txn') this.checkPuts(request);
      if (kind !== 'put') continue;
      if (request.ignoreValue || request.ignoreLease) this.checkExists(request.key);
      this.checkLease(request.lease);
    }
  }

  /** @param txn Undefined for a transaction that only reads. */
  private *runPath(
    path: TxnPath,
    source: RangeSource,
    txn: WriteTxn | undefined,
    budget: SliceBudget,
  ): Slices<Pieces> {
    const responses: OperationResponse[] = [];
    for (const { kind, request } of path.steps) {
      let body: Pieces;
      if (kind === 'txn') body = yield* this.runPath(request, source, txn, budget);
      else if (kind === 'range') {
        this.counts.ranges++;
        body = rangeBody(yield* budget.range(source, queryOf(request)));
      } else if (kind === 'empty' || txn === undefined) throw ProtocolError.of('KeyNotFound');
      else body = kind === 'put' ? this.putIn(txn, request) : yield* this.deleteIn(txn, request, budget);
      responses.push({
        operation: responseOperations[kind],
        revision: kind === 'txn' ? 0 : source.currentRevision,
        body,
      });
    }
    return txnBody(path.succeeded, responses);
  }
}

const responseOperations = {
  range: ResponseOperation.Range,
  put: ResponseOperation.Put,
  delete: ResponseOperation.DeleteRange,
  txn: ResponseOperation.Txn,
} as const;

function checkRanges(source: RangeSource, { steps }: TxnPath): void {
  for (const { kind, request } of steps) {
    if (kind === 'txn') checkRanges(source, request);
    if (kind === 'range') checkedRevision(source, request.revision);
  }
}
