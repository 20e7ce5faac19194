import { Buffer } from 'node:buffer';
import { assert } from './assert.js';
import { type Lender } from './lender.js';

/**
 * The waiting DATA of one stream, in the pieces that the application passed.
 *
 * Invariant: `bytes` is the sum of the lengths of `pieces[head..]` minus `offset`. No piece is empty.
 * `offset` lies inside `pieces[head]`. `lenders[i]` is the lender of `pieces[i]`.
 */
export class SendQueue {
  bytes = 0;
  /** The sum of the lengths of `pieces[head..]`. A piece takes its whole memory until its last octet is taken. */
  heldBytes = 0;
  /**
   * The lender of the piece that the last `take` completed. Undefined when it did not complete a piece, or
   * when the piece was not lent.
   */
  finished: Lender | undefined;
  private pieces: Uint8Array[] = [];
  private lenders: (Lender | undefined)[] = [];
  private head = 0;
  private offset = 0;

  push(piece: Uint8Array, lender?: Lender): void {
    if (piece.length === 0) return;
    this.pieces.push(piece);
    this.lenders.push(lender);
    this.bytes += piece.length;
    this.heldBytes += piece.length;
  }

  /**
   * Removes and returns at most `max` octets, which are a piece or the beginning of one. The queue must not
   * be empty.
   */
  take(max: number): Uint8Array {
    const piece = this.pieces[this.head];
    assert(piece !== undefined && max > 0, 'a send queue gives octets only while it has some');
    const rest = piece.length - this.offset;
    const length = rest < max ? rest : max;
    const taken = length === piece.length ? piece : piece.subarray(this.offset, this.offset + length);
    this.bytes -= length;
    this.finished = length === rest ? this.lenders[this.head] : undefined;
    if (length === rest) this.advance(piece);
    else this.offset += length;
    return taken;
  }

  clear(): void {
    this.pieces = [];
    this.lenders = [];
    this.finished = undefined;
    this.head = 0;
    this.offset = 0;
    this.bytes = 0;
    this.heldBytes = 0;
  }

  private advance(piece: Uint8Array): void {
    this.heldBytes -= piece.length;
    this.offset = 0;
    this.head++;
    if (this.head === this.pieces.length) {
      this.pieces.length = 0;
      this.lenders.length = 0;
      this.head = 0;
    } else if (this.head >= 64 && this.head * 2 >= this.pieces.length) {
      // Removes the slots of pieces taken before. There are enough of them to pay for the move of the others.
      this.pieces.splice(0, this.head);
      this.lenders.splice(0, this.head);
      this.head = 0;
    }
  }
}

/**
 * A piece that keeps little more memory alive than its own octets. The limits count only the octets that wait, so a
 * small part of a large buffer is copied before it waits.
 */
export function withoutSurplus(piece: Uint8Array): Uint8Array {
  return piece.buffer.byteLength > Math.max(2 * piece.length, Buffer.poolSize) ? Buffer.from(piece) : piece;
}
