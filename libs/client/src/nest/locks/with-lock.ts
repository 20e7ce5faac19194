import { type Duration, durationMs } from '../../base/duration.js';
import { InvalidArgumentError } from '../../base/errors.js';
import { defaultAbortGraceMs, maxHoldMsOf } from '../../concurrency/locks/hold-limit.js';
import { lockNames } from '../../concurrency/locks/lock-names.js';
import { type DistributedMutex, type LockOptions } from '../../concurrency/locks/mutex.js';
import { type MigrationOptions } from '../../concurrency/claims/scopes.js';
import { checkLimit } from '../../concurrency/locks/semaphore.js';
import { type KeepHold } from '../../lazy-results/held-result.js';
import { leaseTimes } from '../../lease/leases.js';
import { namesOf } from '../../base/unknown-options.js';
import { migrationNames } from '../../option-names.js';
import { type Skippable, wrapMethod } from '../methods/wrapped-method.js';
import { withMethodResult } from '../methods/method-result.js';
import { withConnections } from '../methods/with-connections.js';
import { type Connections } from '../module/connections.js';
import { computedName, declareAtStartup } from '../module/declared-names.js';
import { commonScopingOf, scopeOptionsIn } from '../module/named-scopes.js';
import { clockOf } from '../module/started-client.js';
import { applicationOf } from '../shutdown/application.js';
import { LockedCall } from './locked-call.js';
import { type LockWait } from './lock-waits.js';
import { type HandUp, OuterCall } from './outer-call.js';
import { OuterElections } from './outer-elections.js';
import { wrapWhenDecorated } from './outer-wrapper.js';
import { checkOptions } from '../module/option-checks.js';

export interface WithLockOptions extends MigrationOptions {
  /**
   * Makes the lock a semaphore with this many holders across all instances. Requires a single name. Default:
   * none.
   */
  readonly limit?: number;
  /** How long after the last renewal the lock expires, at least 2 s. Default: 15 s. */
  readonly ttl?: Duration;
  /** How long to wait for the lock; default `'forever'`, and 0 with `onBusy: 'throw'` or `'skip'`. */
  readonly wait?: Duration | 'forever';
  /**
   * If the lock is still busy after the wait, `wait` and `throw` reject with `LockTimeoutError`, and `skip`
   * returns undefined. Default: `wait`.
   */
  readonly onBusy?: 'wait' | 'throw' | 'skip';
  /**
   * If the store is unreachable, `throw` rejects. `run` logs it and calls the method without the lock, so
   * calls may overlap; it requires a finite `wait`. Default: `throw`.
   */
  readonly onUnavailable?: 'throw' | 'run';
  /** How long the method may take to end after the lock was lost, before the call rejects; default 5 s. */
  readonly abortGrace?: Duration;
  /**
   * Aborts the signals after this time under the lock. The lock passes on when the method ends, or after `abortGrace`,
   * and the call rejects with `HoldLimitError`. Default: no limit.
   */
  readonly maxHold?: Duration;
  /**
   * When code that a holder has started requests the same lock, `refuse` rejects with `DeadlockError`. Use `wait` if the
   * holder does not await that code, as with an event listener. Default: `refuse`.
   */
  readonly reentry?: 'refuse' | 'wait';
  /**
   * Releases the lock when the process exits, also after an uncaught error. A query that was already sent can then
   * overlap with the next holder. `'always'` declares that no thread or child process continues the work, and on Linux
   * also covers `kill -9`. Default: false.
   */
  readonly releaseOnExit?: boolean | 'always';
  /** Uses the name without a scope or key prefix, as `etcdctl lock NAME` does. Default: false. */
  readonly raw?: boolean;
  /** The name of the connection; default `default`. */
  readonly connection?: string;
}

/**
 * A decorator for a method of a class `This` whose first arguments are `A`. With `onBusy: 'skip'` its type must allow
 * undefined as the result. If `B` may also be another value, the condition below yields `unknown`.
 */
