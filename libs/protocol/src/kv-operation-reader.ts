import { Compare_CompareTarget, DeleteRangeRequest, TxnRequest } from './generated/rpc.js';
import {
  type Comparison,
  type DeleteOperation,
  type KvOperation,
  type PutOperation,
  type RangeOperation,
  type TxnOperation,
} from './kv-operation.js';
import { PutFields } from './put-fields.js';
import { RangeFields } from './range-fields.js';
import { MalformedMessageError, WireReader } from './wire-reader.js';

/** Transactions that are nested deeper count as unusual. */
const usualDepth = 16;
/** The operand of a compare is in the field with this number plus that of its target. */
const firstOperandField = 4;
const noValue = new Uint8Array(0);

/**
 * Reads transactions and deletes in place: no key or value is copied into a buffer.
 *
 * These requests are entries of the log, so every release must read the same from them. The generated decoder defines
 * that. It rewrites or refuses each message with anything unusual, such as an unknown field or a wrong length.
 */
export class KvOperationReader extends WireReader {
  private readonly puts = new PutFields();
  private readonly ranges = new RangeFields();

  /** @throws what the generated decoder throws */
  txn(bytes: Uint8Array, start = 0): TxnOperation {
    try {
      this.point(bytes, start);
      return this.readTxn(usualDepth);
    } catch {
      this.point(TxnRequest.encode(TxnRequest.decode(bytes.subarray(start))).finish(), 0);
      return this.readTxn(Infinity);
    }
  }

  /** @throws what the generated decoder throws */
  deleteRange(bytes: Uint8Array, start = 0): DeleteOperation {
    try {
      this.point(bytes, start);
      return this.readDelete();
    } catch {
      this.point(DeleteRangeRequest.encode(DeleteRangeRequest.decode(bytes.subarray(start))).finish(), 0);
      return this.readDelete();
    }
  }

  private readTxn(depthLeft: number): TxnOperation {
    if (depthLeft === 0) throw unusual();
    const compare: Comparison[] = [];
    const success: KvOperation[] = [];
    const failure: KvOperation[] = [];
    for (const { end } = this; this.position < end; this.end = end) {
      const tag = this.enter();
      if (tag === 0x0a) compare.push(this.readCompare());
      else if (tag === 0x12) success.push(this.readOperation(depthLeft));
      else if (tag === 0x1a) failure.push(this.readOperation(depthLeft));
      else throw unusual();
    }
    return { compare, success, failure };
  }

  private readOperation(depthLeft: number): KvOperation {
    const { end } = this;
    if (this.position === end) return { kind: 'empty', request: undefined };
    const tag = this.enter();
    if (this.end !== end) throw unusual();
    if (tag === 0x0a) return { kind: 'range', request: this.readRange() };
    if (tag === 0x12) return { kind: 'put', request: this.readPut() };
    if (tag === 0x1a) return { kind: 'delete', request: this.readDelete() };
    if (tag === 0x22) return { kind: 'txn', request: this.readTxn(depthLeft - 1) };
    throw unusual();
  }

  private readCompare(): Comparison {
    let [key, rangeEnd] = ['', ''];
    let [result, target, operandField] = [0, 0, 0];
    let number = 0n;
    let value: Uint8Array = noValue;
    while (this.position < this.end) {
      const tag = this.varint();
      if (tag === 0x08) result = this.int32();
      else if (tag === 0x10) target = this.int32();
      else if (tag === 0x1a) key = this.key();
      else if (tag === 0x202) rangeEnd = this.key();
      else {
        operandField = tag >>> 3;
        if (tag === 0x3a) value = this.bytes.subarray(this.skipBytes(), this.position);
        else if (tag === 0x20 || tag === 0x28 || tag === 0x30 || tag === 0x40) number = this.int64();
        else throw unusual();
      }
    }
    const fits = operandField === firstOperandField + target;
    const isValue = target === Compare_CompareTarget.VALUE;
    if (!fits || isValue) number = 0n;
    if (!fits || !isValue) value = noValue;
    return { key, rangeEnd, result, target, number, value };
  }

  private readDelete(): DeleteOperation {
    const request = { key: '', rangeEnd: '', prevKv: false };
    while (this.position < this.end) {
      const tag = this.varint();
      if (tag === 0x0a) request.key = this.key();
      else if (tag === 0x12) request.rangeEnd = this.key();
      else if (tag === 0x18) request.prevKv = this.bool();
      else throw unusual();
    }
    return request;
  }

  private readPut(): PutOperation {
    this.readWith(this.puts);
    const { key, keyLength, value, valueLength, lease, prevKv, ignoreValue, ignoreLease } = this.puts;
    return { key, keyLength, value, valueLength, lease, prevKv, ignoreValue, ignoreLease };
  }

  private readRange(): RangeOperation {
    const { ranges } = this;
    this.readWith(ranges);
    return {
      key: ranges.key,
      rangeEnd: ranges.rangeEnd,
      limit: ranges.limit,
      revision: ranges.revision,
      sortOrder: ranges.sortOrder,
      sortTarget: ranges.sortTarget,
      serializable: ranges.serializable,
      keysOnly: ranges.keysOnly,
      countOnly: ranges.countOnly,
      minModRevision: ranges.minModRevision,
      maxModRevision: ranges.maxModRevision,
      minCreateRevision: ranges.minCreateRevision,
      maxCreateRevision: ranges.maxCreateRevision,
    };
  }

  private readWith(fields: PutFields | RangeFields): void {
    if (fields.read(this.bytes, this.position, this.end).hasSkipped) throw unusual();
    this.position = this.end;
  }

  /** Reads the tag of an embedded message, and narrows the reader to its content. */
  private enter(): number {
    const tag = this.varint();
    const start = this.skipBytes();
    this.end = this.position;
    this.position = start;
    return tag;
  }

  private key(): string {
    return this.bytes.toString('latin1', this.skipBytes(), this.position);
  }
}

function unusual(): Error {
  return new MalformedMessageError('the message has an unusual form');
}
