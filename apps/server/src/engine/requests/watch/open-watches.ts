import { type ProtocolError } from '@conclave/protocol';
import { type RangeBounds } from '../../mvcc/range-bounds.js';
import { type RequestCaller } from '../method.js';

/** A Watch stream that a caller has open. */
export interface OpenWatch {
  readonly context: RequestCaller;
  /** The number of its watches. */
  readonly size: number;
  /** The keys that are watched now. */
  ranges(): Iterable<RangeBounds>;
  end(error: ProtocolError): void;
}

/** All open Watch streams. They are ended when this member must not serve them any more. */
export class OpenWatches {
  private readonly open = new Set<OpenWatch>();

  add(watch: OpenWatch): void {
    this.open.add(watch);
  }

  remove(watch: OpenWatch): void {
    this.open.delete(watch);
  }

  [Symbol.iterator](): Iterator<OpenWatch> {
    return this.open.values();
  }

  /** Ends all streams. Their callers continue at another member. */
  endAll(error: ProtocolError): void {
    for (const watch of [...this.open]) watch.end(error);
  }
}
