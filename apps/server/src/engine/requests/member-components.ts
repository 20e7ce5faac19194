import { type StateMachine } from '../apply/state-machine.js';
import { type Sessions } from '../auth/sessions.js';
import { type Backend } from '../backend/backend.js';
import { type DamageControl } from '../damage/damage-control.js';
import { type Lessor } from '../lease/lessor.js';
import { type MvccStore } from '../mvcc/mvcc-store.js';
import { type Clock } from '../platform/clock.js';
import { type Disk } from '../platform/disk.js';
import { type JsonWebTokens } from '../platform/json-web-tokens.js';
import { type Logger } from '../platform/logger.js';
import { type Meter } from '../platform/meter.js';
import { type Passwords } from '../platform/passwords.js';
import { type Random } from '../platform/random.js';
import { type Compactor } from '../replica/compactor.js';
import { type LeadershipTransfer } from '../replica/leadership-transfer.js';
import { type LeaseRenewal } from '../replica/lease-renewal.js';
import { type MemberHealth } from '../replica/member-health.js';
import { type PeerTransport } from '../replica/peer-transport.js';
import { type Replica } from '../replica/replica.js';
import { type ServiceState } from '../replica/service-state.js';
import { type WatchHub } from '../watch/watch-hub.js';
import { type RejectedLogins } from './auth/rejected-logins.js';
import { type CheckedStreams } from './guards/checked-stream.js';
import { type ClientList } from './clients/client-list.js';
import { type KeyNotes } from './clients/key-notes.js';
import { type PendingPromotion } from './cluster/pending-promotion.js';
import { type WaitingCalls } from './concurrency/waiting-calls.js';
import { type EarlyRequests } from './guards/early-requests.js';
import { type LeaderlessStreams } from './guards/leaderless-streams.js';
import { type LeaseListings } from './lease/lease-listings.js';
import { type OpenWatches } from './watch/open-watches.js';
import { type ResponseHeader } from './response-header.js';

/** The limits of requests. Their names are those of the flags. */
export interface RequestLimits {
  readonly maxRequestBytes: number;
  readonly maxTxnOps: number;
  /** The bytes that the store may use before writes are refused. 0 or less means no limit. */
  readonly quotaBackendBytes: number;
  /** The shortest TTL of a lease in seconds. Shorter ones are raised to it. */
  readonly minLeaseTtlSeconds: number;
  /**
   * The largest number of learners at a time. The leader sends each of them everything that it writes.
   * Default 1, as in etcd.
   */
  readonly maxLearners?: number | undefined;
}

/** The components that requests use to read and to propose. */
export interface MemberComponents {
  readonly replica: Replica;
  readonly service: ServiceState;
  readonly damage: DamageControl;
  readonly machine: StateMachine;
  readonly store: MvccStore;
  readonly lessor: Lessor;
  readonly listings: LeaseListings;
  readonly hub: WatchHub;
  readonly backend: Backend;
  readonly compactor: Compactor;
  readonly renewal: LeaseRenewal;
  readonly health: MemberHealth;
  readonly pendingPromotion: PendingPromotion;
  readonly transfer: LeadershipTransfer;
  readonly early: EarlyRequests;
  readonly leaderless: LeaderlessStreams;
  readonly watches: OpenWatches;
  readonly waiting: WaitingCalls;
  readonly streams: CheckedStreams;
  readonly sessions: Sessions;
  readonly clients: ClientList;
  readonly rejectedLogins: RejectedLogins;
  readonly keyNotes: KeyNotes;
  /**
   * Asks another member for its clients, with an encoded `ListClientsRequest`. Rejects when it does not answer in
   * time, or runs a release that does not know the question.
   */
  readonly askForClients: (member: bigint, request: Uint8Array, timeoutMs: number) => Promise<Uint8Array>;
  /** Checks whether other members respond. */
  readonly peers: Pick<PeerTransport, 'requestCondition' | 'respondsAt' | 'requestOwnUrls'>;
  readonly passwords: Passwords;
  /** Undefined when the tokens of this member are simple ones. */
  readonly jsonWebTokens: JsonWebTokens | undefined;
  readonly header: ResponseHeader;
  readonly clock: Clock;
  readonly random: Random;
  readonly meter: Meter;
  readonly disk: Disk;
  readonly logger: Logger;
  /** The names of the members that have not reported that they read the newest command format. */
  readonly outdatedMembers: () => readonly string[];
  /**
   * A directory for temporary copies of this member's state. Files that a crash leaves in it are removed at
   * the start.
   */
  readonly spoolDirectory: string;
  readonly limits: RequestLimits;
  /** True to serve nobody while the store has no authentication. */
  readonly requiresAuth: boolean;
  readonly identity: { readonly clusterId: bigint; readonly memberId: bigint };
}
