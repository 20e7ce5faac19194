import { type Writable } from 'node:stream';
import { type JsonWriter, slicedFromBytes } from './json-writer.js';
import { writeInSlices } from './sliced-response.js';

/**
 * Writes the messages of a stream as lines of JSON. A long message is written in slices, and later lines wait
 * behind it.
 *
 * Invariant: `waiting` is defined exactly while slices are written. It has the lines that have not begun.
 */
export class ResultLines {
  private waiting: Iterable<string>[] | undefined;
  private last: string | undefined;

  /** @param onDrain Called when more may be sent after `send` has returned false. */
  constructor(
    private readonly target: Writable,
    private readonly writer: JsonWriter,
    private readonly onDrain: () => void,
  ) {
    target.on('drain', () => {
      if (this.waiting === undefined) onDrain();
    });
  }

  /** Returns false when the sender must wait. A long message must stay unchanged. */
  send(message: Uint8Array): boolean {
    if (message.length < slicedFromBytes) {
      const line = `{"result":${this.writer.write(message)}}\n`;
      if (this.waiting === undefined) return this.target.write(line);
      this.waiting.push([line]);
    } else if (this.waiting !== undefined) {
      this.waiting.push(this.piecesOf(message));
    } else {
      this.waiting = [this.piecesOf(message)];
      // The sender must have its result before `onDrain` is called.
      setImmediate(() => this.writeWaiting());
    }
    return false;
  }

  /** Ends the stream with this text, behind all lines. */
  end(last = ''): void {
    if (this.waiting === undefined) this.target.end(last);
    else this.last = last;
  }

  private writeWaiting(): void {
    writeInSlices(this.target, this.waitingPieces(), (rest) => {
      this.waiting = undefined;
      if (this.last !== undefined) this.target.end(rest + this.last);
      else if (this.target.write(rest)) this.onDrain();
    });
  }

  private *waitingPieces(): Generator<string, void> {
    for (let line = this.waiting?.shift(); line !== undefined; line = this.waiting?.shift()) yield* line;
  }

  private *piecesOf(message: Uint8Array): Generator<string, void> {
    yield '{"result":';
    yield* this.writer.pieces(message);
    yield '}\n';
  }
}
