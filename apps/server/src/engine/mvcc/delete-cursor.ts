import { type ByteString } from '../backend/backend.js';
import { decodeHead, Head } from './head-row.js';
import { KvParts } from './kv-parts.js';
import { isEmptyRange, type RangeBounds } from './range-bounds.js';
import { type WriteTxn } from './write-txn.js';

/** The result of a delete. */
export interface DeleteResult {
  /** The number of deleted keys. */
  readonly deleted: number;
  /** The deleted versions in key order; empty unless requested. They own their bytes. */
  readonly previous: KvParts;
}

/** A delete writes several rows, so a slice counts it as so many. */
export const rowsPerDelete = 3;
const batchRows = 512;
/** The tag of `DeleteRangeResponse.prev_kvs`: field 3, length-delimited. */
const tagPrevious = 0x1a;

/** Deletes a range of keys within a write transaction, in slices. */
export class DeleteCursor implements DeleteResult {
  deleted = 0;
  readonly previous = new KvParts(tagPrevious);
  /** The rows that the present slice may still process, or that the last one has left. */
  left = 0;
  private readonly head = new Head();
  private readonly keys: ByteString[] = [];
  private from: ByteString;
  private isDone: boolean;

  constructor(
    private readonly txn: WriteTxn,
    private readonly bounds: RangeBounds,
    private readonly wantsPrevious: boolean,
  ) {
    txn.view.damage.checkRange(bounds);
    this.from = bounds.from;
    this.isDone = isEmptyRange(bounds);
  }

  /** Processes about `rows` rows. @returns true when the whole range is done. */
  step(rows: number): boolean {
    this.left = rows;
    if (this.bounds.single && !this.isDone) {
      this.isDone = true;
      this.deleteKey(this.bounds.from);
    }
    while (!this.isDone && this.left > 0)
      this.deleteBatch(Math.min(Math.ceil(this.left / rowsPerDelete), batchRows));
    return this.isDone;
  }

  private deleteBatch(rows: number): void {
    const { keys, head, txn } = this;
    let visited = 0;
    let lastKey: ByteString = '';
    keys.length = 0;
    txn.backend.scan('head', this.from, this.bounds.to, {}, (key, row) => {
      decodeHead(row, head);
      if (!head.tombstone) keys.push(key);
      lastKey = key;
      return ++visited < rows;
    });
    for (const key of keys) {
      this.from = key;
      if (this.left <= 0) return;
      this.deleteKey(key);
    }
    this.left -= visited - keys.length;
    if (visited < rows) this.isDone = true;
    else this.from = `${lastKey}\0`;
  }

  /** Deletes the key if it exists. */
  private deleteKey(key: ByteString): void {
    const { txn } = this;
    const { view } = txn;
    const before = view.work;
    if (this.wantsPrevious && view.find(key, txn.currentRevision)) this.previous.copy(view.row);
    if (txn.delete(key)) this.deleted++;
    this.left -= rowsPerDelete + view.work - before;
  }
}
