import { type Runtime } from '../runtime.js';

/**
 * A part of {@link ClientMemory}: what one connection makes this side keep, because the client sends or reads
 * slowly.
 *
 * Invariant: `bytes` is the sum of everything that was held and not released yet.
 */
export class HeldMemory {
  bytes = 0;
  /** Since when nothing was released. Has a meaning only while `bytes` is positive. */
  stuckSince = 0;

  constructor(
    private readonly memory: ClientMemory,
    /** Ends whatever holds the memory. It must release everything before it returns. */
    readonly end: () => void,
    /** Whether it may exceed the limit while it is the only holder. */
    readonly mayExceed: () => boolean,
  ) {}

  hold(bytes: number): void {
    if (this.bytes === 0) this.memory.begins(this);
    this.bytes += bytes;
    this.memory.changed(bytes);
  }

  /** The client has read or sent something, although nothing can be released yet. */
  goesOn(): void {
    this.memory.goesOn(this);
  }

  release(bytes: number): void {
    this.bytes -= bytes;
    if (this.bytes === 0) this.memory.ends(this);
    else this.memory.goesOn(this);
    this.memory.changed(-bytes);
  }
}

/**
 * The memory that all clients together make this side keep: answers that they have not read, and requests that they
 * have not sent completely. When it is more than `maxBytes`, whoever is stuck for the longest time is ended, until the
 * rest fits. So clients that go on keep what they have, however many others do not.
 *
 * Invariant: `used` is the sum of `holders`, which has exactly the holders with bytes.
 */
export class ClientMemory {
  /** How often a holder was ended for the others. */
  ended = 0;
  private usedBytes = 0;
  private readonly holders = new Set<HeldMemory>();
  private isChecking = false;

  constructor(
    readonly maxBytes: number,
    private readonly runtime: Pick<Runtime, 'now' | 'defer'>,
  ) {}

  get used(): number {
    return this.usedBytes;
  }

  holder(end: () => void, mayExceed: () => boolean = () => true): HeldMemory {
    return new HeldMemory(this, end, mayExceed);
  }

  begins(holder: HeldMemory): void {
    holder.stuckSince = this.runtime.now();
    this.holders.add(holder);
  }

  goesOn(holder: HeldMemory): void {
    holder.stuckSince = this.runtime.now();
  }

  ends(holder: HeldMemory): void {
    this.holders.delete(holder);
  }

  changed(bytes: number): void {
    this.usedBytes += bytes;
    if (this.usedBytes <= this.maxBytes || this.isChecking) return;
    // In the next turn, because the holder is in the middle of something.
    this.isChecking = true;
    this.runtime.defer(() => {
      this.isChecking = false;
      this.makeRoom();
    });
  }

  /** A single message may be larger than the limit, so the last holder can stay. */
  private makeRoom(): void {
    while (this.usedBytes > this.maxBytes) {
      let stuck: HeldMemory | undefined;
      for (const each of this.holders)
        if (stuck === undefined || each.stuckSince < stuck.stuckSince) stuck = each;
      if (stuck === undefined || (this.holders.size === 1 && stuck.mayExceed())) return;
      this.ended++;
      this.holders.delete(stuck);
      stuck.end();
    }
  }
}
