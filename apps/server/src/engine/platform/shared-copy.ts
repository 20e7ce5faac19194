import { Buffer } from 'node:buffer';

/** Below this length the call into the runtime costs more than it saves. */
const nativeFromBytes = 512;
/** It works on every Uint8Array. */
const { fill } = Buffer.prototype as { fill: (source: Uint8Array, start: number, end: number) => void };

/**
 * Copies bytes to or from memory that threads share, while no other thread uses that part of it. `set` copies such
 * memory in atomic steps, byte by byte when the two sides are not aligned alike. `fill` is up to 20 times as fast.
 */
export function copyShared(target: Uint8Array, source: Uint8Array, at: number): void {
  if (source.length < nativeFromBytes) target.set(source, at);
  else fill.call(target, source, at, at + source.length);
}
