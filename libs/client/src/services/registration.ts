import { type Observable } from 'rxjs';
import { type Duration } from '../base/duration.js';
import { type LossReason } from '../base/errors.js';
import { type ScopeOptions } from '../concurrency/claims/scopes.js';

export interface RegisterOptions extends ScopeOptions {
  /**
   * The id of the instance; default: host, process id and a random number. A registration replaces an older
   * one with the same id.
   */
  readonly id?: string;
  readonly address: string;
  readonly metadata?: Readonly<Record<string, string>>;
  /** How long after its last lease renewal the instance disappears; default 15 s. */
  readonly ttl?: Duration;
  /** Emits whether the instance is healthy; default: always healthy. */
  readonly healthy$?: Observable<boolean>;
}

/**
 * After `lost` the instance registers again, unless the reason is `revoked` (another registration took its
 * id) or `closed`.
 */
export type RegistrationState =
  | { readonly kind: 'registered' }
  | { readonly kind: 'lost'; readonly reason: LossReason };

/** One registered instance of a service. It registers again when its lease or its key is lost, unless another registration has taken its id. */
export interface Registration extends AsyncDisposable {
  /** Emits the newest state on subscription. Completes when the registration has ended permanently. */
  readonly state$: Observable<RegistrationState>;
  readonly id: string;
  /**
   * Changes the published data. @throws ConclaveError (rejects) if the write fails; it is then retried in the
   * background until the latest data is published.
   */
  update(change: {
    readonly address?: string;
    readonly metadata?: Readonly<Record<string, string>>;
  }): Promise<void>;
  /**
   * Removes the instance from the service. Idempotent; never rejects: a key that cannot be deleted disappears
   * with its lease.
   */
  deregister(): Promise<void>;
}
