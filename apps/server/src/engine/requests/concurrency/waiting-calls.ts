import { ProtocolError } from '@conclave/protocol';
import { type Clock } from '../../platform/clock.js';

interface Endable {
  end(error: ProtocolError): void;
}

/** The Lock, Campaign and Observe calls of a member, from their start until they have cleaned up. */
export class WaitingCalls {
  private readonly running = new Map<Endable, Promise<void>>();
  private isStopped = false;

  constructor(private readonly clock: Clock) {}

  get count(): number {
    return this.running.size;
  }

  /** @param work Must not reject. */
  run(call: Endable, work: () => Promise<void>): void {
    if (this.isStopped) call.end(ProtocolError.of('Stopped'));
    this.running.set(
      call,
      work().finally(() => this.running.delete(call)),
    );
  }

  /** Ends all calls, also later ones, so that their callers retry at another member. */
  stop(): void {
    this.isStopped = true;
    for (const call of [...this.running.keys()]) call.end(ProtocolError.of('Stopped'));
  }

  /** Resolves when the stopped calls have deleted their keys, or after `limitMs`: there may be no quorum. */
  cleanedUp(limitMs: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = this.clock.after(limitMs, resolve);
      void Promise.all(this.running.values()).then(() => {
        timer.cancel();
        resolve();
      });
    });
  }
}
