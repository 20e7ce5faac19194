import { Buffer } from 'node:buffer';
import { type Socket } from 'node:net';

/** The size of the largest read, the same as in libuv. */
const readBytes = 65_536;

/**
 * The buffer for every read of all sockets that use this function. Its bytes are processed before the next
 * read.
 */
const buffer = Buffer.allocUnsafeSlow(readBytes);

/**
 * The names of the internal slots that the option `onread` of `net.connect` sets. Accepted sockets have the
 * same slots, but no such option.
 */
const slotNames = ['kBuffer', 'kBufferCb'] as const;

interface ReadHandle {
  useUserBuffer?: (buffer: Uint8Array) => void;
}

/**
 * Makes an open socket read into one shared buffer, like the option `onread` of
 * `net.connect`. A read then needs neither an allocation of 64 KiB nor a stream. `onBytes` gets a view, which the
 * next read of any socket overwrites. The event `data` is not emitted any more; everything else is unchanged.
 *
 * With TLS, the records of one read all arrive, even if the socket is paused between them.
 *
 * @returns false, with nothing changed, when this version of Node has other internals, or while the stream still holds
 * bytes, which later ones must not overtake.
 */
export function shareReads(socket: Socket, onBytes: (bytes: Buffer) => void): boolean {
  if (socket.readableLength > 0) return false;
  const handle = (socket as unknown as { _handle?: ReadHandle | null })._handle;
  const symbols = Object.getOwnPropertySymbols(socket);
  const [bufferSlot, callbackSlot] = slotNames.map((name) => symbols.find((s) => s.description === name));
  if (typeof handle?.useUserBuffer !== 'function') return false;
  if (bufferSlot === undefined || callbackSlot === undefined) return false;
  const slots = socket as unknown as Record<symbol, unknown>;
  if (slots[bufferSlot] !== null || slots[callbackSlot] !== null) return false;
  slots[bufferSlot] = buffer;
  slots[callbackSlot] = (bytesRead: number): boolean => {
    onBytes(buffer.subarray(0, bytesRead));
    return true;
  };
  handle.useUserBuffer(buffer);
  return true;
}
