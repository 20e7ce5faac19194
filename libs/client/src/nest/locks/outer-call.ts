import { AsyncLocalStorage } from 'node:async_hooks';
import { heldChainStorage } from '../../base/async-context.js';
import { runJoinable } from '../../concurrency/claims/held-chain.js';
import { shared } from '../module/application-registry.js';
import { type Attempt, beginWait, type LockWait, watchKept } from './lock-waits.js';

/** Identifies one use of `@WithLock`. */
export type LockSite = object;

/**
 * Passes the method's result up to the decorators above, and resolves when the lock may be released. Call it under the
 * lock. Undefined if the lock need not wait for those decorators.
 */
export type HandUp = (result: Promise<unknown>) => Promise<void> | undefined;

/** Acquires the lock, calls the method, and releases. */
type LockedRun = (handUp: HandUp, wait: LockWait) => Promise<unknown>;

/** Runs one call of the locked method. It settles when `run` does, or earlier with the result that `run` hands up. */
type Extend = (lock: Omit<Attempt, 'isInferred'>, run: LockedRun) => Promise<unknown>;

interface Invocation {
  readonly instance: unknown;
  readonly args: readonly unknown[];
}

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

/** The references are weak, because a decorator such as a debouncer may never settle a call. */
const unsettled = shared('unsettled-outer-calls', new WeakMap<LockSite, Set<WeakRef<OuterCall>>>());
const collected = new FinalizationRegistry<Registration>(unregister);

interface Registration {
  readonly call: WeakRef<OuterCall>;
  readonly sites: readonly LockSite[];
}

function unregister(registration: Registration): void {
  for (const site of registration.sites) unsettled.get(site)?.delete(registration.call);
  collected.unregister(registration);
}

function unsettledCalls(site: LockSite): readonly OuterCall[] {
  return [...(unsettled.get(site) ?? [])].flatMap((call) => call.deref() ?? []);
}

/**
 * One call of the outermost decorator of a method with `@WithLock`. It keeps the method's lock until it has settled, so
 * that a transaction above the lock commits first.
 *
 * Invariant: a site keeps a lock only while none of its other calls is waiting or running, which might need that lock.
 */
export class OuterCall {
  private readonly kept = new Map<LockSite, KeptLock>();
  /** The locks that belong to this call or to an equal one. The first of those calls to settle releases them. */
  private readonly keptWithOthers = new Set<KeptLock>();
  private readonly unfinished = new Map<LockSite, number>();
  private joinChain: () => void = () => undefined;
  private inOwnChain = <T>(fn: () => T): T => fn();
  private registration: Registration | undefined;
  private isSettled = false;

  constructor(
    /** The function that is called. */
    private readonly outermost: object,
    /** From the innermost to the outermost. */
    private readonly sites: readonly LockSite[],
    private readonly invocation: Invocation,
  ) {}

  /** The unsettled call that the caller comes from, if the caller is a decorator above this site. */
  private static of(site: LockSite): OuterCall | undefined {
    const position = storage.getStore();
    return position?.call.isSettled === false && position.sitesAhead.includes(site)
      ? position.call
      : undefined;
  }

  /**
   * Finds the outer call of a locked method's call. A queue or a pool can run the method in no call's async context, or in
   * that of an earlier call. The instance and the arguments then decide.
   */
  static find(site: LockSite, invocation: Invocation): Extend | undefined {
    const current = OuterCall.of(site);
    const isFirstUse = current?.unfinished.has(site) === false;
    const equal = isFirstUse ? [] : unsettledCalls(site).filter((call) => call.is(invocation));
    if (current !== undefined && (equal.length === 0 || equal.includes(current)))
      return (lock, run) => current.extend(site, { ...lock, isInferred: false }, run, equal);
    const [first] = equal;
    if (first === undefined) return undefined;
    const call = equal.length === 1 ? first : first.standIn();
    return (lock, run) => {
      const extend = () => call.extend(site, { ...lock, isInferred: true }, run, equal);
      // The locks in another call's context are not this call's, so waiting for them is no deadlock.
      return storage.getStore() === undefined ? extend() : call.inOwnChain(extend);
    };
  }

