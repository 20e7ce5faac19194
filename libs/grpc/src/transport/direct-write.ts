import { writeSync, writevSync } from 'node:fs';
import { type Socket } from 'node:net';

const nothing: readonly Uint8Array[] = [];

/**
 * Hands chunks to the kernel at once, past the stream of a socket without TLS. The stream makes a request object and a
 * callback for each write, which cost a fifth of a small call.
 *
 * @returns What is left for `socket.write`: the bytes for which the kernel has no room. All chunks are left while the
 * socket connects or has bytes of its own to send, and where it has no descriptor. A failed write destroys the socket.
 */
export function writeDirectly(socket: Socket, chunks: readonly Uint8Array[]): readonly Uint8Array[] {
  if (socket.connecting || socket.writableLength > 0) return chunks;
  // Read for each write, because another file may get the number when the socket has closed.
  const descriptor = (socket as { _handle?: { fd?: number } | null })._handle?.fd ?? -1;
  if (descriptor < 0) return chunks;
  try {
    const written =
      chunks.length === 1
        ? writeSync(descriptor, chunks[0], 0, chunks[0].length)
        : writevSync(descriptor, chunks);
    return behind(chunks, written);
  } catch (error) {
    const failure = error as NodeJS.ErrnoException;
    // The kernel reports these only once. The stream meets every other error again, and knows which ones pass.
    if (failure.code !== 'ECONNRESET' && failure.code !== 'ETIMEDOUT') return chunks;
    socket.destroy(failure);
    return nothing;
  }
}

/** The chunks without their first bytes. */
function behind(chunks: readonly Uint8Array[], bytes: number): readonly Uint8Array[] {
  for (let at = 0; at < chunks.length; at++) {
    if (bytes < chunks[at].length) return [chunks[at].subarray(bytes), ...chunks.slice(at + 1)];
    bytes -= chunks[at].length;
  }
  return nothing;
}
