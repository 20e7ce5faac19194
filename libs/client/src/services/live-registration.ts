import {
  BehaviorSubject,
  distinctUntilChanged,
  type Observable,
  ReplaySubject,
  retry,
  type Subscription,
} from 'rxjs';
import { type Backoff } from '../base/backoff.js';
import { pause, throwIfCancelled } from '../base/cancellation.js';
import { asConclaveError } from '../base/error-mapping.js';
import { ClosedError, isConclaveError, type LossReason } from '../base/errors.js';
import { type Release } from '../base/process-hold.js';
import { type Timer } from '../base/runtime.js';
import { type Location } from '../concurrency/claims/scopes.js';
import { type Lease } from '../lease/lease.js';
import { delayed$ } from '../watch/delayed.js';
import { type RevisionBatch } from '../watch/revision-batch.js';
import { type ServiceContext } from './context.js';
import { InstanceKey } from './instance-key.js';
import { encodeInstance, type InstanceBody, instanceKey, isInstanceValue } from './instance.js';
import { type Registration, type RegisterOptions, type RegistrationState } from './registration.js';

/** The pause before a denied watch of the key is opened again. */
const deniedRetryMs = 30_000;

/** How many TTLs a predecessor's key gets to expire. An election in the restored cluster restarts its TTL. */
const predecessorTtls = 2;

/** Why the key was lost, and whether to register again. */
type End = { readonly again: boolean; readonly reason: LossReason };

/**
 * Invariants: while `lease` is set, this instance has written the key under it. Nothing is written after
 * `stop` aborted. The process keeps running until the instance has deregistered.
 */
export class LiveRegistration implements Registration {
  private readonly states = new ReplaySubject<RegistrationState>(1);
  readonly state$: Observable<RegistrationState> = this.states.asObservable();
  private readonly stop = new AbortController();
  private readonly body: BehaviorSubject<InstanceBody>;
  private readonly key: InstanceKey;
  private lease: Lease | undefined;
  private health: Subscription | undefined;
  private writing: Promise<void> = Promise.resolve();
  /** The delays between failed writes of changed data. */
  private readonly backoff: Backoff;
  private retryTimer: Timer | undefined;
  private hasWarned = false;
  /** False while the data has a type that the readers of the list reject. */
  private isListable = true;
  private leaving: Promise<void> | undefined;
  private readonly release: Release | undefined;

  constructor(
    private readonly context: ServiceContext,
    private readonly service: Location,
    readonly id: string,
    private readonly options: RegisterOptions,
  ) {
    this.key = new InstanceKey(context.kv, instanceKey(service, id));
    this.backoff = context.newBackoff();
    this.release = context.host.hold?.();
    const { address, metadata = {}, healthy$ } = options;
    this.body = new BehaviorSubject({ address, metadata, healthy: healthy$ === undefined });
  }

  /**
   * Writes the key for the first time. @throws ConclaveError (rejects) when that fails; no key is left then.
   */
  async begin(): Promise<this> {
    this.health = this.options.healthy$?.pipe(distinctUntilChanged()).subscribe({
      next: (healthy) => void this.change({ healthy }).catch(() => undefined),
      error: () => void this.change({ healthy: false }).catch(() => undefined),
    });
    if (this.context.phase.current === 'stopping') this.leaveList();
    else this.context.phase.on('stopping', this.leaveList);
    this.context.open.add(this);
    try {
      throwIfCancelled(this.context.closing);
      await this.write('first');
    } catch (error) {
      await this.deregister();
      throw error;
    }
    void this.stay();
    return this;
  }

  update(change: {
    readonly address?: string;
    readonly metadata?: Readonly<Record<string, string>>;
  }): Promise<void> {
    if (this.stop.signal.aborted)
      return Promise.reject(new ClosedError(`instance '${this.id}' is deregistered`));
    return this.change(change);
  }

  deregister(): Promise<void> {
    this.leaving ??= this.leave();
    return this.leaving;
  }

  close(): Promise<void> {
    return this.deregister();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.deregister();
  }

  /** A stopping instance is unhealthy. It stays registered, so that the application can still update its data. */
  private readonly leaveList = (): void => {
    this.health?.unsubscribe();
    this.change({ healthy: false }).catch(() => undefined);
  };

  private change(change: Partial<InstanceBody>): Promise<void> {
    const given = Object.entries({ ...change }).filter(([, value]) => value !== undefined);
    this.body.next({ ...this.body.value, ...Object.fromEntries(given) });
    return this.publish();
  }

  /** Writes the newest data. After a failure it rejects, and retries in the background. */
  private publish(): Promise<void> {
    if (this.lease === undefined) return Promise.resolve();
    this.writing = this.writing.catch(() => undefined).then(() => this.overwrite());
    return this.writing;
  }

  private async overwrite(): Promise<void> {
    const { lease } = this;
    this.retryTimer?.cancel();
    if (lease === undefined || this.stop.signal.aborted) return;
    try {
      await this.key.update(this.encode(this.body.value), lease.id);
    } catch (error) {
      this.report(error);
      this.retryTimer = this.context.clock.setTimer(this.backoff.next(), () => {
        this.publish().catch(() => undefined);
      });
      throw error;
    }
    this.succeeded();
  }

