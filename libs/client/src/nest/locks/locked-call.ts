import { isConclaveError } from '../../base/errors.js';
import { type Clock } from '../../base/runtime.js';
import { isUnanswered } from '../../concurrency/claims/local-holders.js';
import { lazyKindOf, lazyResultWarning } from '../../concurrency/locks/lazy-results.js';
import { LiveLockHandle } from '../../concurrency/locks/live-lock-handle.js';
import { type DistributedMutex, isHeldByClient, type LockHandle } from '../../concurrency/locks/mutex.js';
import { type KeepHold } from '../methods/held-result.js';
import { hasMark, type MethodCall, type MethodSite } from '../methods/wrapped-method.js';
import { logger } from '../module/logger.js';
import { type OuterElections } from './outer-elections.js';
import { waitOfRequest } from './request-end.js';
import { type LockPlan } from './with-lock.js';

interface CallContext {
  readonly stopping: AbortSignal;
  readonly clock: Clock;
  readonly site: MethodSite;
  readonly keep: KeepHold;
  readonly elections: OuterElections;
  /** Called when the work has succeeded, before the release. */
  readonly onResult: () => void;
}

/** How long the store may take to answer the check whether it can be reached, in milliseconds. */
const probeMs = 2_000;

const warned = new WeakSet<MethodSite>();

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
    const { signal, forget } = waitOfRequest(this.call.args);
    const options = { ...this.plan.run, ...(signal === undefined ? {} : { signal }) };
    // The result is wrapped, or the SDK would repeat the warning about it without the method's name.
    const locked = async (held: LockHandle): Promise<{ readonly result: unknown }> => {
      forget();
      const { clock, keep, onResult } = this.context;
      const abort = (reason: Error): void => {
        if (held instanceof LiveLockHandle) held.abort(reason);
      };
      const result = await keep(await this.proceed(held), {
        held,
        clock,
        abort,
        graceMs: options.abortGrace,
      });
      onResult();
      this.warnIfLazy(result);
      return { result };
    };
    try {
      return (await this.mutex.run(locked, options)).result;
    } catch (error) {
      // The method itself may throw the same kinds of errors. Those are passed on.
      if (this.hasBegun || !isConclaveError(error)) throw error;
      if (error.code === 'lock-timeout') return this.busy(error);
      return this.unavailable(error);
    } finally {
      forget();
    }
  }

  private warnIfLazy(result: unknown): void {
    const { site } = this.context;
    const kind = lazyKindOf(result);
    if (kind === undefined || warned.has(site)) return;
    warned.add(site);
    logger.warn(lazyResultWarning(site.title, kind).message);
  }

  private proceed(handle: LockHandle | undefined): Promise<unknown> {
    const { stopping, site, elections } = this.context;
    elections.assertHeld();
    this.hasBegun = true;
    // In Node.js 20, `stopping` keeps a reference for each combined signal, for as long as the application runs.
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
