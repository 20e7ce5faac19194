import { AsyncLocalStorage } from 'node:async_hooks';
import { runJoinable } from '../../concurrency/claims/held-chain.js';
import { shared } from '../module/application-registry.js';

/** Identifies one use of `@WithLock`. */
export type LockSite = object;

/**
 * Passes the method's result up to the decorators above, and resolves when the lock may be released. Call it under the
 * lock. Undefined if the lock need not wait for those decorators.
 */
export type HandUp = (result: Promise<unknown>) => Promise<void> | undefined;

/** A lock whose method has ended. */
interface KeptLock {
  /** Settles after the release. It rejects if the lock was lost meanwhile. */
  release(): Promise<unknown>;
}

interface Position {
  readonly call: OuterCall;
  /** The sites that the caller has yet to pass. A call from the method itself is not a decorator's. */
  readonly sitesAhead: readonly LockSite[];
}

const storage = shared('outer-calls', new AsyncLocalStorage<Position>());

/**
 * One call of the outermost decorator of a method with `@WithLock`. It keeps the method's lock until it has settled, so
 * that a transaction above the lock commits first.
 *
 * Invariant: a site keeps a lock only while none of its other calls is waiting or running, which might need that lock.
 */
export class OuterCall {
  private readonly kept = new Map<LockSite, KeptLock>();
  private readonly unfinished = new Map<LockSite, number>();
  private joinChain: () => void = () => undefined;
  private isSettled = false;

  constructor(
    /** The function that is called. */
    private readonly outermost: object,
    /** From the innermost to the outermost. */
    private readonly sites: readonly LockSite[],
  ) {}

  /** The unsettled call that the caller comes from, if the caller is a decorator above this site. */
  static of(site: LockSite): OuterCall | undefined {
    const position = storage.getStore();
    return position?.call.isSettled === false && position.sitesAhead.includes(site)
      ? position.call
      : undefined;
  }

  /** Returns a result that is no promise unchanged, because a decorator such as a debouncer does not await the method. */
  run(proceed: () => unknown): unknown {
    const enclosing = OuterCall.of(this.sites[0]!);
    // A subclass has decorated the inherited method again.
    if (enclosing !== undefined && enclosing.outermost !== this.outermost) return proceed();
    // A decorator can retry by calling the method on its instance.
    if (enclosing !== undefined && enclosing.kept.size > 0)
      return Promise.allSettled(enclosing.releaseAll()).then(() => this.run(proceed));
    let result: unknown;
    try {
      result = runJoinable((join) => {
        this.joinChain = join;
        return storage.run({ call: this, sitesAhead: this.sites }, proceed);
      });
    } finally {
      this.isSettled = !isThenable(result);
    }
    return this.isSettled ? result : this.settle(result);
  }

  /**
   * Runs one call of the locked method. It settles when `run` does, or earlier with the result that `run` hands up.
   *
   * @param run acquires the lock, calls the method, and releases.
   */
  async extend(site: LockSite, run: (handUp: HandUp) => Promise<unknown>): Promise<unknown> {
    const { promise, resolve, reject } = Promise.withResolvers<unknown>();
    const addUnfinished = (count: number): void =>
      void this.unfinished.set(site, (this.unfinished.get(site) ?? 0) + count);
    let isFinished = false;
    const finish = (): void => {
      if (!isFinished) addUnfinished(-1);
      isFinished = true;
    };
    addUnfinished(1);
    // The new call replaces the earlier one, so a loss of that lock no longer matters.
    if (this.kept.has(site)) await Promise.allSettled([this.release(site)]);
    const handUp: HandUp = (result) => {
      finish();
      if (this.isSettled || this.unfinished.get(site) !== 0) return undefined;
      const mayRelease = Promise.withResolvers<void>();
      this.kept.set(site, { release: () => (mayRelease.resolve(), released) });
      this.joinChain();
      resolve(result);
      return mayRelease.promise;
    };
    const sitesAhead = this.sites.slice(0, this.sites.indexOf(site));
    const released: Promise<unknown> = storage.run({ call: this, sitesAhead }, run, handUp);
    released.finally(finish).then(resolve, reject);
    return promise;
  }

  /** The decorator's own error takes precedence over the loss of a lock. */
  private async settle(result: unknown): Promise<unknown> {
    const [outcome] = await Promise.allSettled([result]);
    this.isSettled = true;
    const releases = await Promise.allSettled(this.releaseAll());
    for (const each of [outcome, ...releases]) if (each.status === 'rejected') throw each.reason;
    return result;
  }

  private releaseAll(): readonly Promise<unknown>[] {
    return [...this.kept.keys()].map((site) => this.release(site));
  }

  private async release(site: LockSite): Promise<unknown> {
    const lock = this.kept.get(site);
    this.kept.delete(site);
    return lock?.release();
  }
}

function isThenable(value: unknown): boolean {
  return typeof (value as PromiseLike<unknown> | undefined)?.then === 'function';
}
