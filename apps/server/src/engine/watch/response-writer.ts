import { assert } from '../platform/assert.js';
import { type SharedEvent } from './shared-event.js';
import { type Slab, type SlabPool } from './slab.js';
import { type WatchStream } from './watch-stream.js';
import { type Watcher } from './watcher.js';

/**
 * The length of gRPC's message prefix: one byte that tells whether the message is compressed, and the length
 * as u32.
 */
export const grpcPrefixBytes = 5;

/** A stream's responses are handed over when they reach this size. */
const chunkBytes = 64 * 1024;
const tagFragment = 0x38;
const fragmentFieldBytes = 2;
/** A client decodes a fragment in one piece, and its event loop waits meanwhile. */
const fragmentEventsMax = 2_048;

/**
 * Builds responses with events from encoded parts: the header, which all responses of a revision share, the
 * watch id, and the events, which all watchers share. The responses of one stream are gathered in a chunk. A
 * chunk is lent to the sink, which may keep it. A slab is overwritten only after all of its chunks were
 * returned.
 *
 * Invariant: the chunk of the current stream is `slab.bytes[slab.start, slab.at)` and holds `messages` whole
 * messages.
 */
export class ResponseWriter {
  private slab: Slab;
  private messages = 0;
  private stream: WatchStream | undefined = undefined;
  /**
   * True when the stream gets only one response. That may be the same as the response of the stream before.
   */
  private isSingle = false;
  private readonly shared = new SharedResponse();

  /** @param fragmentBytes The size at which a response is split, for watches that allow it. */
  constructor(
    private readonly fragmentBytes: number,
    private readonly slabs: SlabPool,
  ) {
    this.slab = slabs.take(0);
  }

  /** Begins to write responses for `watchers` watchers of `stream`. `flush` ends this. */
  begin(stream: WatchStream, watchers: number): void {
    assert(this.stream === undefined, 'the chunk of the stream before was flushed');
    this.stream = stream;
    this.isSingle = watchers === 1;
  }

  /**
   * Writes the first `count` events of a watcher as one response, or as several fragments if the watch allows
   * it and the size requires it. All of them are sent even if the stream is blocked meanwhile, because a
   * revision is never sent in part.
   */
  write(header: Uint8Array, watcher: Watcher, count: number): void {
    const { matched, prevKv } = watcher;
    if (this.isSingle && count === 1) {
      this.writeSingle(header, watcher, bytesOf(matched[0], prevKv));
      return;
    }
    let size = header.length + watcher.idField.length;
    for (let event = 0; event < count; event++) size += bytesOf(matched[event], prevKv).length;
    if (watcher.fragment && count > 1 && size >= this.fragmentBytes)
      this.writeFragments(header, watcher, count);
    else this.message(header, watcher, 0, count, size, false);
  }

  /** Hands the gathered responses to the stream, and ends the work for it. */
  flush(): void {
    this.handOver();
    this.stream = undefined;
  }

  /** When many streams have one watch each with the same id, all of them get the same bytes. */
  private writeSingle(header: Uint8Array, watcher: Watcher, event: Uint8Array): void {
    const { shared, stream } = this;
    assert(stream !== undefined, 'a message is written for a stream');
    if (shared.header !== header || shared.event !== event || shared.idField !== watcher.idField) {
      this.message(header, watcher, 0, 1, header.length + watcher.idField.length + event.length, false, true);
      const { slab } = this;
      shared.replace(header, event, watcher.idField, slab);
      slab.start = slab.at;
      this.messages = 0;
    }
    stream.take(stream.takesFrames ? shared.framed : shared.plain, 1, shared.lend());
  }

  private writeFragments(header: Uint8Array, watcher: Watcher, count: number): void {
    const { matched, prevKv } = watcher;
    const frame = header.length + watcher.idField.length + fragmentFieldBytes;
    let from = 0;
    while (from < count) {
      let size = frame + bytesOf(matched[from], prevKv).length;
      let to = from + 1;
      while (to < count && to - from < fragmentEventsMax) {
        const grown = size + bytesOf(matched[to], prevKv).length;
        if (grown >= this.fragmentBytes) break;
        size = grown;
        to++;
      }
      const isLast = to === count;
      this.message(header, watcher, from, to, isLast ? size - fragmentFieldBytes : size, !isLast);
      from = to;
    }
  }

  private message(
    header: Uint8Array,
    watcher: Watcher,
    from: number,
    to: number,
    size: number,
    isFragment: boolean,
    isKept = false,
  ): void {
    this.reserve(grpcPrefixBytes + size);
    const { slab } = this;
    const { bytes } = slab;
    const { matched, prevKv, idField } = watcher;
    let { at } = slab;
    const end = at + grpcPrefixBytes + size;
    bytes[at] = 0;
    bytes[at + 1] = size >>> 24;
    bytes[at + 2] = (size >>> 16) & 0xff;
    bytes[at + 3] = (size >>> 8) & 0xff;
    bytes[at + 4] = size & 0xff;
    at += grpcPrefixBytes;
    bytes.set(header, at);
    at += header.length;
    for (let index = 0; index < idField.length; index++) bytes[at++] = idField[index];
    if (isFragment) {
      bytes[at++] = tagFragment;
      bytes[at++] = 1;
    }
    for (let index = from; index < to; index++) {
      const event = bytesOf(matched[index], prevKv);
      bytes.set(event, at);
      at += event.length;
    }
    assert(at === end, 'a message is as long as was said');
    slab.at = at;
    this.messages++;
    const stream = this.stream;
    assert(stream !== undefined, 'a message is written for a stream');
    if (!isKept && (at - slab.start >= chunkBytes || !stream.takesFrames)) this.handOver();
  }

  private reserve(bytes: number): void {
    if (this.slab.room >= bytes) return;
    this.handOver();
    this.slab = this.slabs.take(bytes);
  }

  private handOver(): void {
    const { stream, messages, slab } = this;
    if (messages === 0 || stream === undefined) return;
    const { bytes, start, at } = slab;
    slab.start = at;
    this.messages = 0;
    assert(stream.takesFrames || messages === 1, 'a sink without frames takes one message at a time');
    const chunk = bytes.subarray(stream.takesFrames ? start : start + grpcPrefixBytes, at);
    stream.take(chunk, messages, slab.lend());
  }
}

/**
 * The last response that was written for a stream with a single watcher, and the parts it was made of. The
 * slab counts its bytes as lent.
 */
class SharedResponse {
  header: Uint8Array | undefined = undefined;
  event: Uint8Array | undefined = undefined;
  idField: Uint8Array | undefined = undefined;
  framed: Uint8Array = new Uint8Array(0);
  plain: Uint8Array = new Uint8Array(0);
  private slab: Slab | undefined = undefined;

  /** Keeps the response that the slab's chunk holds. */
  replace(header: Uint8Array, event: Uint8Array, idField: Uint8Array, slab: Slab): void {
    this.slab?.returned();
    this.slab = slab.lend();
    this.header = header;
    this.event = event;
    this.idField = idField;
    this.framed = slab.bytes.subarray(slab.start, slab.at);
    this.plain = this.framed.subarray(grpcPrefixBytes);
  }

  /** Lends the same bytes for one more stream. */
  lend(): Slab {
    assert(this.slab !== undefined, 'there is a response');
    return this.slab.lend();
  }
}

function bytesOf(event: SharedEvent, prevKv: boolean): Uint8Array {
  return prevKv && event.withPrevious !== undefined ? event.withPrevious : event.plain;
}
