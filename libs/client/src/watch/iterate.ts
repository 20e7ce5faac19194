import { Buffer } from 'node:buffer';
import { type Observable } from 'rxjs';
import { InvalidArgumentError } from '../base/errors.js';
import { type Backlog, pulled } from './pulled.js';
import { type BatchCause, type KeyChange, type RevisionBatch } from './revision-batch.js';

/**
 * A batch from `watch.iterate`. The cause `conflated` means that several batches were merged, because the consumer was
 * too slow. The batch then has the newest change of each key, with the oldest `prev`. Revisions in between are lost,
 * but the last state of every key is correct. If the store was replaced meanwhile, the cause is `store-replaced`.
 */
export interface IteratedBatch extends Omit<RevisionBatch, 'cause'> {
  readonly cause: BatchCause | 'conflated';
  /** The number of batches that were merged into this one. */
  readonly batches: number;
}

/** @throws InvalidArgumentError when `highWaterMark` is below 1. */
export function iterateBatches(
  batches$: Observable<RevisionBatch>,
  highWaterMark: number,
): AsyncIterable<IteratedBatch> {
  if (!Number.isSafeInteger(highWaterMark) || highWaterMark < 1) {
    throw new InvalidArgumentError(`highWaterMark: ${highWaterMark} is not a positive integer`);
  }
  return pulled(batches$, () => new BatchBacklog(highWaterMark));
}

/**
 * Keeps the batches that the consumer has not taken yet.
 *
 * Invariants: never more than `most` batches wait. While `conflation` is set no batch waits, and new ones are
 * merged into it. So the memory is bounded by that number of batches and by the number of keys.
 */
class BatchBacklog implements Backlog<RevisionBatch, IteratedBatch> {
  private waiting: RevisionBatch[] = [];
  private conflation: Conflation | undefined;

  constructor(private readonly most: number) {}

  push(batch: RevisionBatch): void {
    if (this.conflation === undefined && this.waiting.length < this.most) {
      this.waiting.push(batch);
      return;
    }
    this.conflation ??= new Conflation();
    for (const waiting of this.waiting) this.conflation.add(waiting);
    this.waiting = [];
    this.conflation.add(batch);
  }

  take(): IteratedBatch | undefined {
    const { conflation } = this;
    this.conflation = undefined;
    if (conflation !== undefined) return conflation.batch();
    const first = this.waiting.shift();
    return first && { ...first, batches: 1 };
  }
}

/** Merges several batches into one. */
class Conflation {
  /**
   * The changes in the order of the newest change of each key. The map is keyed by the bytes of the key, one
   * character each.
   */
  private readonly changes = new Map<string, KeyChange>();
  private revision = 0n;
  private batches = 0;
  private complete = false;
  private isReplaced = false;

  add(batch: RevisionBatch): void {
    // A complete batch names every key that exists, so earlier puts are obsolete. It does not repeat earlier deletes.
    if (batch.complete)
      for (const [name, { type }] of this.changes) if (type === 'put') this.changes.delete(name);
    this.complete ||= batch.complete;
    this.isReplaced ||= batch.cause === 'store-replaced';
    this.revision = batch.revision;
    this.batches += 1;
    for (const change of batch.changes) {
      const { keyBytes: bytes } = change;
      const name = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('latin1');
      const before = this.changes.get(name);
      this.changes.delete(name);
      this.changes.set(name, before === undefined ? change : combined(before, change));
    }
  }

  batch(): IteratedBatch {
    const { revision, complete, batches } = this;
    const cause = this.isReplaced ? 'store-replaced' : 'conflated';
    return { revision, cause, complete, batches, changes: [...this.changes.values()] };
  }
}

/** Merges two changes of one key. The value before is that of the first change. */
function combined(first: KeyChange, second: KeyChange): KeyChange {
  const { prev: _between, ...rest } = second;
  const prev = first.prev === undefined ? {} : { prev: first.prev };
  if (rest.type === 'delete') return { ...rest, ...prev };
  const created = rest.created || first.type === 'delete' || first.created;
  return { ...rest, ...prev, created };
}
