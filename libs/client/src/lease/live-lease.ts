import { type etcdserverpb as pb } from '@conclave/protocol';
import { type Observable, ReplaySubject, type Subscription } from 'rxjs';
import { type LeaseId } from '../base/entry.js';
import { LeaseExpiredError, type LossReason } from '../base/errors.js';
import { type KvStore, type RequestStream } from '../base/kv-store.js';
import { type Clock, type Timer } from '../base/runtime.js';
import { type LeaseTerm, type Stamp, stampOf } from './lease-term.js';
import { type Lease, type LeaseState } from './lease.js';

/** The pause before the next attempt after a lost stream, in milliseconds; TTL/6 if that is less. */
const retryMs = 500;
/** A keep-alive costs a quorum round, so a new holder causes none within this fraction of the TTL after the last one. */
const freshFraction = 0.02;
/** A timer can fire this many milliseconds before its computed time, because of rounding. */
const roundingMs = 1;

/** A stream of keep-alives. `sent` is the time at which the unanswered request was sent. */
interface Renewals {
  readonly requests: RequestStream<pb.LeaseKeepAliveRequest>;
  sent: Stamp | undefined;
}

/** Another thread that renews a lease while this one is blocked. Copies of the SDK share it. */
export interface Standby {
  /** The time since it sent its last acknowledged renewal. Undefined if there was none. */
  renewalAgeMs(): number | undefined;
  /** True if it was still active this many milliseconds ago. */
  wasActive(agoMs: number): boolean;
}

/** Callbacks for the owner of a lease. */
export interface LeaseEvents {
  ended(lease: LiveLease): void;
  /** A keep-alive is being sent, this many milliseconds after it was due. */
  sent(delayMs: number): void;
  /** A keep-alive is being sent at least TTL/6 late, because the event loop was blocked. */
  starved(delayMs: number): void;
}

/**
 * A lease that is kept alive on a stream of its own. It is renewed every TTL/3, and every TTL/10 while it has a claim,
 * so that a holder enters an outage with most of its term left.
 *
 * When a request has had no response for TTL/3, a second stream is opened next to the first, which
 * stays open for TTL/3 more. Some proxies always respond that late, and a response counts from the sending of its own
 * request.
 *
 * Invariants: once lost the lease stays lost, even if a renewal succeeds later. At most one request is pending per
 * stream. `timer` is set exactly while the lease is not lost, and fires before or when the term ends.
 */
export class LiveLease implements Lease {
  private readonly states = new ReplaySubject<LeaseState>(1);
  readonly state$: Observable<LeaseState> = this.states.asObservable();
  standby: Standby | undefined;
  private loss: LossReason | undefined;
  private readonly abort = new AbortController();
  readonly signal: AbortSignal = this.abort.signal;
  private readonly replaced: Subscription;
  private current: Renewals | undefined;
  private overdue: Renewals | undefined;
  private timer: Timer | undefined;
  private keepsProcess = false;
  private mayKeepProcess = true;
  private sentAt = -Infinity;
  private beatAt = 0;
  /** True when a new holder wants a renewal before the interval has passed. */
  private isRenewalWanted = false;
  /**
   * The time at which the timer fires: when the next request is due, or at the end of the term if that is
   * sooner.
   */
  private dueAt = 0;
  private holders = 0;
  private revoking: Promise<void> | undefined;

  constructor(
    private readonly store: KvStore,
    private readonly clock: Clock,
    readonly id: LeaseId,
    /** The cluster that granted the lease; 0n for an adopted lease. */
    readonly clusterId: bigint,
    private readonly term: LeaseTerm,
    private readonly events: LeaseEvents,
  ) {
    this.states.next({ kind: 'alive', deadline: term.deadline() });
    this.replaced = store.replaced$.subscribe(() => this.lose('store-replaced'));
    this.wake(this.intervalMs());
  }

  get ttlMs(): number {
    return this.term.grantedMs;
  }

  get marginMs(): number {
    return this.term.marginMs;
  }

  remainingMs(): number {
    return this.isAlive() ? this.term.remainingMs() : 0;
  }

  /** See {@link LeaseTerm.graceMs}. */
  graceMs(): number {
    return this.term.graceMs();
  }

  isAlive(): boolean {
    if (this.loss !== undefined) return false;
    this.countStandbyRenewal();
    const reason = this.term.over();
    if (reason === undefined) return true;
    this.lose(reason);
    return false;
  }

  get lossReason(): LossReason | undefined {
    return this.loss;
  }

  /** Counts a claim until `unhold`. Meanwhile the process keeps running, and the lease is renewed more often. */
  hold(): void {
    this.holders += 1;
    if (this.holders > 1 || this.loss !== undefined) return;
    // A new holder should get a fresh term, so a request is sent now, unless one is under way or was just sent.
    const now = this.clock.monotonic();
    const isFresh = this.current?.sent !== undefined || now - this.sentAt < freshFraction * this.ttlMs;
    this.isRenewalWanted ||= !isFresh;
    const wantedAt = isFresh ? Math.max(now, this.sentAt + this.intervalMs()) : now;
    // A timer that is due stays. Holders that follow each other closely would otherwise put it off for ever.
    if (this.beatAt > wantedAt + (isFresh ? roundingMs : 0)) this.wake(wantedAt - now);
    else if (!this.keepsProcess) this.wake(Math.max(0, this.beatAt - now));
  }

  unhold(): void {
    this.holders -= 1;
  }

