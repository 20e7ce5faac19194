import { defaultFrameSize, defaultWindow, uint31Max, uint32Max } from './frame.js';

/**
 * Limits and sizes of one HTTP/2 connection. All are optional. The defaults suit a server with untrusted
 * peers. "Interval" below means `rateIntervalMs`.
 */
export interface ConnectionOptions {
  /** The announced SETTINGS_INITIAL_WINDOW_SIZE, in octets per stream. Default 1 MiB. */
  readonly initialWindowSize?: number;
  /** The receive window of the whole connection in octets, at least 65,535. Default 4 MiB. */
  readonly connectionWindowSize?: number;
  /** The announced SETTINGS_MAX_FRAME_SIZE, 16,384 to 16,777,215 octets. Default 16,384. */
  readonly maxFrameSize?: number;
  /**
   * The announced SETTINGS_HEADER_TABLE_SIZE for this side's decoder, at most 65,536 octets. Default 4,096.
   */
  readonly headerTableSize?: number;
  /** The largest dynamic table of this side's encoder in octets, whatever the peer allows. Default 4,096. */
  readonly encoderTableSize?: number;
  /** How many streams the peer may have open at once; more are refused. Only for servers. Default 4,096. */
  readonly maxConcurrentStreams?: number;

  /**
   * The largest header list in octets (RFC 9113 section 6.5.2: names + values + 32 per field). Default 16
   * KiB.
   */
  readonly maxHeaderListBytes?: number;
  /** The largest compressed header block, over HEADERS and CONTINUATION, in octets. Default 64 KiB. */
  readonly maxHeaderBlockBytes?: number;
  /** The most CONTINUATION frames in one header block. Default 16. */
  readonly maxContinuationFrames?: number;

  /** `sendData` returns false while a stream has this many octets queued. Default 256 KiB. */
  readonly streamQueueMark?: number;
  /**
   * The limit for octets queued by all streams. A stream that would exceed it is reset, unless nothing else
   * is queued. So a single huge message is accepted. Default 64 MiB.
   */
  readonly maxQueuedBytes?: number;
  /** Messages of at most this many octets are queued beyond that limit. Default 64 KiB. */
  readonly smallMessage?: number;
  /** `takeOutput` adds queued DATA only until the output has this many octets. Default 256 KiB. */
  readonly outputTarget?: number;
  /**
   * The limit for octets of acknowledgements, resets and window updates that wait for `takeOutput`. Default
   * 64 KiB.
   */
  readonly maxControlOutput?: number;

  /** The interval of all rates below, in milliseconds. Default 10,000. */
  readonly rateIntervalMs?: number;
  /** The most RST_STREAM frames of the peer per interval, against "rapid reset" attacks. Default 2,000. */
  readonly maxPeerResets?: number;
  /**
   * The most stream errors and refusals per interval that this side answers with RST_STREAM. Default 1,000.
   */
  readonly maxLocalResets?: number;
  /**
   * The most PING frames per interval. The count restarts whenever this side sends HEADERS or DATA. Default
   * 1,000.
   */
  readonly maxPings?: number;
  /** The most SETTINGS frames per interval. Default 100. */
  readonly maxSettings?: number;
  /**
   * The most frames without content per interval: DATA without octets or END_STREAM, and interim responses.
   * Default 1,000.
   */
  readonly maxEmptyFrames?: number;
  /**
   * The most WINDOW_UPDATE frames per interval, beyond two for each HEADERS or DATA frame that this side
   * sent. Default 2,000.
   */
  readonly maxWindowUpdates?: number;
  /**
   * The most frames per interval that are ignored: PRIORITY, unknown types, and acknowledgements of pings
   * that were not sent. Default 1,000.
   */
  readonly maxIgnoredFrames?: number;

  /**
   * The shortest time between two PING frames of the peer in milliseconds. Earlier pings are strikes. 0 turns
   * strikes off. Default 0.
   */
  readonly minPingIntervalMs?: number;
  /** True to send `minPingIntervalMs` to the peer as a setting. Default false. */
  readonly advertisePingInterval?: boolean;
  /** True to tell the server that this client moves to another one on request. Default false. */
  readonly canMove?: boolean;
  /**
   * True when `minPingIntervalMs` also applies without open streams. Otherwise two hours must pass between
   * pings. Default true.
   */
  readonly permitPingWithoutStreams?: boolean;
  /** How many early pings are tolerated after the last HEADERS or DATA frame of this side. Default 2. */
  readonly maxPingStrikes?: number;
}

/** The options with all defaults. */
export type ResolvedOptions = Required<ConnectionOptions>;

const defaults: ResolvedOptions = {
  initialWindowSize: 1024 * 1024,
  connectionWindowSize: 4 * 1024 * 1024,
  maxFrameSize: defaultFrameSize,
  headerTableSize: 4096,
  encoderTableSize: 4096,
  maxConcurrentStreams: 4096,
  maxHeaderListBytes: 16 * 1024,
  maxHeaderBlockBytes: 64 * 1024,
  maxContinuationFrames: 16,
  streamQueueMark: 256 * 1024,
  maxQueuedBytes: 64 * 1024 * 1024,
  smallMessage: 64 * 1024,
  outputTarget: 256 * 1024,
  maxControlOutput: 64 * 1024,
  rateIntervalMs: 10_000,
  maxPeerResets: 2_000,
  maxLocalResets: 1_000,
  maxPings: 1_000,
  maxSettings: 100,
  maxEmptyFrames: 1_000,
  maxWindowUpdates: 2_000,
  maxIgnoredFrames: 1_000,
  minPingIntervalMs: 0,
  advertisePingInterval: false,
  canMove: false,
  permitPingWithoutStreams: true,
  maxPingStrikes: 2,
};

/** The smallest and the largest value of each option. The others may be any safe integer from 0 on. */
const limits: Readonly<Partial<Record<keyof ConnectionOptions, readonly [min: number, max: number]>>> = {
  initialWindowSize: [1, uint31Max],
  connectionWindowSize: [defaultWindow, uint31Max],
  maxFrameSize: [defaultFrameSize, 0xffffff],
  headerTableSize: [0, 65_536],
  encoderTableSize: [0, 65_536],
  maxConcurrentStreams: [1, uint32Max],
  maxHeaderListBytes: [1024, 0xffffff],
  maxHeaderBlockBytes: [1024, 0xffffff],
  streamQueueMark: [1, Number.MAX_SAFE_INTEGER],
  maxQueuedBytes: [1, Number.MAX_SAFE_INTEGER],
  outputTarget: [1, Number.MAX_SAFE_INTEGER],
  maxControlOutput: [1024, Number.MAX_SAFE_INTEGER],
  rateIntervalMs: [1, Number.MAX_SAFE_INTEGER],
};

/**
 * Fills in the defaults and checks the values.
 *
 * @throws RangeError when an option is out of range. It names every such option, its value and its limits.
 */
export function resolveOptions(options: ConnectionOptions): ResolvedOptions {
  const given = Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined));
  const resolved: ResolvedOptions = { ...defaults, ...given };
  const problems: string[] = [];
  for (const [name, value] of Object.entries(resolved)) {
    if (typeof value === 'boolean') continue;
    const [min, max] = limits[name as keyof ConnectionOptions] ?? [0, Number.MAX_SAFE_INTEGER];
    if (Number.isSafeInteger(value) && value >= min && value <= max) continue;
    problems.push(`${name} is ${String(value)}, it must be an integer from ${min} to ${max}`);
  }
  if (problems.length > 0) throw new RangeError(`wrong HTTP/2 options: ${problems.join('; ')}`);
  return resolved;
}
