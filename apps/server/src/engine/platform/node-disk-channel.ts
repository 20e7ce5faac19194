/**
 * The shared memory between the caller's thread and the log thread of a `NodeDisk`. The caller writes a
 * request and increments `request`. The log thread serves it, writes the outcome and increments `reply`. Each
 * side waits until the other's word changes. Atomics guarantee that everything written before that is
 * visible, so each side sees a complete request or outcome.
 *
 * Invariant: `reply <= request <= reply + 1`: at most one request is in flight.
 */
export const Word = {
  request: 0,
  reply: 1,
  command: 2,
  fd: 3,
  buffer: 4,
  length: 5,
  /** The step that failed: 0 none, 1 the write, 2 the sync. */
  failed: 6,
  /** The negative errno of the failure. */
  errno: 7,
} as const;

/**
 * The positions of the doubles behind the words: the offset to write at, the durations, and the offset of a
 * failure.
 */
export const Double = { offset: 0, writeMs: 1, syncMs: 2, failedAt: 3 } as const;

export const DiskCommand = { write: 1, writeAndSync: 2, close: 3 } as const;

/** Must be even, because doubles follow. */
const wordCount = 8;
const doubleCount = 4;

export interface Channel {
  readonly memory: SharedArrayBuffer;
  readonly words: Int32Array;
  readonly doubles: Float64Array;
}

export function createChannel(): Channel {
  return channelOn(new SharedArrayBuffer(wordCount * 4 + doubleCount * 8));
}

export function channelOn(memory: SharedArrayBuffer): Channel {
  const words = new Int32Array(memory, 0, wordCount);
  return { memory, words, doubles: new Float64Array(memory, wordCount * 4, doubleCount) };
}

/**
 * Announces a buffer to the log thread before the request that uses it. Without `memory`, the buffer is
 * dropped.
 */
export interface BufferMessage {
  readonly buffer: number;
  readonly memory: SharedArrayBuffer | undefined;
}
