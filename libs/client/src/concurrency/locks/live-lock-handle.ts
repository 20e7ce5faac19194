import { settledWithin } from '../../base/cancellation.js';
import {
  type ConclaveError,
  type HoldLimitError,
  LockLostError,
  type LossReason,
} from '../../base/errors.js';
import { watchOwnKeyAfterMs } from '../claims/claim.js';
import { type ConcurrencyContext } from '../claims/context.js';
import { isInChain } from '../claims/held-chain.js';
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

  get names(): readonly string[] {
    return this.claim.names;
  }

  release(): Promise<void> {
    return this.giveBack();
  }

  /** Undefined when no function runs under the lock, or when that function is the caller, which would wait for itself. */
  functionsEnded(): Promise<void> | undefined {
    return this.functions.isIdle || isInChain(this) ? undefined : this.functions.idle();
  }

  override close(workMs = 0): Promise<void> {
    return this.functionsEnded() === undefined ? super.close() : this.endAfterFunctions('closed', workMs);
  }

  /** Ends a hold at its `maxHold`. Its loss reason is an existing one, because applications list all of them. */
  endAtLimit(error: HoldLimitError, graceMs: number): Promise<void> {
    this.limitError = error;
    return this.endAfterFunctions('revoked', graceMs);
  }

  protected override lossError(reason: LossReason): ConclaveError {
    return this.limitError ?? super.lossError(reason);
  }

  /** Aborts the signal at once, but keeps the key for at most `graceMs`, so that the next holder does not overlap. */
  private endAfterFunctions(reason: LossReason, graceMs: number): Promise<void> {
    const { clock, open } = this.context;
    const withdrawn = settledWithin(clock, graceMs, this.functions.idle()).then(async () => {
      await this.claim.withdraw();
      open.delete(this);
    });
    this.lose(reason, withdrawn);
    // A client that closes meanwhile must not revoke the lease under the function.
    open.add(this);
    return withdrawn;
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

export function lockedFunctionsEnded({ open }: ConcurrencyContext): Promise<unknown> {
  const handles = [...open.keys()].filter((item) => item instanceof LiveLockHandle);
  return Promise.all(handles.flatMap((handle) => handle.functionsEnded() ?? []));
}
