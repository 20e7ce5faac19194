import { GrpcStatus, ProtocolError } from '@conclave/protocol';
import { type Counter, type Meter } from '../../platform/meter.js';
import { type Reply, type RequestCaller } from '../method.js';
import { type SliceTurns } from '../slice-turns.js';

/** So many ranges are read at a time. Further ones wait, because each keeps what it has read in memory. */
const runningMax = 16;
/** A client that has this much to read gets its next range when it has read. */
const unreadBytesMax = 16 << 20;
/** How often a client that must read first is looked at. */
const unreadCheckMs = 10;
/** The most bytes of requests that wait. */
const heldBytesMax = 32 << 20;
/** The memory of a waiting request besides its own bytes. */
const bytesPerRequest = 512;

/** Requests of clients whose connection is unknown take turns as one. */
const unknownConnection = {};

/** Reads and replies. It need not reply once `isCancelled` returns true. */
export type TurnRead = (reply: Reply, isCancelled: () => boolean) => void;

interface Range {
  readonly context: RequestCaller;
  /** The memory of the request while it waits. */
  readonly bytes: number;
  readonly reply: Reply;
  readonly read: TurnRead;
  state: 'admitted' | 'waiting' | 'running' | 'over';
}

/**
 * Lets ranges over several keys, and transactions of them, take turns when there are many. Connections follow each
 * other, so a client with thousands of ranges delays others by one of them, and a client that does not read causes no
 * delay. Below {@link runningMax} nothing waits, and reads of a single key never do.
 *
 * Invariants: `running` ranges were begun and are neither answered nor cancelled; `waiting` has no empty lists;
 * `heldBytes` is the memory of the requests that were held and not begun, refused or cancelled since.
 */
export class RangeTurns {
  private running = 0;
  private readonly waiting = new Map<object, Range[]>();
  private heldBytes = 0;
  private isScheduled = false;
  /** True while a timer runs for clients that must read first. */
  private isChecking = false;
  private readonly refused: Counter;

  constructor(
    private readonly slices: SliceTurns,
    meter: Meter,
  ) {
    const help = 'Bytes of the ranges that wait for their turn.';
    meter.observed('conclave_server_ranges_waiting_bytes', help, () => this.heldBytes);
    this.refused = meter.counter(
      'conclave_server_ranges_refused_total',
      'Ranges that were rejected because too many were waiting.',
    );
  }

  /**
   * Takes a request. Returns the function to call when this member's state may answer it. So a range that waits for the
   * leader takes no turn from others.
   */
  admit(context: RequestCaller, requestBytes: number, reply: Reply, read: TurnRead): () => void {
    const range: Range = { context, bytes: requestBytes + bytesPerRequest, reply, read, state: 'admitted' };
    context.onCancel = () => this.end(range);
    return () => {
      if (range.state === 'over') return;
      if (this.running < runningMax && this.heldBytes === 0 && !this.slices.isExceeded) this.begin(range);
      else this.hold(range);
    };
  }

  private begin(range: Range): void {
    if (range.state === 'waiting') this.heldBytes -= range.bytes;
    range.state = 'running';
    this.running++;
    const reply: Reply = (error, response) => {
      this.end(range);
      range.reply(error, response);
    };
    this.slices.run(() => range.read(reply, () => range.state === 'over'));
  }

  private end(range: Range): void {
    if (range.state === 'waiting') this.heldBytes -= range.bytes;
    if (range.state === 'running') this.running--;
    range.state = 'over';
    this.schedule();
  }

  private hold(range: Range): void {
    range.state = 'waiting';
    this.heldBytes += range.bytes;
    const { connection = unknownConnection } = range.context;
    const others = this.waiting.get(connection);
    if (others === undefined) this.waiting.set(connection, [range]);
    else others.push(range);
    if (this.heldBytes > heldBytesMax) this.refuseOne();
    this.schedule();
  }

  /** Refuses the last range of the connection with the most. */
  private refuseOne(): void {
    let most: Range[] = [];
    for (const ranges of this.waiting.values()) if (ranges.length > most.length) most = ranges;
    // The list is not empty afterwards, unless each connection has a single range.
    const range = most.length > 1 ? most.pop() : undefined;
    if (range?.state !== 'waiting') return;
    this.end(range);
    this.refused.add(1);
    range.reply(ProtocolError.unnamed(GrpcStatus.ResourceExhausted, tooMany), undefined);
  }

  private schedule(): void {
    this.slices.isCrowded = this.waiting.size > 0;
    if (this.isScheduled || this.waiting.size === 0 || this.running >= runningMax) return;
    this.isScheduled = true;
    this.slices.defer(() => this.turn());
  }

  private turn(): void {
    this.isScheduled = false;
    while (this.running < runningMax && !this.slices.isSpent) {
      const range = this.take();
      if (range === undefined) return this.checkLater();
      this.begin(range);
    }
    this.schedule();
  }

  /** Nobody waits, or only clients that must read first. */
  private checkLater(): void {
    this.slices.isCrowded = false;
    if (this.waiting.size === 0 || this.isChecking) return;
    this.isChecking = true;
    this.slices.after(unreadCheckMs, () => {
      this.isChecking = false;
      this.turn();
    });
  }

  /** Takes the next range out of the line, without those whose callers have given up. */
  private take(): Range | undefined {
    for (const [connection, ranges] of this.waiting) {
      if (unreadBytes(connection) > unreadBytesMax) continue;
      // Whoever had a turn goes to the end of the line.
      this.waiting.delete(connection);
      for (let range = ranges.shift(); range !== undefined; range = ranges.shift()) {
        if (range.state === 'over') continue;
        if (ranges.length > 0) this.waiting.set(connection, ranges);
        return range;
      }
    }
    return undefined;
  }
}

const tooMany =
  'conclave: too many ranges are waiting on this member; reduce the number of concurrent requests';

/** What a connection still has to read, if its transport tells. */
function unreadBytes(connection: object): number {
  return 'queuedBytes' in connection && typeof connection.queuedBytes === 'number'
    ? connection.queuedBytes
    : 0;
}
