import { type ChurnSet } from '../base/churn-map.js';
import { type Backoff } from '../base/backoff.js';
import { type Host } from '../base/host.js';
import { type KvStore } from '../base/kv-store.js';
import { type Holder } from '../base/process-hold.js';
import { type Clock, type Runtime } from '../base/runtime.js';
import { type StoreTime } from '../base/store-time.js';
import { type StopSignal } from '../base/stop.js';
import { type Closable } from '../concurrency/claims/closing.js';
import { type CoordinationLog } from '../concurrency/claims/coordination-log.js';
import { type KeptHolds } from '../concurrency/claims/kept-holds.js';
import { type Scopes } from '../concurrency/claims/scopes.js';
import { type Kv } from '../kv/kv.js';
import { type Leases } from '../lease/leases.js';
import { type Watches } from '../watch/watches.js';
import { type ApplicationPhase } from '../base/application-phase.js';

/**
 * What registrations, topics and schedules need from the client: keys by their full names, watches,
 * leases and time.
 */
export interface ServiceContext {
  readonly kv: Kv;
  readonly watches: Watches;
  readonly leases: Leases;
  readonly replaced$: KvStore['replaced$'];
  readonly scopes: Scopes;
  readonly log: CoordinationLog;
  readonly clock: Clock;
  readonly time: StoreTime;
  readonly random: Runtime['random'];
  readonly host: Host;
  readonly newBackoff: () => Backoff;
  /** Aborts with a ClosedError when the client closes. */
  readonly closing: AbortSignal;
  readonly phase: ApplicationPhase;
  /** Everything that must be released before the client closes. */
  readonly open: ChurnSet<Closable>;
  /** Aborts when the work that `close` waits for has ended, or its time has passed. */
  readonly drained: StopSignal;
  readonly kept: KeptHolds;
  /** Aborts with a ClosedError when the client has closed its connection. Until then, draining work can write. */
  readonly disconnected: StopSignal;
  /** Keeps the process running for a call with a timeout, until the disconnection. The holds of `host` end with `close`. */
  readonly calls: Holder;
}
