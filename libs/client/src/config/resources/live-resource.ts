import { Subscription } from 'rxjs';
import { Backoff } from '../../base/backoff.js';
import { settledWithin } from '../../base/cancellation.js';
import { durationMs } from '../../base/duration.js';
import { ClosedError, InvalidArgumentError, UnavailableError } from '../../base/errors.js';
import { type Clock, type Timer } from '../../base/runtime.js';
import { type HandlerRecord } from '../serving/change-handler.js';
import { changesOf, type ConfigRef } from '../serving/config-ref.js';
import { type Ticket } from '../serving/namespace-outcomes.js';
import { type Generation } from './generation.js';
import { type OpenObject, ResourceBuilder } from './resource-builder.js';
import { type BuildContext, type HeldResource, type Resource, type ResourceOptions } from './resource.js';
import { changedInputs, keysThatDiffer, valuesDiffer } from '../values/converted-values.js';
import { snapshotOf } from '../../base/snapshot-of.js';

export interface ResourceContext<T> {
  readonly clock: Clock;
  readonly random: () => number;
  readonly record: HandlerRecord;
  readonly warn: (problem: string, error?: unknown) => void;
  /** Called when the objects that are open have changed. */
  readonly changed: () => void;
  readonly onClosed: () => void;
  readonly onSwitch: OnSwitch<T> | undefined;
}

/** Why an object may be unable to do the work of the one before it. Both lists are empty when that is unknown. */
export interface Doubt {
  /** The permissions that it lacks. */
  readonly missing: readonly string[];
  /** The codes with which its queries have failed. */
  readonly errorCodes: readonly string[];
}

/** Called when an object replaces another. It returns a function for the current doubt about the new one. */
export type OnSwitch<T> = (value: T) => () => Doubt | undefined;

export const defaultTimeout = '20s';

/** The database may be down only briefly, but each attempt with a wrong password can count towards a lockout. */
const retries = { baseMs: 1_000, maxMs: 60_000, jitter: 'decorrelated' } as const;

/** Each abandoned build can keep a connection, so the retries of the same values must end somewhere. */
const abandonedMax = 3;

/**
 * Replaces an object when its keys change.
 *
 * Invariants: only a verified object with the newest values becomes `active`. Until then the tickets of those values
 * are open or failed, and a build or a retry is under way.
 */
export class LiveResource<C extends object, T> implements Resource<T> {
  private readonly builder: ResourceBuilder<C, T>;
  private readonly backoff: Backoff;
  private readonly drainMs: number;
  private readonly timeoutMs: number;
  private readonly subscription = new Subscription();
  private active: Generation<C, T> | undefined;
  private tickets: readonly Ticket[] = [];
  /** The builds that have no result yet. */
  private readonly builds = new Map<AbortController, BuildContext['purpose']>();
  /** By property: the values before its last change. */
  private readonly replaced = new Map<PropertyKey, Readonly<C>>();
  private readonly doubts = new Map<PropertyKey, () => Doubt | undefined>();
  private retry: Timer | undefined;
  private closing: Promise<void> | undefined;

  /** @throws InvalidArgumentError */
  constructor(
    readonly ref: ConfigRef<C>,
    readonly options: ResourceOptions<C, T>,
    private readonly context: ResourceContext<T>,
  ) {
    const { name, drain = '30s', timeout = defaultTimeout } = options;
    const { clock, warn, changed: onDisposed } = context;
    const drainMs = (this.drainMs = durationMs(drain, `${name} drain`));
    const timeoutMs = (this.timeoutMs = durationMs(timeout, `${name} timeout`));
    if (timeoutMs === 0) throw new InvalidArgumentError(`${name} timeout: must be greater than 0`);
    this.builder = new ResourceBuilder(options, { clock, warn, onDisposed, drainMs });
    this.backoff = new Backoff(retries, context.random);
  }

  get current(): T {
    return this.generation().value;
  }