type LockedMethodDecorator<This, A extends readonly unknown[], B> = <
  M extends (...args: [...A, ...never[]]) => Promise<unknown>,
>(
  target: This,
  key: string | symbol,
  descriptor: TypedPropertyDescriptor<M> & (B extends 'skip' ? Skippable<M> : unknown),
) => void;

const optionNames = namesOf<WithLockOptions>()({
  ...migrationNames,
  limit: true,
  ttl: true,
  wait: true,
  onBusy: true,
  onUnavailable: true,
  abortGrace: true,
  maxHold: true,
  reentry: true,
  releaseOnExit: true,
  raw: true,
  connection: true,
});

/**
 * Runs an async method under a distributed lock. Across all instances, one call runs at a time, in request order. The
 * lock is released when the method and the decorators above it have settled, so a transaction commits first. If the
 * method resolves to an Observable, a generator, a `StreamableFile` or a readable stream, the lock is held until that
 * ends.
 *
 * {@link HeldLock} passes the lock's handle to the method, and {@link StopSignal} a signal that aborts when it should
 * stop. `currentLock()` returns the handle in any function that the method calls. If the lock is lost, the signals
 * abort, and the call rejects with LockLostError even if the method returns normally.
 *
 * If the HTTP request is an argument (`@Req()`), closing its connection cancels the wait with a CancelledError.
 *
 * The call can also reject with LockTimeoutError; with DeadlockError when the async call chain already holds the lock;
 * with ClosedError when the application shuts down; with an error of the name function; or with the error of an
 * unreachable store.
 *
 * @param lock the name, a list of names to acquire atomically, or a function of the method's arguments that returns
 * either (its `this` is the provider).
 * @throws InvalidArgumentError, when the class is declared, for invalid options or a method that does not return a
 * promise.
 *
 * @example
 * ```ts
 * import { type LockHandle } from '@conclave/client';
 * import { HeldLock, WithLock } from '@conclave/client/nest';
 * import { Injectable } from '@nestjs/common';
 *
 * @Injectable()
 * export class Payments {
 *   @WithLock((id: string) => `invoice/${id}`, { wait: '5s' })
 *   async pay(id: string, @HeldLock() lock?: LockHandle): Promise<boolean> {
 *     lock?.assertHeld('1s');
 *     const response = await fetch(`https://billing.example/invoices/${id}/pay`, {
 *       method: 'POST',
 *       headers: lock?.headers(), // the fencing token, for the receiver to check
 *       signal: lock?.signal,
 *     });
 *     return response.ok;
 *   }
 * }
 * ```
 */
export function WithLock<O extends WithLockOptions, B extends WithLockOptions['onBusy'] = O['onBusy']>(
  lock: string | readonly string[],
  options?: WithLockOptions & { readonly onBusy?: B },
): LockedMethodDecorator<unknown, [], B>;
// The type of `options` is not `O`, because a literal for a type parameter may have unknown members. `O` remains for
// callers that pass type arguments.
export function WithLock<
  This,
  A extends readonly unknown[],
  O extends WithLockOptions,
  B extends WithLockOptions['onBusy'] = O['onBusy'],
