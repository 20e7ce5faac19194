import {
  BehaviorSubject,
  distinctUntilChanged,
  type Observable,
  ReplaySubject,
  type Subscription,
} from 'rxjs';
import { pause } from '../base/cancellation.js';
import { ClosedError, isConclaveError, type LossReason } from '../base/errors.js';
import { type Release } from '../base/process-hold.js';
import { type Location } from '../concurrency/claims/scopes.js';
import { compare, op } from '../kv/operations.js';
import { type Lease } from '../lease/lease.js';
import { type RevisionBatch } from '../watch/revision-batch.js';
import { type ServiceContext } from './context.js';
import { encodeInstance, type InstanceBody, instanceKey } from './instance.js';
import { type Registration, type RegisterOptions, type RegistrationState } from './registration.js';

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
  private readonly key: string;
  private lease: Lease | undefined;
  private health: Subscription | undefined;
  private writing: Promise<void> = Promise.resolve();
  private leaving: Promise<void> | undefined;
  private readonly release: Release | undefined;

  constructor(
    private readonly context: ServiceContext,
    service: Location,
    readonly id: string,
    private readonly options: RegisterOptions,
  ) {
    this.key = instanceKey(service, id);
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
    try {
      await this.write();
    } catch (error) {
      await this.deregister();
      throw error;
    }
    this.context.open.add(this);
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
    this.body.next({ ...this.body.value, ...change });
    if (this.lease === undefined) return Promise.resolve();
    this.writing = this.writing.catch(() => undefined).then(() => this.overwrite());
    return this.writing;
  }

  /**
   * Writes the newest data, but only over this instance's own key. If the key is missing or belongs to
   * another registration, nothing is written.
   */
  private async overwrite(): Promise<void> {
    const { lease } = this;
    if (lease === undefined || this.stop.signal.aborted) return;
    await this.context.kv
      .txn()
      .if(compare.lease(this.key).equals(lease.id))
      .do(op.put(this.key, encodeInstance(this.body.value), { lease: lease.id }))
      .commit();
  }

  private async write(): Promise<void> {
    const lease = await this.context.leases.grant({
      ttl: this.options.ttl ?? '15s',
      signal: this.stop.signal,
    });
    const content = this.body.value;
    try {
      await this.context.kv.put(this.key, encodeInstance(content), { lease: lease.id });
    } catch (error) {
      // The put may have been applied or not. Without its lease the key is gone in both cases.
      await lease.revoke();
      throw error;
    }
    this.lease = lease;
    this.states.next({ kind: 'registered' });
    if (this.body.value !== content) await this.change({});
  }

  /**
   * Keeps the instance registered until it is deregistered or replaced. Whenever the key is lost, it is
   * written again.
   */
  private async stay(): Promise<void> {
    const { clock, newBackoff } = this.context;
    while (!this.stop.signal.aborted) {
      const end = await this.ended();
      if (this.stop.signal.aborted) return;
      void this.lease?.revoke();
      this.lease = undefined;
      this.states.next({ kind: 'lost', reason: end.reason });
      if (!end.again) return void this.deregister();
      const backoff = newBackoff();
      while (!this.stop.signal.aborted && this.lease === undefined) {
        await pause(clock, backoff.next(), this.stop.signal).catch(() => undefined);
        if (!this.stop.signal.aborted) await this.write().catch(() => undefined);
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
      const watch = this.context.watches.events(this.key, { initial: true }).subscribe({
        next: (batch) => {
          const end = endToldBy(batch, lease);
          if (end !== undefined) finish(end);
        },
        // Without permission to watch the key, only the end of the lease reveals its loss.
        error: () => undefined,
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
