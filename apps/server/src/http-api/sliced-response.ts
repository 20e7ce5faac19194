import { type Writable } from 'node:stream';

/**
 * The number of characters that are written before the event loop continues. This is about a millisecond of
 * work.
 */
const sliceCharacters = 65_536;

/**
 * Writes the pieces of a long text, one slice per turn of the event loop, and no faster than the peer reads.
 * Then ends the stream. `onRead` is called when a slow peer has read a slice.
 */
export function sendInSlices(target: Writable, pieces: Iterator<string, void>, onRead?: () => void): void {
  writeInSlices(target, pieces, (rest) => target.end(rest), onRead);
}

/** Writes like `sendInSlices`, but gives the last slice to `finish` and leaves the stream open. */
export function writeInSlices(
  target: Writable,
  pieces: Iterator<string, void>,
  finish: (rest: string) => void,
  onRead?: () => void,
): void {
  const next = (): void => {
    if (target.destroyed) return;
    let slice = '';
    while (slice.length < sliceCharacters) {
      const piece = pieces.next();
      if (piece.done === true) return finish(slice);
      slice += piece.value;
    }
    // When the peer reads as fast as this writes, the stream never fills. Without waiting for the next turn,
    // all slices would be written in one go.
    if (target.write(slice)) setImmediate(next);
    else
      target.once('drain', () => {
        onRead?.();
        setImmediate(next);
      });
  };
  next();
}
