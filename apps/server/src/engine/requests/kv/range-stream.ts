import { GrpcStatus, joined, ProtocolError, WireWriter } from '@conclave/protocol';
import { rangeBody } from '../../apply/response-body.js';
import { hasFilter, type RangeQuery, SortOrder, SortTarget } from '../../mvcc/range-query.js';
import { type RangeResult } from '../../mvcc/range-result.js';
import { asProtocolError } from '../decode.js';
import { validateQuery } from './kv-validation.js';
import { type RequestStream, type ResponseStream, type StreamMethod } from '../method.js';
import { rangeCalls, readRange, whenReadable } from './range.js';
import { type MemberComponents } from '../member-components.js';

/** The number of keys in the first chunk. Later chunks adapt. */
const firstChunkKeys = 10;
/** A client decodes a chunk in one piece, and its event loop waits meanwhile. */
const chunkKeysMax = 1_000;

/**
 * KV.RangeStream (etcd 3.7): one range in chunks, all at the revision of the first one. Only the last chunk
 * has header, `more` and `count`. All chunks together are equal to the response of Range.
 */
export function rangeStreamMethod(parts: MemberComponents): StreamMethod {
  return { kind: 'stream', open: (_context, responses) => new RangeStream(parts, responses) };
}

class RangeStream implements RequestStream {
  private query: RangeQuery | undefined;
  private revision = 0;
  private headerRevision = 0;
  private total = 0;
  private sent = 0;
  private chunkKeys = firstChunkKeys;
  private cancelled = false;

  constructor(
    private readonly parts: MemberComponents,
    private readonly responses: ResponseStream,
  ) {
    responses.onDrain = () => this.nextChunk();
  }

  message(bytes: Uint8Array): void {
    if (this.query !== undefined) return;
    try {
      const { query, serializable } = rangeCalls.of(bytes);
      validateQuery(query);
      refuseUnsupported(query);
      this.query = query;
      whenReadable(this.parts, serializable, (error) =>
        error === undefined ? this.begin() : this.fail(error),
      );
    } catch (error) {
      this.fail(asProtocolError(error));
    }
  }

  halfClose(): void {}

  cancel(): void {
    this.cancelled = true;
  }

  /**
   * Counts all keys first. The count does not depend on the limit, and later chunks read only the rest of the
   * range.
   */
  private begin(): void {
    this.parts.machine.kv.counts.ranges++;
    const query = this.query!;
    const counted = (error: ProtocolError | undefined, result: RangeResult | undefined): void => {
      if (error !== undefined || result === undefined) return this.fail(error!);
      this.total = result.count;
      this.headerRevision = result.revision;
      this.revision = query.revision === undefined || query.revision <= 0 ? result.revision : query.revision;
      if (query.countOnly === true) this.finish(result);
      else this.nextChunk();
    };
    readRange(this.parts, { ...query, countOnly: true }, () => this.cancelled, counted);
  }

  private nextChunk(): void {
    const query = this.query;
    if (query === undefined || this.cancelled) return;
    const left = (query.limit ?? 0) > 0 ? query.limit! - this.sent : Number.MAX_SAFE_INTEGER;
    // The keys were counted at the beginning. To count the rest for each chunk would cost more than the
    // chunks themselves.
    const limit = Math.min(left, this.chunkKeys);
    const chunk = { ...query, revision: this.revision, limit, uncounted: true };
    readRange(
      this.parts,
      chunk,
      () => this.cancelled,
      (error, result) => {
        if (error !== undefined || result === undefined) return this.fail(error!);
        this.deliver(result, left);
      },
    );
  }

  private deliver(result: RangeResult, left: number): void {
    const query = this.query!;
    this.sent += result.length;
    if (!result.more || result.length >= left) return this.finish(result);
    const lastKey = result.kvs[result.length - 1].key;
    this.query = { ...query, bounds: { ...query.bounds, from: `${lastKey}\0`, single: false } };
    this.adapt(result.parts.byteLength);
    const kvs = joined(rangeBody({ parts: result.parts, more: false, count: 0 }));
    const message = new WireWriter(kvs.length + 8).message(1, kvs).take();
    if (this.responses.send(message)) this.parts.clock.defer(() => this.nextChunk());
  }

  /**
   * Doubles the size of chunks while they are small compared to the largest request, and halves it when they
   * are larger.
   */
  private adapt(bytes: number): void {
    const most = this.parts.limits.maxRequestBytes;
    if (bytes * 2 <= most) this.chunkKeys = Math.min(this.chunkKeys * 2, chunkKeysMax);
    else if (bytes > most) this.chunkKeys = Math.max(1, this.chunkKeys >> 1);
  }

  private finish({ parts }: RangeResult): void {
    const more = this.sent < this.total && this.query!.countOnly !== true;
    const body = rangeBody({ parts, more, count: this.total });
    const response = joined(this.parts.header.before(this.headerRevision, body));
    this.cancelled = true;
    this.responses.send(new WireWriter(response.length + 8).message(1, response).take());
    this.responses.end();
  }

  private fail(error: ProtocolError): void {
    if (this.cancelled) return;
    this.cancelled = true;
    this.responses.end(error);
  }
}

/** @throws ProtocolError Unimplemented */
function refuseUnsupported(query: RangeQuery): void {
  if (query.sortTarget !== SortTarget.Key || query.sortOrder === SortOrder.Descend) {
    throw ProtocolError.unnamed(GrpcStatus.Unimplemented, 'RangeStream does not support custom sort orders');
  }
  if (hasFilter(query)) {
    throw ProtocolError.unnamed(GrpcStatus.Unimplemented, 'RangeStream does not support revision filters');
  }
}
