import { type Observable } from 'rxjs';
import { type LeaseId } from '../../base/entry.js';
import { LeaseExpiredError } from '../../base/errors.js';
import { type Holder, type Release } from '../../base/process-hold.js';
import { type LeaseState } from '../../lease/lease.js';
import { type LiveLease } from '../../lease/live-lease.js';
import { type AcquisitionStop } from './acquisition-stop.js';
import { LocalQueues } from './local-queue.js';
import { SessionWork } from './session-work.js';
import { type Session } from './session.js';

/**
 * Invariant: `uses` counts the claims whose key may exist. The process keeps running while one of them is
 * referenced. A retired session closes when none is left.
 */
export class LiveSession implements Session {
  readonly work = new SessionWork();
  /** For the callers that pass this session. They share its keys, whichever client they use. */
  readonly queues = new LocalQueues<AcquisitionStop>();
  private uses = 0;
  private unreferencedUses = 0;
  private isRetired = false;
  private release: Release | undefined;

  constructor(
    readonly lease: LiveLease,
    /** True for the client's shared session, which all locks without a `session` option use. */
    readonly isShared = false,
    private readonly holder: Holder = {},
  ) {}

  get leaseId(): LeaseId {
    return this.lease.id;
  }

  get signal(): AbortSignal {
    return this.lease.signal;
  }

  get state$(): Observable<LeaseState> {
    return this.lease.state$;
  }

  remainingMs(): number {
    return this.lease.remainingMs();
  }

  isAlive(): boolean {
    return this.lease.isAlive();
  }

  /** True for a session that accepts no new claims. */
  get retired(): boolean {
    return this.isRetired;
  }

  /** @throws LeaseExpiredError when the session is lost, closed or retired. */
  use(): void {
    if (this.isRetired || !this.isAlive()) {
      throw new LeaseExpiredError('the session has ended', this.lease.lossReason ?? 'closed');
    }
    this.uses += 1;
    this.reviewProcessHold();
    this.lease.hold();
  }

  unuse(): void {
    this.uses -= 1;
    this.reviewProcessHold();
    this.lease.unhold();
    if (this.isRetired) this.closeIfUnused();
  }

  /** Lets the process exit in spite of one claim. Call the result once, after that claim's `unuse`. */
  unrefClaim(): Release {
    this.unreferencedUses += 1;
    this.reviewProcessHold();
    return () => {
      this.unreferencedUses -= 1;
      this.reviewProcessHold();
    };
  }

  private reviewProcessHold(): void {
    const isReferenced = this.uses > this.unreferencedUses;
    this.lease.setReferenced(isReferenced || this.unreferencedUses === 0);
    if (isReferenced) this.release ??= this.holder.hold?.();
    else {
      this.release?.();
      this.release = undefined;
    }
  }

  /** Stops accepting claims, and closes the session after the last one. */
  retire(): void {
    this.isRetired = true;
    this.closeIfUnused();
  }

  private closeIfUnused(): void {
    // A loss ends the claims but not their work. The pool waits for that before it revokes the lease.
    if (this.uses === 0 && (!this.isShared || this.isAlive())) void this.close();
  }

  close(): Promise<void> {
    this.isRetired = true;
    return this.lease.revoke();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
