import { type DistributedMutex, type Held, HoldLimitError, isConclaveError, op } from '@conclave/client';
import { guardedKeyOf, lateKey } from '../checks/hold-check.js';
import { type WorkerProcess } from '../workers/worker-process.js';
import { type Draw } from '../world/fate.js';
import { Violation } from '../world/violation.js';
import { type HoldParts } from './hold-parts.js';
import { type TrackedHold } from './tracked-hold.js';

const behaviors = ['quick', 'ends at the limit', 'ends in the grace', 'ends late', 'hangs'] as const;

/** Separates a check from the SDK's timer for the same moment. */
const toleranceMs = 1;

/** How long `run` waits for the release. */
const releaseWaitMs = 1_000;

/** One call of `mutex.run` with `maxHold`. It checks M7 as the function and its caller observe it. */
export class LimitedCall {
  private readonly behavior: (typeof behaviors)[number];
  private hold: TrackedHold | undefined;
  private isLimited = false;
  private isRunning = true;
  /** When the function or its grace period has ended. */
  private endedAt = Infinity;

  constructor(
    private readonly parts: HoldParts,
    private readonly process: WorkerProcess,
    private readonly draw: Draw,
  ) {
    this.behavior = draw.pick(behaviors);
  }

  /** Rejects like `run`, except at the limit. */
  async run(mutex: DistributedMutex, track: (held: Held) => TrackedHold): Promise<void> {
    const { holds, check, count } = this.parts;
    const work = (held: Held): Promise<void> => this.work(mutex.name, (this.hold = track(held)));
    const error = await mutex
      .run(work, { wait: 'forever', maxHold: holds.maxHoldMs, abortGrace: holds.graceMs })
      .catch((reason: unknown) => reason as Error);
    const { hold } = this;
    if (hold !== undefined && !this.process.isDead) {
      if (error instanceof HoldLimitError !== this.isLimited)
        throw this.violation(
          `has ${this.isLimited ? '' : 'not '}reached its limit, but got ${String(error)}`,
        );
      // After that time, the release continues in the background.
      if (this.process.clock.monotonic() - this.endedAt < releaseWaitMs - toleranceMs)
        check.checkReleased(hold);
      if (this.isLimited && check.isTrusted(hold.row.lease)) count('limitsOnSharedLease');
    }
    if (error instanceof HoldLimitError)
      count(error.stillRunning ? 'limitsWithHungHolder' : 'limitsEndedInGrace');
    else if (error !== undefined) throw error;
  }

  private async work(name: string, hold: TrackedHold): Promise<void> {
    const { process, parts } = this;
    const { held } = hold;
    parts.planted?.limitedHold?.(process, held, parts.holds.maxHoldMs);
    this.watchLimit(hold);
    this.write(held, guardedKeyOf(name), `${held.token}`);
    await (this.behavior === 'hangs' ? new Promise(() => undefined) : process.pause(this.durationMs()));
    this.isRunning = false;
    this.endedAt = Math.min(this.endedAt, process.clock.monotonic());
    this.checked(() => parts.check.workEnded(hold));
    if (!held.signal.aborted) return;
    this.write(held, lateKey, hold.who);
    if (this.draw.chance(0.5) && this.isLimited) throw new RangeError('the work was aborted');
  }

  private durationMs(): number {
    const { maxHoldMs, graceMs } = this.parts.holds;
    if (this.behavior === 'quick') return this.draw.below(maxHoldMs);
    if (this.behavior === 'ends at the limit') return maxHoldMs;
    if (this.behavior === 'ends in the grace') return maxHoldMs + this.draw.below(graceMs);
    return maxHoldMs + graceMs + this.draw.pick([0, 5, 500]);
  }

  private watchLimit(hold: TrackedHold): void {
    const { clock } = this.process;
    const { maxHoldMs } = this.parts.holds;
    const { signal } = hold.held;
    const limitAt = clock.monotonic() + maxHoldMs;
    const onAbort = (): void => this.checked(() => this.aborted(hold, limitAt));
    if (signal.aborted) onAbort();
    else signal.addEventListener('abort', onAbort);
    clock.setTimer(maxHoldMs, () =>
      clock.setTimer(toleranceMs, () => {
        if (this.isRunning && !signal.aborted) throw this.violation('was not aborted at its limit');
      }),
    );
  }

  private aborted(hold: TrackedHold, limitAt: number): void {
    const { check, holds, schedule } = this.parts;
    const { clock } = this.process;
    this.isLimited = hold.held.signal.reason instanceof HoldLimitError;
    schedule.note(`${hold.who} is aborted${this.isLimited ? ' at its limit' : ''}`);
    if (hold.isWorking) check.checkKept(hold, 'before its signal aborted');
    if (this.isLimited && clock.monotonic() < limitAt - toleranceMs)
      throw this.violation('was aborted before its limit');
    this.write(hold.held, lateKey, hold.who);
    this.endedAt = Math.min(this.endedAt, clock.monotonic() + holds.graceMs);
    if (holds.graceMs === 0) check.workEnded(hold);
    else clock.setTimer(holds.graceMs - toleranceMs, () => check.workEnded(hold));
  }

  /** The committed history shows whether the write took effect. */
  private write(held: Held, key: string, value: string): void {
    held
      .guardTxn((txn) => txn.do(op.put(key, value)))
      .catch((error: unknown) => {
        if (!isConclaveError(error)) this.parts.schedule.fail(error);
      });
  }

  /** The SDK would treat a thrown violation as an error of the application. */
  private checked(check: () => void): void {
    try {
      check();
    } catch (violation) {
      this.parts.schedule.fail(violation);
    }
  }

  private violation(problem: string): Violation {
    return new Violation('M7', `${this.hold?.who} ${problem}`);
  }
}
