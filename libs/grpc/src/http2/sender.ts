import { checkFields } from '../hpack/field-policy.js';
import { PreparedHeaders } from '../hpack/prepared-headers.js';
import { lengthOf, listed, type Pieces } from '../pieces.js';
import { assert } from './assert.js';
import { type ConnectionCore } from './core.js';
import { ErrorCode } from './error-code.js';
import { frameHeaderBytes, FrameFlag, FrameType } from './frame.js';
import { type Lender } from './lender.js';
import { withoutSurplus } from './send-queue.js';
import { StreamRing } from './stream-ring.js';
import { type HeaderSource, Stream } from './stream.js';

const empty = new Uint8Array(0);

/**
 * Sends header blocks and data. It writes at once as much as the windows and the output allow. The rest waits
 * in the streams. {@link takeOutput} moves it to the output, one frame per stream in turn.
 *
 * Invariants: `ring` holds every stream with queued data and an open stream window exactly once
 * (`scheduled`). It may also hold closed streams. A stream without queued data never waits, because headers
 * and trailers need no window.
 */
export class Sender {
  private readonly ring = new StreamRing();

  constructor(private readonly core: ConnectionCore) {}

  openStream(headers: HeaderSource, endStream: boolean, extra: readonly string[] | undefined): Stream {
    const { core } = this;
    if (!core.canOpenStream) throw new Error('the connection cannot open a stream now');
    checkSource(headers, extra);
    const stream = new Stream(
      core.nextStreamId,
      core.peerSettings.initialWindowSize,
      core.receiveFlow.streamWindow,
    );
    core.nextStreamId += 2;
    core.stats.streamsOpened++;
    core.streams.add(stream);
    this.sendHeaders(stream, headers, endStream, extra);
    return stream;
  }

  sendHeaders(stream: Stream, headers: HeaderSource, endStream: boolean, extra?: readonly string[]): void {
    if (!stream.localOpen) return;
    assert(!stream.headersSent, 'initial headers are sent once');
    this.writeHeaders(stream.id, headers, extra, endStream);
    stream.headersSent = true;
    if (!endStream) return;
    stream.endQueued = true;
    this.core.localEnded(stream);
  }

  sendData(
    stream: Stream,
    data: Uint8Array,
    endStream: boolean,
    prefix: Uint8Array = empty,
    lender?: Lender,
  ): boolean {
    if (!stream.localOpen || stream.endQueued) return false;
    assert(stream.headersSent, 'headers are sent before data');
    if (endStream) stream.endQueued = true;
    const length = prefix.length + data.length;
    // Longer data takes turns with that of other streams.
    const isOneFrame = length <= this.core.peerSettings.maxFrameSize;
    if (!isOneFrame || !this.mayWriteNow(stream, length)) return this.enqueue(stream, prefix, [data], lender);
    this.writeMessage(stream, prefix, [data], length, endStream);
    if (lender !== undefined) this.core.output.lent(lender);
    if (endStream) this.core.localEnded(stream);
    return true;
  }

  sendTrailers(stream: Stream, trailers: HeaderSource, extra?: readonly string[]): void {
    if (!stream.localOpen || stream.endQueued) return;
    assert(stream.headersSent, 'headers are sent before trailers');
    stream.endQueued = true;
    if (stream.queue.bytes > 0) {
      checkSource(trailers, extra);
      stream.pendingTrailers = trailers;
      stream.pendingTrailerFields = extra;
      return;
    }
    this.writeHeaders(stream.id, trailers, extra, true);
    this.core.localEnded(stream);
  }

  respondUnary(
    stream: Stream,
    headers: PreparedHeaders,
    prefix: Uint8Array,
    message: Pieces,
    trailers: PreparedHeaders,
  ): void {
    if (!stream.localOpen) return;
    const length = prefix.length + lengthOf(message);
    this.sendHeaders(stream, headers, false);
    if (this.mayWriteNow(stream, length)) this.writeMessage(stream, prefix, listed(message), length, false);
    else this.enqueue(stream, prefix, listed(message).map(withoutSurplus), undefined);
    this.sendTrailers(stream, trailers);
  }

