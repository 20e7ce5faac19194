import { type ScopeKind } from '@conclave/config-model';
import { type Int64 } from './namespace.js';

/** Who shares a lock, election or service name. */
export interface NameScope {
  readonly kind: ScopeKind;
  /** Set for `app` and `env`. */
  readonly env?: string;
  /** Set for `app`. */
  readonly app?: string;
  /** Set for `global` names under a configured key prefix. */
  readonly keyPrefix?: string;
}

/** The start of a state. The store has no timestamps, so this is what the responding center observed. */
export interface Since {
  /** The first observation of the state, in milliseconds since the Unix epoch. The state began no later. */
  readonly at: number;
  /** True when the state began within six seconds before `at`. Otherwise it may be much older. */
  readonly isStartObserved: boolean;
}

export interface ClaimLease {
  /** In hexadecimal, as `conclave lease` expects it. */
  readonly id: string;
  /** 0 once the lease has expired. */
  readonly remainingSeconds: number;
  readonly grantedSeconds: number;
}

/** A running instance that reports the lease of a claim. */
export interface ClaimInstance {
  readonly env: string;
  readonly app: string;
  readonly instance: string;
}

/** A holder or waiter of a lock, or the leader or a candidate of an election. */
export interface Claim {
  /** The create revision of the key: the fencing token of a holder, and the term of a leader. */
  readonly token: Int64;
  readonly key: string;
  /** The first 200 bytes of the value, as UTF-8. The SDK's default is the host and process ID. */
  readonly value: string;
  /** Set in a read-write lock. */
  readonly mode?: 'read' | 'write';
  /** Set in a semaphore: the limit that this claim's client uses. */
  readonly limit?: number;
  /** The other names in this scope that the claim acquires together with this one. It holds all or none. */
  readonly otherNames?: readonly string[];
  readonly isHolder: boolean;
  /** When a holder acquired the lock, or when a waiter joined the queue. */
  readonly since: Since;
  /** Absent for a key without a lease, which never expires. */
  readonly lease?: ClaimLease;
  /** Absent for other etcd clients, and for instances that the caller cannot view. */
  readonly instance?: ClaimInstance;
  /** The claim's second key, while its client uses `migrateFrom`. It holds only when it is first in both queues. */
  readonly migrationKey?: string;
}

/** A mutex and a semaphore of one name share a queue. Its first claim determines the kind. */
export type QueueKind = 'mutex' | 'semaphore' | 'rwlock' | 'election';

/** A lock or an election. */
export interface Queue {
  /** The key prefix without its final slash. For a mutex or election, this is the name that etcd clients use. */
  readonly id: string;
  readonly kind: QueueKind;
  readonly name: string;
  readonly scope: NameScope;
  /** Set for a semaphore: the limits of its claims, ascending, at most ten. Several mean that clients disagree. */
  readonly limits?: readonly number[];
  /** More than 1 only for readers and semaphores. */
  readonly holderCount: number;
  readonly waiterCount: number;
  /** In queue order. A list has only the first claim, and the details have the first 100. */
  readonly claims: readonly Claim[];
}

/** An earlier leader. A leadership that began and ended between two observations is missing. */
export interface FormerLeader {
  readonly token: Int64;
  readonly value: string;
  readonly since: Since;
  /** The last observation of this leader, in milliseconds since the Unix epoch. */
  readonly lastSeenAt: number;
}

export interface ElectionDetail extends Queue {
  /** Up to ten, newest first. */
  readonly formerLeaders: readonly FormerLeader[];
}

/** One registered instance of a service. */
export interface ServiceEndpoint {
  /** The key of the registration. */
  readonly id: string;
  /** The name of the service. */
  readonly name: string;
  readonly scope: NameScope;
  /** The ID under which the instance registered. */
  readonly instanceId: string;
  readonly since: Since;
  /** For a value that the SDK did not write, its first 200 bytes. */
  readonly address: string;
  /** Absent for a value that the SDK did not write. */
  readonly isHealthy?: boolean;
  readonly metadata: Readonly<Record<string, string>>;
}

export interface NameQuery {
  readonly env: string;
  /** Lists only the scope of this app. */
  readonly app?: string;
  /** Words that must all occur in the name, app or key prefix. Case is ignored. */
  readonly text?: string;
  /** The `next` of the previous page. */
  readonly after?: string;
  /** Default 50, at most 100. */
  readonly limit?: number;
}

export interface QueueQuery extends NameQuery {
  /** Lists only locks with waiters, or elections with further candidates. */
  readonly contended?: boolean;
  /** Lists only what this instance holds or leads, as `app/instance`. */
  readonly holder?: string;
}

export interface NamePage<Item> {
  /** Ordered by `id`. */
  readonly items: readonly Item[];
  /** The number of matches on all pages. */
  readonly total: number;
  /** Absent on the last page. */
  readonly next?: string;
  /** Key prefixes that are missing or incomplete: the center may not read them, or they have over 100,000 keys. */
  readonly incomplete: readonly string[];
}

/** Removes a holder with all of its names, or a leader. It may still be running, so only a fencing check stops its writes. */
export interface ForceRelease {
  /** The `id` of the lock or election. */
  readonly id: string;
  /** The holder's token. If another client holds the lock by now, the request fails with `conflict`. */
  readonly token: Int64;
  readonly reason: string;
}

/** The `keyPrefix` values under which the center looks for global names. */
export interface KeyPrefixes {
  readonly configured: readonly string[];
  /** Prefixes that running instances report and that are not configured. */
  readonly suggested: readonly string[];
}

/** Sends the requests of a group of calls. */
export interface CoordinationRequests {
  get<T>(path: string, query?: Readonly<Record<string, string | number | boolean | undefined>>): Promise<T>;
  send<T>(method: string, path: string, body: unknown): Promise<T>;
}

/** Inspects locks, elections and services, and removes stuck holders. */
export class CoordinationClient {
  constructor(private readonly requests: CoordinationRequests) {}

  /** Lists the locks that are held now. */
  locks(query: QueueQuery): Promise<NamePage<Queue>> {
    return this.requests.get('/locks', { ...query });
  }
  /** Returns a lock with its queue. A free lock has no claims. */
  lock(id: string): Promise<Queue> {
    return this.requests.get('/locks/queue', { id });
  }
  /** Lists up to 20 locks that have been held for five minutes and have waiters, or for an hour. */
  longHeldLocks(env: string): Promise<readonly Queue[]> {
    return this.requests.get('/locks/long-held', { env });
  }
  async forceRelease(release: ForceRelease): Promise<void> {
    await this.requests.send('POST', '/locks/force-release', release);
  }

  elections(query: QueueQuery): Promise<NamePage<Queue>> {
    return this.requests.get('/elections', { ...query });
  }
  election(id: string): Promise<ElectionDetail> {
    return this.requests.get('/elections/queue', { id });
  }
  async stepDown(release: ForceRelease): Promise<void> {
    await this.requests.send('POST', '/elections/step-down', release);
  }

  services(query: NameQuery): Promise<NamePage<ServiceEndpoint>> {
    return this.requests.get('/services', { ...query });
  }

  keyPrefixes(): Promise<KeyPrefixes> {
    return this.requests.get('/key-prefixes');
  }
  addKeyPrefix(prefix: string): Promise<KeyPrefixes> {
    return this.requests.send('POST', '/key-prefixes', { prefix });
  }
  removeKeyPrefix(prefix: string): Promise<KeyPrefixes> {
    return this.requests.send('DELETE', '/key-prefixes', { prefix });
  }
}
