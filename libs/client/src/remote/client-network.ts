import { type ClusterTime } from '@conclave/protocol';
import { type Observable } from 'rxjs';
import { type ConnectionState } from '../base/connection-state.js';
import { type ExitRoute } from '../base/exit/exit-thread.js';
import { type Handover } from '../base/handover.js';
import { type OnExit } from '../base/host.js';
import { type ClusterApi } from './cluster/cluster.js';

/** The client's connection to the store, as the rest of the client sees it. */
export interface ClientNetwork {
  readonly connection$: Observable<ConnectionState>;
  /** The members of the cluster; absent when the store has none. */
  readonly cluster?: ClusterApi;
  /** The user that the client authenticates as; absent for tokens and certificates. */
  readonly username?: string | undefined;
  /** Requests the members' time; absent when the client must not use it. */
  readonly time?: (() => Promise<ClusterTime>) | undefined;
  /** Absent when the store cannot be reached from another thread. */
  readonly onExit?: OnExit | undefined;
  /** How that thread reaches the store. */
  readonly exitRoute?: (() => ExitRoute) | undefined;
  /** Absent when the client does not end together with a process of its own. */
  readonly handover?: Handover | undefined;
  /** The time limit of a call; absent when the store has none. */
  readonly requestTimeoutMs?: number;
  ready(signal: AbortSignal | undefined): Promise<void>;
  close(): void;
}