  /** Writes the key under a new lease. False if another registration has taken it since this one was lost. */
  private async write(attempt: 'first' | 'again'): Promise<boolean> {
    const lease = await this.context.leases.grant({
      ttl: this.options.ttl ?? '15s',
      signal: this.stop.signal,
    });
    const content = this.body.value;
    try {
      if (attempt === 'first') await this.key.replace(this.encode(content), lease.id);
      else if (!(await this.key.restore(this.encode(content), lease.id))) return false;
      throwIfCancelled(this.stop.signal);
      this.lease = lease;
    } finally {
      // A failed write may have been applied or not. Without its lease the key is gone in both cases.
      if (this.lease !== lease) await lease.revoke();
    }
    this.succeeded();
    this.states.next({ kind: 'registered' });
    if (this.body.value !== content) await this.publish().catch(() => undefined);
    return true;
  }

  /** Warns when the data becomes invalid. It is still written, so that the application keeps running. */
  private encode(body: InstanceBody): string {
    const value = encodeInstance(body);
    const wasListable = this.isListable;
    this.isListable = isInstanceValue(JSON.parse(value));
    if (wasListable && !this.isListable)
      this.warn(
        'has data that instances$ cannot list; pass strings as the address and the metadata values, and booleans in healthy$',
      );
    return value;
  }

  private succeeded(): void {
    this.backoff.reset();
    this.hasWarned = false;
  }

  /** Warns once of a failure that a retry alone does not fix. Outages and lost leases are reported elsewhere. */
  private report(caught: unknown): void {
    const { retryable, code, message } = asConclaveError(caught);
    const isTransient = retryable || code === 'maybe-applied' || code === 'lease-not-found';
    if (isTransient || this.hasWarned || this.stop.signal.aborted) return;
    this.hasWarned = true;
    this.warn(
      `could not publish its data (${message}); it keeps retrying, and needs read and write permission for ${this.key.name}`,
    );
  }

  private warn(problem: string): void {
    const { name } = this.service;
    const message = `instance '${this.id}' of service '${name}' ${problem}`;
    this.context.host.warn({ code: 'registration-failed', name, message });
  }

  /**
   * Keeps the instance registered until it is deregistered or replaced. Whenever the key is lost, it is
   * written again.
   */
  private async stay(): Promise<void> {
    while (!this.stop.signal.aborted) {
      const end = await this.ended();
      if (this.stop.signal.aborted) return;
      const ttlMs = this.lease?.ttlMs ?? 0;
      void this.lease?.revoke();
      this.lease = undefined;
      this.states.next({ kind: 'lost', reason: end.reason });
      if (!end.again) return void this.deregister();
      await this.registerAgain(ttlMs);
    }
  }

  private async registerAgain(ttlMs: number): Promise<void> {
    const { clock } = this.context;
    const backoff = this.context.newBackoff();
    let takenAt: number | undefined;
    while (!this.stop.signal.aborted && this.lease === undefined) {
      try {
        await pause(clock, backoff.next(), this.stop.signal);
        if (await this.write('again')) return;
        takenAt ??= clock.monotonic();
        // A restored store can have the key of a predecessor. Unlike a successor's key, it expires.
        if (this.key.isOlderThanOwn && clock.monotonic() - takenAt < predecessorTtls * ttlMs) continue;
        this.states.next({ kind: 'lost', reason: 'revoked' });
        await this.deregister();
      } catch (error) {
        this.report(error);
      }
    }
  }

  private ended(): Promise<End> {
    const { lease } = this;
    return new Promise((resolve) => {
      if (lease === undefined) return resolve({ again: false, reason: 'closed' });
      const finish = (end: End): void => {
        watch.unsubscribe();
        this.stop.signal.removeEventListener('abort', onStop);
        lease.signal.removeEventListener('abort', onLost);
        resolve(end);
      };
      const onStop = (): void => finish({ again: false, reason: 'closed' });
      const onLost = (): void => finish({ again: true, reason: lossOf(lease) });
      // Without permission to watch the key, only the end of the lease reveals its loss.
      const watch = this.context.watches
        .events(this.key.name, { initial: true })
        .pipe(retry({ delay: () => delayed$(this.context.clock, deniedRetryMs) }))
        .subscribe((batch) => {
          this.key.hasBeenRead = true;
          const end = endToldBy(batch, lease);
          if (end !== undefined) finish(end);
        });
      lease.signal.addEventListener('abort', onLost, { once: true });
      this.stop.signal.addEventListener('abort', onStop, { once: true });
      if (!lease.isAlive()) onLost();
    });
  }

  private async leave(): Promise<void> {
    this.stop.abort(new ClosedError(`instance '${this.id}' is deregistered`));
    this.context.open.delete(this);
    this.context.phase.off('stopping', this.leaveList);
    this.health?.unsubscribe();
    await this.writing.catch(() => undefined);
    this.retryTimer?.cancel();
    await this.lease?.revoke();
    this.states.complete();
    this.release?.();
  }
}

/** Why the registration is lost, if a batch for its key shows that. */
function endToldBy(batch: RevisionBatch, lease: Lease): End | undefined {
  const found = batch.changes.at(-1);
  // After a gap the batch may contain no changes at all.
  if (found === undefined && !batch.complete) return undefined;
  if (found?.type !== 'put') return { again: true, reason: 'key-deleted' };
  return found.lease === lease.id ? undefined : { again: false, reason: 'revoked' };
}

function lossOf(lease: Lease): LossReason {
  const reason: unknown = lease.signal.reason;
  return lease.lossReason ?? (isConclaveError(reason) ? 'lease-expired-server' : 'closed');
}
