import { type Buffer } from 'node:buffer';
import { ErrorCode } from './error-code.js';
import { defaultFrameSize, defaultWindow, uint31Max } from './frame.js';

/** Identifiers of settings (RFC 9113 section 6.5.2). */
export const SettingId = {
  HEADER_TABLE_SIZE: 0x1,
  ENABLE_PUSH: 0x2,
  MAX_CONCURRENT_STREAMS: 0x3,
  INITIAL_WINDOW_SIZE: 0x4,
  MAX_FRAME_SIZE: 0x5,
  MAX_HEADER_LIST_SIZE: 0x6,
  /** A private extension, which other peers ignore. Like pings, settings do not pass through HTTP/2 proxies. */
  MIN_PING_INTERVAL_MS: 0xf0c1,
  /** Private too. A client sets it to 1 while it can move to another server, and a server to ask for that. A higher value also names a destination. */
  MOVE: 0xf0c2,
} as const;

/** The peer's settings in force. */
export interface PeerSettings {
  readonly headerTableSize: number;
  /** Infinity when the peer has set no limit. */
  readonly maxConcurrentStreams: number;
  readonly initialWindowSize: number;
  readonly maxFrameSize: number;
  /** Only a recommendation (RFC 9113 section 6.5.2). Infinity when the peer has set no limit. */
  readonly maxHeaderListSize: number;
  /** The shortest interval between pings that the peer allows, if it advertises one. */
  readonly minPingIntervalMs?: number;
  /** See {@link SettingId.MOVE}. */
  readonly move?: number;
}

/** The settings before the peer's first SETTINGS frame. */
export const initialPeerSettings: PeerSettings = {
  headerTableSize: 4096,
  maxConcurrentStreams: Infinity,
  initialWindowSize: defaultWindow,
  maxFrameSize: defaultFrameSize,
  maxHeaderListSize: Infinity,
};

/** The rule that a SETTINGS frame breaks. The connection ends with this error. */
export interface SettingsViolation {
  readonly code: number;
  readonly reason: string;
}

/**
 * Applies a SETTINGS frame with the payload `buffer[start, end)`, whose length is a multiple of six. Returns
 * the new settings, or the rule that the frame breaks. Unknown identifiers are ignored.
 *
 * @param fromServer True when the sender is a server, which must not enable push.
 */
export function applySettings(
  current: PeerSettings,
  buffer: Buffer,
  start: number,
  end: number,
  fromServer: boolean,
): PeerSettings | SettingsViolation {
  const next = { ...current };
  for (let position = start; position < end; position += 6) {
    const id = buffer.readUInt16BE(position);
    const value = buffer.readUInt32BE(position + 2);
    if (id === SettingId.HEADER_TABLE_SIZE) next.headerTableSize = value;
    else if (id === SettingId.MAX_CONCURRENT_STREAMS) next.maxConcurrentStreams = value;
    else if (id === SettingId.MAX_HEADER_LIST_SIZE) next.maxHeaderListSize = value;
    else if (id === SettingId.MIN_PING_INTERVAL_MS) next.minPingIntervalMs = value;
    else if (id === SettingId.MOVE) next.move = value;
    else if (id === SettingId.ENABLE_PUSH) {
      if (value > (fromServer ? 0 : 1)) return protocolError(`ENABLE_PUSH ${value}`);
    } else if (id === SettingId.INITIAL_WINDOW_SIZE) {
      if (value > uint31Max)
        return { code: ErrorCode.FLOW_CONTROL_ERROR, reason: `INITIAL_WINDOW_SIZE ${value}` };
      next.initialWindowSize = value;
    } else if (id === SettingId.MAX_FRAME_SIZE) {
      if (value < defaultFrameSize || value > 0xffffff) return protocolError(`MAX_FRAME_SIZE ${value}`);
      next.maxFrameSize = value;
    }
  }
  return next;
}

function protocolError(what: string): SettingsViolation {
  return { code: ErrorCode.PROTOCOL_ERROR, reason: `SETTINGS with ${what}` };
}
