import { settledWithin } from '../../base/cancellation.js';
import { LockLostError, type LossReason } from '../../base/errors.js';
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

  /** Aborts the signal at once, but keeps the key for at most `workMs`, so that the next holder does not overlap. */
  override close(workMs = 0): Promise<void> {
    const ended = this.functionsEnded();
    if (ended === undefined) return super.close();
    const withdrawn = settledWithin(this.context.clock, workMs, ended).then(() => this.claim.withdraw());
    this.lose('closed', withdrawn);
    return withdrawn;
  }
}

export function lockedFunctionsEnded({ open }: ConcurrencyContext): Promise<unknown> {
  const handles = [...open.keys()].filter((item) => item instanceof LiveLockHandle);
  return Promise.all(handles.flatMap((handle) => handle.functionsEnded() ?? []));
}