  get isClosed(): boolean {
    return this.closing !== undefined;
  }

  /** The objects that may have connections, including one that is being built. */
  get open(): readonly OpenObject<C>[] {
    return this.builder.open;
  }

  /** True when the current object has passed a test. Many clients do not connect before their first call. */
  get isTested(): boolean {
    return this.active !== undefined && this.options.verify !== undefined;
  }

  /** The properties whose last change brought an object that is in doubt. */
  get unverified(): ReadonlyMap<PropertyKey, Doubt> {
    const unverified = new Map<PropertyKey, Doubt>();
    for (const [key, doubtOf] of this.doubts) {
      const doubt = doubtOf();
      if (doubt !== undefined) unverified.set(key, doubt);
    }
    return unverified;
  }

  hold(): HeldResource<T> {
    return this.generation().hold();
  }

  async use<R>(operation: (value: T, signal: AbortSignal) => R | Promise<R>): Promise<R> {
    const held = this.hold();
    try {
      return await operation(held.value, held.signal);
    } finally {
      held.release();
    }
  }

  /** Builds the first object. Rejects with the error of that build, after closing. */
  async start(): Promise<void> {
    // A resource has its own warning of restart-only keys.
    const onChange = changesOf(this.ref, []).subscribe(({ previous, current }) => {
      if (!this.differs(previous, current)) return;
      this.tickets = [...this.tickets, this.context.record.open(false)];
      for (const key of this.changedKeys(previous, current)) this.replaced.set(key, previous);
      this.backoff.reset();
      this.builder.forgetInterrupted();
      if (this.active !== undefined) this.follow();
    });
    this.subscription.add(onChange);
    try {
      await this.build(snapshotOf(this.ref), 'start', this.timeoutMs, (built) => (this.active = built));
    } catch (error) {
      void this.close();
      throw error;
    }
    if (this.tickets.length > 0) this.follow();
  }

  /** True when an object from one of these values would not do for the other. */
  differs(one: Readonly<C>, other: Readonly<C>): boolean {
    return valuesDiffer(one, other, this.options.keys);
  }

  /** An abandoned build may never end, so it counts only for the values that were replaced last. */
  outdatedKeys({ config, state }: OpenObject<C>): readonly PropertyKey[] {
    const keys = this.changedKeys(config, snapshotOf(this.ref));
    if (state !== 'abandoned') return keys;
    return keys.filter((key) => {
      const replaced = this.replaced.get(key);
      return replaced !== undefined && !this.changedKeys(config, replaced).includes(key);
    });
  }

  /** A property can be derived from others, and is then as outdated as any input that has changed. */
  private changedKeys(one: Readonly<C>, other: Readonly<C>): readonly PropertyKey[] {
    if (!this.differs(one, other)) return [];
    const inputs: readonly PropertyKey[] = changedInputs(one, other);
    const keys =
      this.options.keys?.filter((key) => valuesDiffer(one, other, [key])) ?? keysThatDiffer(one, other);
    return keys.length > 0 && keys.every((key) => inputs.includes(key)) ? keys : [...keys, ...inputs];
  }

  /** Builds and verifies an object that nothing uses. Rejects with the error of that build. */
  try(config: Readonly<C>, limitMs: number): Promise<void> {
    return this.build(config, 'preflight', limitMs, (built) => void this.builder.retire(built));
  }