  private is({ instance, args }: Invocation): boolean {
    const own = this.invocation;
    return (
      own.instance === instance &&
      own.args.length === args.length &&
      own.args.every((arg, index) => Object.is(arg, args[index]))
    );
  }

  /** Represents one of several equal calls. It counts as settled, so it leaves its lock to them. */
  private standIn(): OuterCall {
    const call = new OuterCall(this.outermost, this.sites, this.invocation);
    call.inOwnChain = (fn) => heldChainStorage().run(undefined, fn);
    call.isSettled = true;
    return call;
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
    this.register();
    try {
      result = runJoinable((join) => {
        const chain = heldChainStorage().getStore();
        this.inOwnChain = (fn) => heldChainStorage().run(chain, fn);
        this.joinChain = join;
        return storage.run({ call: this, sitesAhead: this.sites }, proceed);
      });
    } finally {
      if (!isThenable(result)) this.markSettled();
    }
    return this.isSettled ? result : this.settle(result);
  }

  /** @param equal the calls that keep the lock if this one has settled before the method. */
  private async extend(
    site: LockSite,
    attempt: Attempt,
    run: LockedRun,
    equal: readonly OuterCall[],
  ): Promise<unknown> {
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
    // The call has reached the method only now, so it is not the one that keeps these locks.
    if (this.keptWithOthers.size > 0) await Promise.allSettled(this.releaseShared());
    const handUp: HandUp = (result) => {
      finish();
      const others = this.isSettled ? equal.filter((call) => call.mayKeep(site)) : [];
      if (!this.mayKeep(site) && others.length === 0) return undefined;
      const mayRelease = Promise.withResolvers<void>();
      const lock: KeptLock = {
        release: () => {
          for (const call of others) call.keptWithOthers.delete(lock);
          mayRelease.resolve();
          return released;
        },
      };
      for (const call of others) call.keptWithOthers.add(lock);
      attempt.isInferred ||= this.isSettled;
      if (!this.isSettled) {
        this.kept.set(site, lock);
        this.joinChain();
      }
      void watchKept(attempt, result, mayRelease.promise, () => void lock.release());
      resolve(result);
      return mayRelease.promise;
    };
    const sitesAhead = this.sites.slice(0, this.sites.indexOf(site));
    const wait = beginWait(attempt);
    const released: Promise<unknown> = storage.run({ call: this, sitesAhead }, run, handUp, wait);
    released.finally(() => (wait.end(), finish())).then(resolve, reject);
    return promise;
  }

  private mayKeep(site: LockSite): boolean {
    return !this.isSettled && (this.unfinished.get(site) ?? 0) === 0;
  }

  private register(): void {
    const call = new WeakRef<OuterCall>(this);
    this.registration = { call, sites: this.sites };
    for (const site of this.sites) unsettled.getOrInsertComputed(site, () => new Set()).add(call);
    collected.register(this, this.registration, this.registration);
  }

  private markSettled(): void {
    this.isSettled = true;
    if (this.registration !== undefined) unregister(this.registration);
  }

  /** The decorator's own error takes precedence over the loss of a lock. */
  private async settle(result: unknown): Promise<unknown> {
    const [outcome] = await Promise.allSettled([result]);
    this.markSettled();
    const releases = await Promise.allSettled(this.releaseAll());
    for (const each of [outcome, ...releases]) if (each.status === 'rejected') throw each.reason;
    return result;
  }

  private releaseAll(): readonly Promise<unknown>[] {
    return [...[...this.kept.keys()].map((site) => this.release(site)), ...this.releaseShared()];
  }

  private releaseShared(): readonly Promise<unknown>[] {
    return [...this.keptWithOthers].map((lock) => lock.release());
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