  takeOutput(): Uint8Array[] {
    const { core } = this;
    core.output.beginTake();
    try {
      if (!core.closed) this.pump();
    } catch (error) {
      core.fail(ErrorCode.INTERNAL_ERROR, 'an event handler failed');
      core.output.endTake();
      throw error;
    }
    core.untakenEnds = 0;
    core.control.taken();
    return core.output.take();
  }

  get hasOutput(): boolean {
    const { core } = this;
    return core.output.size > 0 || (this.ring.length > 0 && core.sendWindow > 0 && !core.closed);
  }

  /** The stream or its window has changed, so it may have something to send. */
  schedule(stream: Stream): void {
    if (stream.queue.bytes === 0 || stream.sendWindow <= 0) return;
    if (!stream.scheduled) {
      stream.scheduled = true;
      this.ring.push(stream);
    }
    if (this.core.sendWindow > 0) this.core.output.signal();
  }

  /** The connection window has grown. */
  windowOpened(): void {
    if (this.ring.length > 0 && this.core.sendWindow > 0) this.core.output.signal();
  }

  /**
   * True when so many octets of DATA may be written now: nothing else waits, and all limits allow it.
   */
  private mayWriteNow(stream: Stream, length: number): boolean {
    const { core } = this;
    if (stream.queue.bytes > 0) return false;
    if (length === 0) return true;
    return (
      this.ring.length === 0 &&
      length <= core.sendWindow &&
      length <= stream.sendWindow &&
      // Only the last frame may lead beyond the target.
      core.output.size + Math.max(0, length - core.peerSettings.maxFrameSize) < core.options.outputTarget
    );
  }

  /** Writes prefix and pieces, `length` octets together, in as few frames as the peer allows. */
  private writeMessage(
    stream: Stream,
    prefix: Uint8Array,
    pieces: readonly Uint8Array[],
    length: number,
    endStream: boolean,
  ): void {
    const { output, peerSettings } = this.core;
    let room = Math.min(length, peerSettings.maxFrameSize);
    let unframed = length - room;
    this.writeDataHeader(stream, room, endStream && unframed === 0);
    output.reserve(prefix.length);
    output.copy(prefix, 0, prefix.length);
    room -= prefix.length;
    for (const piece of pieces) {
      let start = 0;
      while (piece.length - start > room) {
        output.append(piece, start, start + room);
        start += room;
        room = Math.min(unframed, peerSettings.maxFrameSize);
        unframed -= room;
        this.writeDataHeader(stream, room, endStream && unframed === 0);
      }
      output.append(piece, start, piece.length);
      room -= piece.length - start;
    }
  }

  /** @param lender Only for a single piece. */
  private enqueue(
    stream: Stream,
    prefix: Uint8Array,
    pieces: readonly Uint8Array[],
    lender: Lender | undefined,
  ): boolean {
    const { core } = this;
    const length = prefix.length + lengthOf(pieces);
    if (!core.mayQueue(length)) {
      core.resetStream(stream, ErrorCode.ENHANCE_YOUR_CALM);
      core.events.reset(stream, ErrorCode.ENHANCE_YOUR_CALM, 'local');
      return false;
    }
    if (prefix.length > 0) stream.queue.push(Uint8Array.from(prefix));
    for (const piece of pieces) stream.queue.push(piece, lender);
    core.queuedBytes += length;
    core.events.queued(length);
    this.schedule(stream);
    if (stream.queue.bytes < core.options.streamQueueMark) return true;
    stream.owesWritable = true;
    return false;
  }