  close(): Promise<void> {
    this.closing ??= this.shutDown();
    return this.closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  private generation(): Generation<C, T> {
    if (this.active === undefined) throw new ClosedError(`the resource ${this.options.name} is closed`);
    return this.active;
  }

  private follow(): void {
    this.retry?.cancel();
    for (const [build, purpose] of this.builds) if (purpose === 'release') build.abort(superseded);
    if (this.active === undefined) return;
    const config = snapshotOf(this.ref);
    // A rollback returns to the values of the object that is still in use.
    if (!this.differs(this.active.config, config)) return this.succeed();
    this.build(config, 'release', this.timeoutMs, (built) => this.replace(built)).catch((error: unknown) => {
      if (this.active !== undefined && error !== superseded) this.fail(error);
    });
  }

  private replace(built: Generation<C, T>): void {
    const previous = this.generation();
    const doubtOf = this.context.onSwitch?.(built.value) ?? (() => undefined);
    // The new object is checked for the faults that are known, so it also decides about the earlier changes.
    for (const [key, { missing, errorCodes }] of this.unverified)
      if (missing.length + errorCodes.length > 0) this.doubts.set(key, doubtOf);
    for (const key of this.changedKeys(previous.config, built.config)) this.doubts.set(key, doubtOf);
    void this.builder.retire(previous);
    this.active = built;
    this.succeed();
    const missing = doubtOf()?.missing ?? [];
    if (missing.length > 0)
      this.context.warn(`has switched to a login that lacks ${missing.join('; ')}; grant that, or roll back`);
  }

  private succeed(): void {
    const { tickets } = this;
    this.tickets = [];
    this.context.record.settle(tickets, 'succeeded');
  }

  private fail(error: unknown): void {
    const { clock, record, warn } = this.context;
    const reason = error instanceof BuildTimeoutError ? error.message : record.reasonOf(error);
    record.settle(this.tickets, { reason });
    const waitMs = this.backoff.next();
    warn(
      `keeps its previous object, and retries in ${Math.round(waitMs / 1_000)} s; correct the values, or roll back`,
      error,
    );
    this.retry = clock.setTimer(waitMs, () => this.follow());
  }

  /** Rejects with the reason of an abort, whatever the application's code makes of it. */
  private async build(
    config: Readonly<C>,
    purpose: BuildContext['purpose'],
    limitMs: number,
    adopt: (built: Generation<C, T>) => void,
  ): Promise<void> {
    this.checkAbandoned(config);
    const build = new AbortController();
    const { signal } = build;
    const expire = (): void =>
      build.abort(new BuildTimeoutError(`${this.options.name} was not ready within ${limitMs} ms`));
    let timer: Timer | undefined;
    const onBegin = (): void => void (timer ??= this.context.clock.setTimer(limitMs, expire));
    // The center waits only so long for preflight. A release must not fail because an earlier build took its time.
    if (purpose === 'preflight') onBegin();
    const end = (): void => {
      timer?.cancel();
      this.builds.delete(build);
    };
    this.builds.set(build, purpose);
    if (this.closing !== undefined) build.abort(new ClosedError());
    try {
      const finish = (built: Generation<C, T>): void => {
        end();
        adopt(built);
      };
      await this.builder.build({ config, context: { purpose, signal }, limitMs, onBegin, adopt: finish });
    } catch (error) {
      throw signal.aborted ? signal.reason : error;
    } finally {
      end();
    }
  }

  private checkAbandoned(config: Readonly<C>): void {
    const same = this.open.filter((each) => each.state === 'abandoned' && !this.differs(each.config, config));
    if (same.length < abandonedMax) return;
    throw new BuildTimeoutError(
      `${this.options.name} has ${same.length} builds with these values that never ended; change the values, or restart the process`,
    );
  }

  private async shutDown(): Promise<void> {
    const { clock, record, onClosed } = this.context;
    this.subscription.unsubscribe();
    this.retry?.cancel();
    if (this.active !== undefined) void this.builder.retire(this.active);
    this.active = undefined;
    for (const build of this.builds.keys()) build.abort(new ClosedError());
    record.settle(this.tickets, 'skipped');
    record.settle([], 'succeeded');
    await settledWithin(clock, this.drainMs + this.timeoutMs, this.builder.settled());
    onClosed();
  }
}

const superseded = new ClosedError('a newer release has replaced these values');

export class BuildTimeoutError extends UnavailableError {}
