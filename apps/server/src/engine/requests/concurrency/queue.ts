import { Buffer } from 'node:buffer';
import { etcdserverpb } from '@conclave/protocol';
import { TouchedKeys } from '../../auth/touched-keys.js';
import { type RangeBounds, rangeBounds } from '../../mvcc/range-bounds.js';
import { type RangeQuery, SortOrder, SortTarget } from '../../mvcc/range-query.js';

/** The keys `<name>/<lease in hex>` of one lock or election. The key with the lowest create revision holds it. */
export class Queue {
  /** The prefix `<name>/`, as a range of etcd's requests. */
  readonly span: { readonly key: Buffer; readonly range_end: Buffer };
  readonly bounds: RangeBounds;

  constructor(name: Buffer) {
    const text = name.toString('latin1');
    // "0" is the byte after "/".
    this.bounds = rangeBounds(`${text}/`, `${text}0`);
    this.span = { key: Buffer.from(`${text}/`, 'latin1'), range_end: Buffer.from(`${text}0`, 'latin1') };
  }

  /** A negative lease ID keeps its sign, as in etcd. */
  keyOf(lease: bigint): Buffer {
    return Buffer.concat([this.span.key, Buffer.from(lease.toString(16), 'latin1')]);
  }

  get holder(): RangeQuery {
    return { bounds: this.bounds, limit: 1, sortTarget: SortTarget.Create, sortOrder: SortOrder.Ascend };
  }

  /** The newest key that was created before `created`. */
  predecessorOf(created: bigint): RangeQuery {
    return { ...this.holder, sortOrder: SortOrder.Descend, keysOnly: true, maxCreate: Number(created) - 1 };
  }

  neededToRead(): TouchedKeys {
    return new TouchedKeys().bounds(this.bounds);
  }

  /** Without a lease the key is not known yet, so the caller must be allowed to write the whole queue. */
  neededToJoin(lease: bigint): TouchedKeys {
    const needed = this.neededToRead();
    needed.written.push(lease === 0n ? this.bounds : rangeBounds(this.keyOf(lease).toString('latin1'), ''));
    return needed;
  }
}

type RequestOp = etcdserverpb.RequestOp;

/** True while the key has this create revision, or is absent if that is 0. */
export function createdAt(key: Buffer, revision: bigint): etcdserverpb.Compare {
  return etcdserverpb.Compare.fromPartial({
    key,
    target: etcdserverpb.Compare_CompareTarget.CREATE,
    target_union: { $case: 'create_revision', value: revision },
  });
}

export function putOp(fields: Partial<etcdserverpb.PutRequest>): RequestOp {
  return { request: { $case: 'request_put', value: etcdserverpb.PutRequest.fromPartial(fields) } };
}

export function getOp(key: Buffer): RequestOp {
  const value = etcdserverpb.RangeRequest.fromPartial({ key, keys_only: true });
  return { request: { $case: 'request_range', value } };
}

export function deleteOp(key: Buffer): RequestOp {
  const value = etcdserverpb.DeleteRangeRequest.fromPartial({ key });
  return { request: { $case: 'request_delete_range', value } };
}
