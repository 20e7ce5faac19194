import { settledWithin } from '../../base/cancellation.js';
import { type ClientWarning, type Host } from '../../base/host.js';
import { heldUntil } from '../../base/process-hold.js';
import { type Clock, type Timer } from '../../base/runtime.js';
import { whenAborted } from '../../base/stop.js';
import { type Lease } from '../../lease/lease.js';
import { AwaitedWork } from './awaited-work.js';
import { releaseMs } from './closing.js';

/** A lock, a leadership or a job's marker whose work has outlasted `close()` or `resign()`. */
export interface KeptHold {
  /** For the warning. */
  readonly what: string;
  readonly lease: Lease;
  /** The end of the limit that the user has set for this hold, on the monotonic clock. Infinity without one. */
  limitAt(): number;
  /** Absent if the work ends the lease itself. */
  workEnded?(): Promise<unknown>;
  /** Called once: when the work or the lease has ended, or a limit has passed. It must not reject. */
  release(): Promise<void>;
}

interface Wait {
  readonly end: () => void;
  timer?: Timer | undefined;
}

/** A timer can fire this many milliseconds before its computed time, because of rounding. */
const roundingMs = 1;

function delayedRelease(what: string): ClientWarning {
  return {
    code: 'release-delayed',
    message:
      `${what} stays held, because its work has not ended in time; it is released when the work ends, or expires after the process has exited. ` +
      'End the work when its signal aborts. To release it while the work still runs, set a limit: maxHold, drain, or shutdown.drain in NestJS',
  };
}

/**
 * Keeps the keys of running work after the default times have passed, so that no other holder overlaps it. A closed
 * client keeps its connection and these leases until it is idle.
 *
 * Invariant: a kept hold does not keep the process running. Its release does, for at most `releaseMs`.
 */
export class KeptHolds {
  private readonly waits = new Map<KeptHold, Wait>();
  private readonly unreleased = new AwaitedWork<KeptHold>();
  private readonly releases = new Set<Promise<void>>();
  private readonly reservedLeases = new Set<Lease>();
  private clientLimitAt = Infinity;

  constructor(
    private readonly clock: Clock,
    private readonly host: Pick<Host, 'warn' | 'hold'>,
  ) {}

  get isIdle(): boolean {
    return this.unreleased.isIdle;
  }

  get leases(): ReadonlySet<Lease> {
    return new Set([...this.unreleased].map(({ lease }) => lease));
  }

  get reserved(): ReadonlySet<Lease> {
    return this.reservedLeases;
  }

  /** Announces a lease that is kept if it outlasts the drain, so that `close()` does not revoke it earlier. */
  reserve(lease: Lease): void {
    if (lease.signal.aborted) return;
    this.reservedLeases.add(lease);
    whenAborted(lease.signal, () => this.reservedLeases.delete(lease));
  }

  idle(): Promise<void> {
    return this.unreleased.idle();
  }

  /** Resolves when the releases that have begun have ended. */
  releasesEnded(): Promise<unknown> {
    return Promise.all(this.releases);
  }

  /** Returns false if the lease has ended or a limit has passed. The caller then releases the hold itself. */
  keep(hold: KeptHold): boolean {
    if (!hold.lease.isAlive() || this.remainingMs(hold) <= roundingMs) return false;
    this.unreleased.begin(hold);
    void this.releaseLater(hold);
    this.host.warn(delayedRelease(hold.what));
    return true;
  }

  /** Limits all holds, including later ones, to this time from now. */
  limitTo(limitMs: number): void {
    this.clientLimitAt = Math.min(this.clientLimitAt, this.clock.monotonic() + limitMs);
    this.reviewLimits();
  }

  /** Call it when the limit of a hold has changed. */
  reviewLimits(): void {
    for (const [hold, wait] of this.waits) {
      const remainingMs = this.remainingMs(hold);
      wait.timer?.cancel();
      if (remainingMs <= 0) wait.end();
      else if (remainingMs < Infinity) wait.timer = this.clock.setTimer(remainingMs, wait.end);
    }
  }

  private remainingMs(hold: KeptHold): number {
    return Math.min(this.clientLimitAt, hold.limitAt()) - this.clock.monotonic();
  }

  private async releaseLater(hold: KeptHold): Promise<void> {
    const { promise: ended, resolve: end } = Promise.withResolvers<void>();
    const wait: Wait = { end };
    this.waits.set(hold, wait);
    this.reviewLimits();
    const forget = whenAborted(hold.lease.signal, end);
    void hold.workEnded?.().then(() => end());
    await ended;
    forget();
    wait.timer?.cancel();
    this.waits.delete(hold);
    const release = heldUntil(this.host, () => settledWithin(this.clock, releaseMs, hold.release()));
    this.releases.add(release);
    await release;
    this.releases.delete(release);
    this.unreleased.end(hold);
  }
}
