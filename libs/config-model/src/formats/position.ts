import { type Position } from '../error.js';

/** Converts an offset in a text into line and column. Lines end with LF, CR LF or CR. */
export function positionAt(text: string, offset: number): Position {
  return positionsIn(text)(offset);
}

/** {@link positionAt} for many offsets of one text. It searches the text for lines once, at the first call. */
export function positionsIn(text: string): (offset: number) => Position {
  let starts: readonly number[] | undefined;
  return (offset) => {
    starts ??= [0, ...Array.from(text.matchAll(/\r\n|\n|\r/g), (end) => end.index + end[0].length)];
    let [low, high] = [0, starts.length - 1];
    while (low < high) {
      const middle = Math.ceil((low + high) / 2);
      if (starts[middle]! <= offset) low = middle;
      else high = middle - 1;
    }
    return { line: low + 1, column: Math.min(offset, text.length) - starts[low]! + 1 };
  };
}
