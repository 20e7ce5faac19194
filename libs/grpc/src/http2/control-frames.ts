import { Buffer } from 'node:buffer';
import { clientPreface, frameHeaderBytes, FrameFlag, FrameType } from './frame.js';
import { type ResolvedOptions } from './options.js';
import { type Output } from './output.js';
import { SettingId } from './settings.js';

/** Marks the pings of this side, so that an acknowledgement can be recognised. */
const pingMark = 0x636f6e63;

/** The longest reason in a GOAWAY, in octets. */
const debugBytesMax = 256;

/**
 * Writes and counts the frames without stream content. The count is limited, because a peer that never reads
 * could otherwise fill the memory by making this side queue them.
 */
export class ControlFrames {
  /** The octets of control frames since the output was last taken. */
  private waiting = 0;
  private lastPingId = 0;
  private acknowledgedPingId = 0;

  /**
   * @param onFlood Called when more than `maxControlOutput` octets wait, and again for every further frame.
   */
  constructor(
    private readonly options: ResolvedOptions,
    private readonly output: Output,
    private readonly onFlood: () => void,
  ) {}

  /** The output was taken. */
  taken(): void {
    this.waiting = 0;
  }

  /** The client's preface (RFC 9113 section 3.4). */
  preface(): void {
    this.output.reserve(clientPreface.length);
    this.output.copy(clientPreface, 0, clientPreface.length);
  }

  /** Sends the settings of this side. A client forbids server push; a server limits the client's streams. */
  settings(isClient: boolean): void {
    const { options } = this;
    const entries: [id: number, value: number][] = [
      [SettingId.HEADER_TABLE_SIZE, options.headerTableSize],
      [SettingId.INITIAL_WINDOW_SIZE, options.initialWindowSize],
      [SettingId.MAX_FRAME_SIZE, options.maxFrameSize],
      [SettingId.MAX_HEADER_LIST_SIZE, options.maxHeaderListBytes],
      isClient
        ? [SettingId.ENABLE_PUSH, 0]
        : [SettingId.MAX_CONCURRENT_STREAMS, options.maxConcurrentStreams],
    ];
    if (options.advertisePingInterval)
      entries.push([SettingId.MIN_PING_INTERVAL_MS, options.minPingIntervalMs]);
    if (options.canMove) entries.push([SettingId.MOVE, 1]);
    this.settingsFrame(entries);
  }

  move(value: number): void {
    this.settingsFrame([[SettingId.MOVE, value]]);
  }

  private settingsFrame(entries: readonly (readonly [id: number, value: number])[]): void {
    const { output } = this;
    this.begin(entries.length * 6, FrameType.SETTINGS, 0, 0);
    for (const [id, value] of entries) {
      output.position = output.chunk.writeUInt16BE(id, output.position);
      output.uint32(value);
    }
    this.end();
  }

  settingsAck(): void {
    this.begin(0, FrameType.SETTINGS, FrameFlag.ACK, 0);
    this.end();
  }

  /** Sends a PING and returns its number. */
  ping(): number {
    this.lastPingId = (this.lastPingId + 1) >>> 0;
    this.begin(8, FrameType.PING, 0, 0);
    this.output.uint32(pingMark);
    this.output.uint32(this.lastPingId);
    this.end();
    return this.lastPingId;
  }

  /** Acknowledges the PING whose eight octets begin at `start`. */
  pingAck(buffer: Buffer, start: number): void {
    this.begin(8, FrameType.PING, FrameFlag.ACK, 0);
    this.output.copy(buffer, start, start + 8);
    this.end();
  }

  /**
   * The number of the ping that these eight octets acknowledge, or -1 when this side has sent no such ping.
   */
  acknowledgedPing(buffer: Buffer, start: number): number {
    const id = buffer.readUInt32BE(start + 4);
    if (buffer.readUInt32BE(start) !== pingMark || id <= this.acknowledgedPingId || id > this.lastPingId)
      return -1;
    this.acknowledgedPingId = id;
    return id;
  }

  windowUpdate(streamId: number, increment: number): void {
    this.begin(4, FrameType.WINDOW_UPDATE, 0, streamId);
    this.output.uint32(increment);
    this.end();
  }

  rstStream(streamId: number, code: number): void {
    this.begin(4, FrameType.RST_STREAM, 0, streamId);
    this.output.uint32(code);
    this.end();
  }

  goaway(lastStreamId: number, code: number, reason: string): void {
    const debug = Buffer.from(reason, 'utf8').subarray(0, debugBytesMax);
    this.begin(8 + debug.length, FrameType.GOAWAY, 0, 0);
    this.output.uint32(lastStreamId);
    this.output.uint32(code);
    this.output.copy(debug, 0, debug.length);
  }

  private begin(length: number, type: number, flags: number, streamId: number): void {
    this.output.reserve(frameHeaderBytes + length);
    this.output.frameHeader(length, type, flags, streamId);
    this.waiting += frameHeaderBytes + length;
  }

  private end(): void {
    if (this.waiting > this.options.maxControlOutput) this.onFlood();
  }
}