  /** With false, the process can exit although the lease has claims. It is renewed as before. */
  setReferenced(isReferenced: boolean): void {
    if (isReferenced === this.mayKeepProcess) return;
    this.mayKeepProcess = isReferenced;
    if (this.loss === undefined) this.wake(Math.max(0, this.beatAt - this.clock.monotonic()));
  }

  /** Called when another request has reported that the lease does not exist. */
  notFound(): void {
    if (this.isAlive()) this.lose('lease-expired-server');
  }

  revoke(): Promise<void> {
    this.revoking ??= this.sendRevoke();
    return this.revoking;
  }

  abandon(): void {
    this.lose('closed');
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.revoke();
  }

  private async sendRevoke(): Promise<void> {
    const timeoutMs = this.remainingMs();
    const mayExist = this.lossReason === undefined || this.lossReason === 'clock-jump';
    this.lose('closed');
    if (!mayExist) return;
    await this.store
      .leaseRevoke({ ID: this.id }, { timeoutMs: Math.max(1, timeoutMs) })
      .catch(() => undefined);
  }

  private countStandbyRenewal(): void {
    const ageMs = this.standby?.renewalAgeMs();
    if (ageMs === undefined) return;
    const { monotonicMs, wallMs } = stampOf(this.clock);
    this.term.renew({ monotonicMs: monotonicMs - ageMs, wallMs: wallMs - ageMs }, this.ttlMs);
  }

  private intervalMs(): number {
    return this.term.grantedMs / (this.holders > 0 ? 10 : 3);
  }

  /** The time until the next request is due. A pending request has TTL/3 for its response, whatever the interval is. */
  private untilNextRequestMs(): number {
    if (this.current === undefined || this.isRenewalWanted) return 0;
    const periodMs = this.current.sent === undefined ? this.intervalMs() : this.term.grantedMs / 3;
    return this.sentAt + periodMs - this.clock.monotonic();
  }

  private wake(delayMs: number): void {
    this.timer?.cancel();
    this.beatAt = this.clock.monotonic() + delayMs;
    const waitMs = Math.min(delayMs, Math.max(0, this.term.remainingMs()));
    this.dueAt = this.clock.monotonic() + waitMs;
    this.keepsProcess = this.mayKeepProcess && this.holders > 0;
    this.timer = this.clock.setTimer(waitMs, () => this.beat(), this.keepsProcess);
  }

  private beat(): void {
    const earlyMs = this.untilNextRequestMs();
    if (earlyMs > roundingMs && this.isAlive()) return this.wake(Math.min(earlyMs, this.intervalMs()));
    const lateMs = this.clock.monotonic() - this.dueAt;
    const isCovered = this.standby?.wasActive(lateMs) === true && this.isAlive();
    if (lateMs > this.term.grantedMs / 6 && !isCovered) this.events.starved(lateMs);
    if (!this.isAlive()) return;
    if (this.current?.sent !== undefined) {
      this.overdue?.requests.cancel('stalled');
      this.overdue = this.current;
      this.overdue.requests.doubt?.();
      this.current = undefined;
      this.suspect();
      if (this.loss !== undefined) return;
    }
    this.isRenewalWanted = false;
    this.current ??= this.open();
    this.current.sent = stampOf(this.clock);
    this.sentAt = this.current.sent.monotonicMs;
    this.current.requests.send({ ID: this.id });
    this.events.sent(lateMs);
    this.wake(this.intervalMs());
  }

  private open(): Renewals {
    const renewals: Renewals = {
      sent: undefined,
      requests: this.store.leaseKeepAlive({
        next: (answer) => this.onAnswer(answer, renewals),
        error: () => this.onStreamLost(renewals),
      }),
    };
    return renewals;
  }

  private onAnswer(answer: pb.LeaseKeepAliveResponse, renewals: Renewals): void {
    const { sent } = renewals;
    if (answer.ID !== this.id || sent === undefined) return;
    // After a stall the answer may be handled before the timer that ends the term. It is too late all the
    // same.
    if (!this.isAlive()) return;
    // This process stops relying on a lease before the server lets it expire. So a missing lease was revoked.
    if (answer.TTL <= 0n) return this.lose('revoked');
    this.term.renew(sent, Number(answer.TTL) * 1_000);
    renewals.sent = undefined;
    this.endOverdue();
    this.states.next({ kind: 'alive', deadline: this.term.deadline() });
  }

  private onStreamLost(renewals: Renewals): void {
    if (renewals === this.overdue) this.overdue = undefined;
    if (renewals !== this.current) return;
    this.current = undefined;
    if (!this.isAlive()) return;
    this.wake(Math.min(retryMs, this.term.grantedMs / 6));
    this.suspect();
  }

  private endOverdue(): void {
    this.overdue?.requests.cancel();
    this.overdue = undefined;
  }

  /** A subscriber can end the lease during this call. */
  private suspect(): void {
    this.states.next({ kind: 'suspect', deadline: this.term.deadline() });
  }

  private lose(reason: LossReason): void {
    if (this.loss !== undefined) return;
    this.loss = reason;
    this.timer?.cancel();
    this.current?.requests.cancel();
    this.current = undefined;
    this.endOverdue();
    this.replaced.unsubscribe();
    this.states.next({ kind: 'lost', reason });
    this.states.complete();
    this.abort.abort(new LeaseExpiredError(`lease ${this.id.toString(16)} is lost: ${reason}`, reason));
    this.events.ended(this);
  }
}
