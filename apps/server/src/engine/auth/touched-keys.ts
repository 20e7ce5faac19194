import {
  type DeleteOperation,
  type KeySpan,
  type KvOperation,
  ProtocolError,
  type TxnOperation,
} from '@conclave/protocol';
import { type ByteString } from '../backend/backend.js';
import { type RangeBounds, rangeBounds } from '../mvcc/range-bounds.js';

/** The fields of a put that decide about the rights for it. */
export interface TouchingPut {
  readonly key: ByteString;
  readonly lease: bigint;
  readonly prevKv: boolean;
}

/**
 * All keys and leases that a request touches. Its user needs a right for each of them.
 *
 * This is the only place that finds them, for every kind of request. A request is refused when it has an empty
 * key, so that no rule below can be passed by with one.
 */
export class TouchedKeys {
  readonly read: RangeBounds[] = [];
  readonly written: RangeBounds[] = [];
  /** The user must be allowed to write every key that is attached to these leases. */
  readonly leases: bigint[] = [];
  /** The user must be allowed to read every key that is attached to these leases. */
  readonly readLeases: bigint[] = [];

  /** Reads the keys within these bounds. */
  bounds(bounds: RangeBounds): this {
    this.read.push(bounds);
    return this;
  }

  range(span: KeySpan): this {
    this.read.push(boundsOf(span));
    return this;
  }

  /**
   * A put with a lease joins its key to the other keys of the lease, which end with it. So it needs the right
   * to write them, too.
   */
  put({ key, lease, prevKv }: TouchingPut): this {
    if (key === '') throw ProtocolError.of('EmptyKey');
    const bounds = rangeBounds(key, '');
    this.written.push(bounds);
    if (prevKv) this.read.push(bounds);
    if (lease !== 0n) this.leases.push(lease);
    return this;
  }

  deleteRange(request: DeleteOperation): this {
    const bounds = boundsOf(request);
    this.written.push(bounds);
    if (request.prevKv) this.read.push(bounds);
    return this;
  }

  /** Both branches count, whichever is taken. */
  txn({ compare, success, failure }: TxnOperation): this {
    for (const span of compare) this.range(span);
    for (const operation of success) this.operation(operation);
    for (const operation of failure) this.operation(operation);
    return this;
  }

  lease(id: bigint): this {
    this.leases.push(id);
    return this;
  }

  keysOfLease(id: bigint): this {
    this.readLeases.push(id);
    return this;
  }

  private operation({ kind, request }: KvOperation): this {
    switch (kind) {
      case 'range':
        return this.range(request);
      case 'put':
        return this.put(request);
      case 'delete':
        return this.deleteRange(request);
      case 'txn':
        return this.txn(request);
      case 'empty':
        return this;
    }
  }
}

/** @throws ProtocolError EmptyKey */
function boundsOf({ key, rangeEnd }: KeySpan): RangeBounds {
  if (key === '') throw ProtocolError.of('EmptyKey');
  return rangeBounds(key, rangeEnd);
}
