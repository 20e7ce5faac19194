import { type ChurnSet } from '../../base/churn-map.js';
import { type Backoff } from '../../base/backoff.js';
import { type Handover } from '../../base/handover.js';
import { type ClientWarning, type Host } from '../../base/host.js';
import { type Clock, type Runtime } from '../../base/runtime.js';
import { type StoreOutage } from '../../base/store-outage.js';
import { type Kv } from '../../kv/kv.js';
import { type TxnBuilder } from '../../kv/txn.js';
import { type ClientLeases } from '../../lease/client-leases.js';
import { type Watches } from '../../watch/watches.js';
import { type AcquisitionStop } from './acquisition-stop.js';
import { type Closable } from './closing.js';
import { type CoordinationLog } from './coordination-log.js';
import { type ExitClaims } from './exit-claims.js';
import { type KeptHolds } from './kept-holds.js';
import { type LocalQueues } from './local-queue.js';
import { type QueueHeads } from './queue-head.js';
import { type QueueWatches } from './queue-watch.js';
import { type Scopes } from './scopes.js';
import { type SessionPool } from './session-pool.js';
import { type AcquisitionGate } from './acquisition-gate.js';

/** What locks and elections need from the client: keys, watches, leases and time, and nothing else. */
export interface ConcurrencyContext {
  /** Keys and watches with their full names in the store. */
  readonly kv: Kv;
  readonly watches: Watches;
  readonly leases: ClientLeases;
  /** Starts a transaction for the application, whose keys get the client's key prefix. */
  readonly userTxn: () => TxnBuilder;
  readonly scopes: Scopes;
  readonly log: CoordinationLog;
  readonly clock: Clock;
  readonly newBackoff: () => Backoff;
  readonly random: Runtime['random'];
  readonly host: Host;
  /** Reports a warning, unless the client has reported one with this topic. */
  readonly warnOnce: (topic: string, warning: ClientWarning) => void;
  readonly outage: StoreOutage;
  readonly requestTimeoutMs: number;
  readonly sessions: SessionPool;
  readonly queues: LocalQueues<AcquisitionStop>;
  readonly exitClaims: ExitClaims;
  /** Absent if no other process can release the claims of this one. */
  readonly handover: Handover | undefined;
  readonly heads: QueueHeads;
  readonly queueWatches: QueueWatches;
  /** Aborts with a ClosedError when the client closes. */
  readonly closing: AbortSignal;
  /**
   * Aborts with a ClosedError when no more locks and leaderships may be acquired: when the client closes, or
   * earlier in a shutdown.
   */
  readonly acquiring: AcquisitionGate;
  /** Everything that is held or being cleaned up. `close` of the client waits for it. */
  readonly open: ChurnSet<Closable>;
  readonly kept: KeptHolds;
}
