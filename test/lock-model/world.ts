import { type Held, isConclaveError } from '@conclave/client';
import { type FakeConclave, fakeConclave } from '@conclave/client/testing';
import { type Draw, Fate } from '../simulator/world/fate.js';
import { type Access, conflictsOf, Hold, sharesName } from './holds.js';
import { addLink } from './link.js';

export type Rule =
  | 'promised time'
  | 'running work'
  | 'rising tokens'
  | 'settles'
  | 'expected error'
  | 'prompt result'
  | 'own call'
  | 'free lock'
  | 'too large'
  | 'completes at close'
  | 'eligibility'
  | 'has a leader'
  | 'no keys left';

export interface Violation {
  readonly rule: Rule;
  readonly message: string;
}

/** An error that a generated function throws on purpose. */
export class ApplicationError extends Error {}

/** After a fault, every lease is renewed or lost within this time. */
const recoveryMs = 6_000;

/** The store, the clock and the faults of one seed, with everything that the checks have recorded. */
export class World {
  readonly conclave: FakeConclave = fakeConclave();
  readonly draw: Draw;
  readonly violations: Violation[] = [];
  readonly log: string[] = [];
  readonly holds: Hold[] = [];
  readonly unsettled = new Set<string>();
  /** True once the faults have stopped. From then on, functions begin no long or disturbing step. */
  isCalm = false;
  /** The sum of all stalls, which delay every timer. */
  stalledMs = 0;
  /** The number of faults so far. */
  faults = 0;
  private readonly isSlow: boolean;
  private recoveredAt = 0;
  private titles = 0;

  /** @param plant changes each handle, to show that the checks can fail. */
  constructor(
    seed: number,
    private readonly plant?: (held: Held) => void,
  ) {
    this.draw = new Fate(seed).draw('lock model');
    this.isSlow = this.draw.chance(0.3);
    addLink(this, this.conclave.client().store);
  }

  /** The delay of each response to a grant or a transaction. */
  get latencyMs(): number {
    return this.isSlow && !this.isCalm ? 200 : 0;
  }

  get now(): number {
    return this.conclave.clock.monotonic();
  }

  /** A clock that stands still during stalls, for limits on how long a call may take. */
  get runningMs(): number {
    return this.now - this.stalledMs;
  }

  get isHealthy(): boolean {
    return this.now >= this.recoveredAt;
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.conclave.clock.setTimer(ms, resolve));
  }

  note(event: string): void {
    this.log.push(`${Math.round(this.now)} ms: ${event}`);
  }

  fail(rule: Rule, message: string): void {
    this.note(`VIOLATION of '${rule}': ${message}`);
    this.violations.push({ rule, message });
  }

  /** Logs a call, and returns its unique title. */
  begin(call: string, options: object): string {
    const title = `#${++this.titles} ${call}`;
    this.note(
      `${title} ${JSON.stringify(options, (key, value: unknown) => (key === 'session' ? key : value))}`,
    );
    return title;
  }

  /** Requires the call to settle, and to reject only with an error of the application or with one of these codes. */
  async track(title: string, call: Promise<unknown>, codes: readonly string[] = []): Promise<void> {
    this.unsettled.add(title);
    try {
      await call;
      this.note(`${title} resolves`);
    } catch (error) {
      this.note(`${title} rejects with ${String(error)}`);
      const isExpected = isConclaveError(error)
        ? codes.includes(error.code)
        : error instanceof ApplicationError;
      if (!isExpected) this.fail('expected error', `${title} rejects with ${String(error)}`);
    } finally {
      this.unsettled.delete(title);
    }
  }

  /** The least time that a lease has left. A healthy client renews it at least every third of its TTL. */
  leaseLeftMs(ttlMs: number): number {
    return this.isHealthy ? ttlMs * (2 / 3) - Math.max(500, ttlMs / 10) : 0;
  }

  /** Records a new holder, and checks it against the earlier ones. */
  granted(title: string, access: Access, held: Held, ttlMs: number): Hold {
    this.plant?.(held);
    this.note(`${title} holds token ${held.token}`);
    const hold = new Hold(title, access, held, ttlMs);
    if (!this.isHealthy) hold.mayEndAt(this.now);
    for (const other of conflictsOf(hold, this.holds, this.now))
      this.fail(other.protectionAt(this.now)!, `${title} overlaps ${other.title}`);
    const newer = this.holds.find(
      (other) => sharesName(other.access, access) && other.held.token >= held.token,
    );
    if (access.kind === 'exclusive' && newer !== undefined)
      this.fail('rising tokens', `${title} has no higher token than ${newer.title}`);
    this.holds.push(hold);
    return hold;
  }

  partition(direction: 'both' | 'requests' | 'answers'): void {
    this.disturb(`the network loses ${direction}`, Infinity);
    this.conclave.partition(direction);
  }

  heal(): void {
    if (this.recoveredAt !== Infinity) return;
    this.note('the network heals');
    this.recoveredAt = this.now + recoveryMs;
    this.conclave.heal();
  }

  moveLeader(): void {
    this.disturb("the store's leader changes", 0);
    this.conclave.moveLeader();
  }

  stall(ms: number): void {
    this.disturb(`the event loop stalls for ${ms} ms`, ms);
    this.stalledMs += ms;
    this.conclave.stallEventLoop(ms);
  }

  private disturb(event: string, durationMs: number): void {
    this.note(event);
    this.faults += 1;
    for (const hold of this.holds) hold.mayEndAt(this.now + this.leaseLeftMs(hold.ttlMs));
    this.recoveredAt = Math.max(this.recoveredAt, this.now + durationMs + recoveryMs);
  }
}