>(
  lock: (this: This, ...args: A) => string | readonly string[],
  options?: WithLockOptions & { readonly onBusy?: B },
): LockedMethodDecorator<This, A, B>;
export function WithLock(
  lock: string | readonly string[] | ((this: unknown, ...args: unknown[]) => string | readonly string[]),
  options: WithLockOptions = {},
): LockedMethodDecorator<unknown, [], unknown> {
  if (typeof options === 'string')
    throw new InvalidArgumentError("@WithLock: pass several names as one list, such as ['a', 'b']");
  checkOptions('@WithLock', options, optionNames);
  const plan = lockPlan(options);
  const fixedNames = typeof lock === 'function' ? [] : checkedNames(lock, plan);
  return (target, key, descriptor) => {
    const locked = withConnections(plan.connection, (call, connections, site) => {
      const given = typeof lock === 'function' ? lock.apply(call.instance, [...call.args]) : fixedNames;
      const names = checkedNames(given, plan);
      const mutex = lockOf(connections, names, plan);
      const { work } = applicationOf(connections);
      const clock = clockOf(connections.options(plan.connection));
      const run = (keep: KeepHold, handUp?: HandUp, wait?: LockWait): Promise<unknown> => {
        const onResult = (): void => work.noteReleasing(running);
        const running = new LockedCall(mutex, plan, call, {
          stopping: work.stopping,
          clock,
          site,
          keep,
          handUp,
          wait,
          elections,
          onResult,
        }).run();
        return work.trackLocked(running, site.title);
      };
      const outer = OuterCall.find(method, call);
      return withMethodResult(site, (keep) =>
        outer === undefined
          ? run(keep)
          : outer({ title: site.title, names, clock }, (handUp, wait) => run(keep, handUp, wait)),
      );
    });
    const method: object = wrapMethod('@WithLock', target as object, key, descriptor, locked);
    wrapWhenDecorated(target as object, key, method);
    const elections = OuterElections.of(target as object, key);
    for (const name of fixedNames) declareAtStartup(method, plan.connection, 'locks', name, plan.lock);
    if (typeof lock === 'function')
      declareAtStartup(method, plan.connection, 'locks', computedName, plan.lock);
  };
}

function checkedNames(
  given: string | readonly string[],
  { limit }: LockPlan,
): readonly [string, ...string[]] {
  const names = lockNames(given);
  if (limit === undefined || names.length === 1) return names;
  throw new InvalidArgumentError(
    `limit: a semaphore has one name, but ${names.length} were given; pass one name, or remove limit`,
  );
}

function lockOf(
  connections: Connections,
  names: readonly [string, ...string[]],
  { connection, lock, limit }: LockPlan,
): DistributedMutex {
  const { locks } = connections.client(connection);
  const options = { ...commonScopingOf(connections.options(connection), names, lock), ...lock };
  return limit === undefined ? locks.mutex(names, options) : locks.semaphore(names[0], { ...options, limit });
}

/** The checked options of a lock, with the defaults. */
export interface LockPlan {
  readonly lock: LockOptions;
  readonly limit: number | undefined;
  readonly run: {
    readonly wait: Duration | 'forever';
    readonly abortGrace: number;
    readonly maxHold: number | undefined;
  };
  readonly onBusy: 'throw' | 'skip';
  readonly onUnavailable: 'throw' | 'run';
  readonly connection: string | undefined;
}

function lockPlan(options: WithLockOptions): LockPlan {
  const {
    limit,
    ttl,
    raw,
    reentry,
    releaseOnExit,
    onBusy = 'wait',
    onUnavailable = 'throw',
    connection,
  } = options;
  const { wait = onBusy === 'wait' ? 'forever' : 0 } = options;
  if (limit !== undefined) checkLimit(limit);
  leaseTimes(ttl === undefined ? {} : { ttl });
  if (wait !== 'forever') durationMs(wait, 'wait');
  const abortGrace = durationMs(options.abortGrace ?? defaultAbortGraceMs, 'abortGrace');
  if (onUnavailable === 'run' && wait === 'forever') {
    throw new InvalidArgumentError(
      "onUnavailable: 'run' needs a limited wait, such as wait: '5s'; otherwise the call waits indefinitely for an unreachable store",
    );
  }
  return {
    lock: {
      ...(ttl === undefined ? {} : { ttl }),
      ...(raw === undefined ? {} : { raw }),
      ...(reentry === undefined ? {} : { reentry }),
      ...(releaseOnExit === undefined ? {} : { releaseOnExit }),
      ...scopeOptionsIn(options),
    },
    limit,
    run: { wait, abortGrace, maxHold: maxHoldMsOf(options.maxHold) },
    onBusy: onBusy === 'skip' ? 'skip' : 'throw',
    onUnavailable,
    connection,
  };
}
