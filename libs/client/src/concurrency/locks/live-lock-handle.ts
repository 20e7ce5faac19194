import { LockLostError, type LossReason } from '../../base/errors.js';
import { watchOwnKeyAfterMs } from '../claims/claim.js';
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
}
