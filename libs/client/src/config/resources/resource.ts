import { type Duration } from '../../base/duration.js';

export interface BuildContext {
  /**
   * Why the object is built. With `preflight`, it only tests an unpublished release, and is disposed of without being
   * used.
   */
  readonly purpose: 'start' | 'release' | 'preflight';
  /** Aborts when the result is no longer needed: after the timeout, a newer release, or `close`. */
  readonly signal: AbortSignal;
}

export interface ResourceOptions<C extends object, T> {
  /** Names the resource in outcomes and logs. */
  readonly name: string;
  /** The properties that it is built from. Default: all. */
  readonly keys?: readonly (keyof C & string)[];
  /**
   * Builds an object from its own copy of the values, which a driver may change. If it throws, it must leave nothing
   * open. No other build begins until it and `verify` have ended, or the `timeout` has passed. A later result is disposed of.
   */
  readonly create: (config: Readonly<C>, context: BuildContext) => T | Promise<T>;
  /**
   * Tests a new object, such as by a query. It fails by throwing or by returning false. Without it, the rotation of a
   * secret is not confirmed.
   */
  readonly verify?: (value: T, context: BuildContext) => unknown;
  /** Closes an object. It is called exactly once for each result of `create`. */
  readonly dispose: (value: T) => unknown;
  /** How long users can hold a replaced object before it is disposed of anyway; default 30 s. */
  readonly drain?: Duration;
  /** The limit for `create` and `verify` together; default 20 s. */
  readonly timeout?: Duration;
  /**
   * Lets preflight build and verify it with the values of an unpublished release. Failed logins can lock an account.
   * Default: false.
   */
  readonly preflight?: boolean;
}

/** One generation of a resource, which stays open until it is released or the `drain` time has passed. */
export interface HeldResource<T> extends Disposable {
  readonly value: T;
  /** Aborts when the `drain` time ends the hold, just before the object is disposed of. */
  readonly signal: AbortSignal;
  /** Idempotent. */
  release(): void;
}

/** An object, such as a connection pool, that is replaced when its configuration changes. */
export interface Resource<T> extends AsyncDisposable {
  /**
   * The current object. It can be disposed of during an `await`, so call {@link use} for asynchronous work.
   *
   * @throws ClosedError
   */
  readonly current: T;
  /**
   * Runs the operation with the current object, and keeps that object open until it finishes.
   *
   * @throws ClosedError (rejects).
   */
  use<R>(operation: (value: T, signal: AbortSignal) => R | Promise<R>): Promise<R>;
  /** Holds the newest object until you release it. @throws ClosedError */
  hold(): HeldResource<T>;
  /**
   * Disposes of every generation, once its users have finished or the `drain` time has passed. Closing the client does
   * this too. Never rejects.
   */
  close(): Promise<void>;
}