  /**
   * Moves queued data to the output, one frame per stream in turn, until the output is full or nothing more
   * may be sent.
   */
  private pump(): void {
    const { core, ring } = this;
    while (ring.length > 0 && core.sendWindow > 0 && core.output.size < core.options.outputTarget) {
      const stream = ring.shift();
      assert(stream !== undefined, 'a ring that is not empty gives a stream');
      stream.scheduled = false;
      if (stream.closed || stream.sendWindow <= 0) continue;
      this.writeQueued(stream);
      if (stream.queue.bytes > 0) this.schedule(stream);
      else if (stream.pendingTrailers !== undefined) {
        this.writeHeaders(stream.id, stream.pendingTrailers, stream.pendingTrailerFields, true);
        core.localEnded(stream);
      } else if (stream.endQueued) core.localEnded(stream);
      if (stream.owesWritable && stream.queue.bytes * 2 <= core.options.streamQueueMark) {
        stream.owesWritable = false;
        if (!stream.closed && !stream.endQueued) core.events.writable(stream);
      }
    }
  }

  /** Writes one DATA frame with as much of the queue as the limits allow. */
  private writeQueued(stream: Stream): void {
    const { core } = this;
    const { queue } = stream;
    const queued = queue.bytes;
    const held = queue.heldBytes;
    let length = Math.min(queued, core.sendWindow, stream.sendWindow, core.peerSettings.maxFrameSize);
    const ends = length === queued && stream.endQueued && stream.pendingTrailers === undefined;
    core.queuedBytes -= length;
    this.writeDataHeader(stream, length, ends);
    while (length > 0) {
      const piece = queue.take(length);
      length -= piece.length;
      core.output.append(piece, 0, piece.length);
      if (queue.finished !== undefined) core.output.lent(queue.finished);
    }
    core.events.queued(queue.heldBytes - held);
  }

  private writeDataHeader(stream: Stream, length: number, endStream: boolean): void {
    const { core } = this;
    core.output.reserve(frameHeaderBytes);
    core.output.frameHeader(length, FrameType.DATA, endStream ? FrameFlag.END_STREAM : 0, stream.id);
    core.sendWindow -= length;
    stream.sendWindow -= length;
    core.stats.dataBytesOut += length;
    core.sentFrame();
  }

  private writeHeaders(
    streamId: number,
    headers: HeaderSource,
    extra: readonly string[] | undefined,
    endStream: boolean,
  ): void {
    const { core } = this;
    const plain = headers instanceof PreparedHeaders && !headers.indexed && extra === undefined;
    if (plain && !core.encoder.owesSizeUpdate) {
      this.writeBlock(streamId, headers.bytes, headers.bytes.length, endStream);
    } else {
      core.encoder.encode(headers, extra);
      const { writer } = core.encoder;
      this.writeBlock(streamId, writer.buffer, writer.length, endStream);
    }
    core.sentFrame();
  }

  /** Writes `block[0, length)` as HEADERS, and as CONTINUATION if it exceeds the peer's frame size. */
  private writeBlock(streamId: number, block: Uint8Array, length: number, endStream: boolean): void {
    const { output, peerSettings } = this.core;
    let type: number = FrameType.HEADERS;
    let start = 0;
    do {
      const end = Math.min(length, start + peerSettings.maxFrameSize);
      let flags = end === length ? FrameFlag.END_HEADERS : 0;
      if (endStream && type === FrameType.HEADERS) flags |= FrameFlag.END_STREAM;
      output.reserve(frameHeaderBytes + end - start);
      output.frameHeader(end - start, type, flags, streamId);
      output.copy(block, start, end);
      type = FrameType.CONTINUATION;
      start = end;
    } while (start < length);
  }
}

/** Checked before the stream changes or the block waits, so that writing the block later cannot throw. */
function checkSource(headers: HeaderSource, extra: readonly string[] | undefined): void {
  if (!(headers instanceof PreparedHeaders)) checkFields(headers);
  if (extra !== undefined) checkFields(extra);
}
