import { Buffer } from 'node:buffer';

/**
 * The bytes of one message, in one piece or in several that follow each other. So bytes that are in memory already
 * reach the socket without a copy. Nobody changes a piece, because many messages may have it.
 */
export type Pieces = Uint8Array | readonly Uint8Array[];

/** The pieces as a list. */
export function listed(pieces: Pieces): readonly Uint8Array[] {
  return ArrayBuffer.isView(pieces) ? [pieces] : pieces;
}

/** The number of bytes in all pieces. */
export function lengthOf(pieces: Pieces): number {
  if (ArrayBuffer.isView(pieces)) return pieces.length;
  let length = 0;
  for (const piece of pieces) length += piece.length;
  return length;
}

/** The bytes in one piece. Several pieces are copied. */
export function joined(pieces: Pieces): Uint8Array {
  return ArrayBuffer.isView(pieces) ? pieces : Buffer.concat(pieces);
}
