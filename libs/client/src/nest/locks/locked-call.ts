import { isConclaveError } from '../../base/errors.js';
import { type Clock } from '../../base/runtime.js';
import { isUnanswered } from '../../concurrency/claims/local-holders.js';
import { holdOf } from '../../concurrency/locks/live-lock-handle.js';
import { type DistributedMutex, isHeldByClient, type LockHandle } from '../../concurrency/locks/mutex.js';
import { type KeepHold } from '../../lazy-results/held-result.js';
import { hasMark, type MethodCall, type MethodSite } from '../methods/wrapped-method.js';
import { logger } from '../module/logger.js';
import { type LockWait } from './lock-waits.js';
import { type HandUp } from './outer-call.js';
import { type OuterElections } from './outer-elections.js';
import { waitOfRequest } from './request-end.js';
import { type LockPlan } from './with-lock.js';

interface CallContext {
  readonly stopping: AbortSignal;
  readonly clock: Clock;
  readonly site: MethodSite;
  readonly keep: KeepHold;
  /** Present if other decorators are above the lock. */
  readonly handUp: HandUp | undefined;
  readonly wait: LockWait | undefined;
  readonly elections: OuterElections;
  /** Called when the work has succeeded, before the release. */
  readonly onResult: () => void;
}

/** How long the store may take to answer the check whether it can be reached, in milliseconds. */
const probeMs = 2_000;

/**
 * One call of a method under its lock. Invariant: `hasBegun` is true from the moment at which the method is
 * called.
 */
export class LockedCall {
  private hasBegun = false;

  constructor(
    private readonly mutex: DistributedMutex,
    private readonly plan: LockPlan,
    private readonly call: MethodCall,
    private readonly context: CallContext,
  ) {}

  async run(): Promise<unknown> {
    const { wait } = this.context;
    const { signal: requestSignal, forget } = waitOfRequest(this.call.args);
    const signal =
      wait && requestSignal ? AbortSignal.any([wait.signal, requestSignal]) : (wait?.signal ?? requestSignal);
    const options = { ...this.plan.run, ...(signal === undefined ? {} : { signal }) };
    // The result is wrapped, because `run` would otherwise hold a lazy one a second time.
    const locked = async (held: LockHandle): Promise<{ readonly result: unknown }> => {
      forget();
      const result = await this.underLock(held);
      this.context.onResult();
      return { result };
    };
    try {
      return (await this.mutex.run(locked, options)).result;
    } catch (error) {
      if (!this.hasBegun) wait?.signal.throwIfAborted();
      // The method itself may throw the same kinds of errors. Those are passed on.
      if (this.hasBegun || !isConclaveError(error)) throw error;
      if (error.code === 'lock-timeout') return this.busy(error);
      return this.unavailable(error);
    } finally {
      forget();
    }
  }

  /** Settles when the lock may be released. */
  private async underLock(held: LockHandle): Promise<unknown> {
    const { handUp } = this.context;
    const outcome = this.work(held);
    if (handUp === undefined) return outcome;
    await Promise.allSettled([outcome]);
    // After a loss, the decorators above must get its error, so that a transaction rolls back.
    const decoratorsSettled = held.isHeld() ? handUp(outcome) : undefined;
    return decoratorsSettled ?? outcome;
  }

  private async work(held: LockHandle): Promise<unknown> {
    const { clock, keep } = this.context;
    return keep(await this.proceed(held), holdOf(held, clock, this.plan.run.abortGrace));
  }

  private proceed(handle: LockHandle | undefined): Promise<unknown> {
    const { stopping, site, elections } = this.context;
    elections.assertHeld();
    this.hasBegun = true;
    this.context.wait?.end();
    // `stopping` keeps a reference for each combined signal, and lasts as long as the application.
    const isCombined = handle !== undefined && hasMark(site, 'stopSignal');
    const stopSignal = isCombined ? AbortSignal.any([stopping, handle.signal]) : stopping;
    return this.call.proceed({ heldLock: handle, stopSignal });
  }

  /**
   * Handles a timeout. The lock may be taken, but after a longer wait the store may also have been
   * unreachable.
   */
  private async busy(error: Error): Promise<unknown> {
    const { onBusy, onUnavailable, run } = this.plan;
    const isCertain = run.wait === 0 || isHeldByClient(this.mutex);
    if (!isCertain && (onBusy === 'skip' || onUnavailable === 'run')) {
      try {
        await this.mutex.queue({ timeoutMs: probeMs });
      } catch (silence) {
        return this.unavailable(silence);
      }
    }
    if (onBusy === 'throw') throw error;
    return undefined;
  }

  private async unavailable(error: unknown): Promise<unknown> {
    if (this.plan.onUnavailable === 'throw' || !isUnanswered(error)) throw error;
    logger.warn(`lock '${this.mutex.name}' is unavailable, and the method runs without it: ${error.message}`);
    return this.proceed(undefined);
  }
}
