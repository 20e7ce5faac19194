/**
 * A single write or read, which may transfer fewer bytes than requested, like `fs.writeSync` and
 * `fs.readSync`.
 */
export type DiskTransfer = (bytes: Uint8Array, from: number, length: number, position: number) => number;

/** Ends the loop when a transfer makes no progress. It would be repeated for ever otherwise. */
class NoProgressError extends Error {
  readonly code = 'EIO';
  readonly errno = -5;
}

/** The system's error, and the position at which the write stopped. */
export interface WriteFailure {
  readonly error: unknown;
  readonly position: number;
}

/** Writes all of `length` bytes, in as many calls as the system needs. Returns undefined on success. */
export function writeFully(
  write: DiskTransfer,
  bytes: Uint8Array,
  length: number,
  position: number,
): WriteFailure | undefined {
  let done = 0;
  while (done < length) {
    try {
      const count = write(bytes, done, length - done, position + done);
      if (count <= 0) throw new NoProgressError('the system wrote nothing');
      done += count;
    } catch (error) {
      if (isInterrupted(error)) continue;
      return { error, position: position + done };
    }
  }
  return undefined;
}

/** Node takes the length of a read as a signed number of 32 bits. */
const readBytesMax = 2 ** 30;

/** Fills `bytes`, or less at the end of the file. Returns the number of bytes read. */
export function readFully(read: DiskTransfer, bytes: Uint8Array, position: number): number {
  let done = 0;
  while (done < bytes.length) {
    try {
      const count = read(bytes, done, Math.min(bytes.length - done, readBytesMax), position + done);
      if (count === 0) break;
      done += count;
    } catch (error) {
      if (!isInterrupted(error)) throw error;
    }
  }
  return done;
}

function isInterrupted(error: unknown): boolean {
  return errorCode(error) === 'EINTR';
}

/** The name of a system error's errno. */
export function errorCode(error: unknown): string {
  const code = (error as { code?: unknown } | null)?.code;
  return typeof code === 'string' ? code : 'EUNKNOWN';
}

/** The negative errno of a system error. */
export function errorNumber(error: unknown): number {
  const errno = (error as { errno?: unknown } | null)?.errno;
  return typeof errno === 'number' ? errno : -5;
}
