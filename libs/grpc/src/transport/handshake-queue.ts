import { type Buffer } from 'node:buffer';
import { type Readable } from 'node:stream';
import { type Runtime } from '../runtime.js';

/** Node accepts one connection per turn, so the queue shrinks even while clients keep arriving. */
const handshakesPerTurn = 2;
const throttledPauseMs = 50;

/**
 * Paces the TLS handshakes of one port, so that a crowd of clients cannot delay the other work of the process.
 * Handshakes start in order, a few per event loop turn. While the queue is throttled, a pause follows each turn.
 *
 * Invariant: a turn is scheduled while a socket waits.
 */
export class HandshakeQueue {
  private readonly waiting = new Set<() => void>();
  private isScheduled = false;

  constructor(
    private readonly runtime: Pick<Runtime, 'after' | 'defer'>,
    private readonly isThrottled: () => boolean,
  ) {}

  /** True when a new handshake need not wait. */
  get isIdle(): boolean {
    return this.waiting.size === 0 && !this.isThrottled();
  }

  /**
   * Queues a socket whose first bytes have arrived. Calls back once: with true when its handshake may start, or with
   * false if it has closed.
   */
  add(socket: Readable, done: (isOpen: boolean) => void): void {
    // A socket reports that the client has left only after its bytes were read.
    const head = socket.read() as Buffer;
    const drop = (): void => void socket.destroy();
    const release = (): void => {
      this.waiting.delete(release);
      socket.off('end', drop).off('close', release);
      if (socket.destroyed) return done(false);
      socket.off('error', drop).unshift(head);
      done(true);
    };
    socket.on('end', drop).on('error', drop).on('close', release);
    this.waiting.add(release);
    if (!this.isScheduled) this.schedule();
  }

  private schedule(): void {
    this.isScheduled = true;
    this.runtime.defer(() => this.startNext());
  }

  private startNext(): void {
    this.isScheduled = this.waiting.size > 0;
    if (!this.isScheduled) return;
    if (this.isThrottled()) this.runtime.after(throttledPauseMs, () => this.schedule());
    else this.schedule();
    let started = 0;
    for (const release of this.waiting) {
      release();
      if (++started === handshakesPerTurn) break;
    }
  }
}
