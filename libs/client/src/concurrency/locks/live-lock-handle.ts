import { settledWithin } from '../../base/cancellation.js';
import { type ConclaveError, HoldLimitError, LockLostError, type LossReason } from '../../base/errors.js';
import { type Clock } from '../../base/runtime.js';
import { type Hold } from '../../lazy-results/hold.js';
import { watchOwnKeyAfterMs } from '../claims/claim.js';
import { type DrainTimes } from '../claims/closing.js';
import { type ConcurrencyContext } from '../claims/context.js';
import { HeldClaim, type HeldKind } from '../claims/held-claim.js';
import { type LockHandle } from './mutex.js';

/** The words for messages about a lock. */
export class LockKind implements HeldKind {
  readonly type = 'lock';
  readonly watchAfterMs = watchOwnKeyAfterMs;
  constructor(
    readonly name: string,
    readonly what: string,
  ) {}
  lost(message: string, reason: LossReason): LockLostError {
    return new LockLostError(message, reason);
  }
}

export class LiveLockHandle extends HeldClaim implements LockHandle {
  private limitError: HoldLimitError | undefined;
  /** Set at `maxHold`. It resolves when the keys are deleted. */
  private passedOn: Promise<void> | undefined;

  get names(): readonly string[] {
    return this.claim.names;
  }

  release(): Promise<void> {
    return this.giveBack();
  }

  /** Undefined when no function runs under the lock, or when that function is the caller, which would wait for itself. */
  functionsEnded(): Promise<unknown> | undefined {
    return this.isWorking && !this.isCalledFromWork() ? this.workEnded() : undefined;
  }

  /** Aborts the signal at once, but keeps the keys while a function runs, so that the next holder does not overlap. */
  async drain({ lockMs }: DrainTimes): Promise<void> {
    const { clock } = this.context;
    this.end('closed');
    if (!this.isWorking || !this.keepsKeys) return;
    const untilLimitMs = Math.max(0, this.keysLimitAt - clock.monotonic());
    await settledWithin(clock, Math.min(lockMs, untilLimitMs), this.workEnded());
  }

  /** Ends the hold after `limitMs`. Its keys are deleted when its functions have ended, or `graceMs` later. */
  limitHold(what: string, limitMs: number, graceMs: number): void {
    const { clock } = this.context;
    // The loss reason is an existing one, because applications list all of them.
    const reason = 'revoked';
    const reached = (): void => {
      this.limitError = new HoldLimitError(what);
      this.passedOn = settledWithin(clock, graceMs, this.functions.idle()).then(() => this.deleteKeys());
      this.end(reason);
    };
    const at = clock.monotonic() + limitMs;
    this.keysLimitAt = at + graceMs;
    this.setLimit({ at, option: 'maxHold', reason, reached });
  }

  /** Like {@link release}, and also waits for the deletion after `maxHold` or `close()`. The function itself must not await it. */
  releaseAfterFunction(): Promise<void> {
    const released = this.release();
    if (this.context.closing.aborted && !this.isWorking) return this.deleteKeys();
    return this.passedOn ?? released;
  }

  protected override lossError(reason: LossReason): ConclaveError {
    return this.limitError ?? super.lossError(reason);
  }

  /** Makes this client's attempts without a wait await the release, instead of finding the lock busy. */
  expectRelease(released: Promise<unknown>): void {
    this.claim.expectedWithdrawal = released;
  }

  /** Aborts the signal, but keeps the lock. */
  abort(reason: Error): void {
    this.loss.abort(reason);
  }
}

/** What a lazy result needs of its lock. A test's own client has other handles. */
export function holdOf(held: LockHandle, clock: Clock, graceMs: number): Hold {
  const live = held instanceof LiveLockHandle ? held : undefined;
  return {
    held,
    clock,
    graceMs,
    abort: (reason) => live?.abort(reason),
    expectRelease: (released) => live?.expectRelease(released),
  };
}

export function lockedFunctionsEnded({ open }: ConcurrencyContext): Promise<unknown> {
  const handles = [...open.keys()].filter((item) => item instanceof LiveLockHandle);
  return Promise.all(handles.flatMap((handle) => handle.functionsEnded() ?? []));
}
