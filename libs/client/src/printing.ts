import { HeldStore } from './base/held-store.js';
import { LiveSession } from './concurrency/claims/live-session.js';
import { Election } from './concurrency/elections/election.js';
import { LiveLeadership } from './concurrency/elections/live-leadership.js';
import { Elections, Locks } from './concurrency/locks.js';
import { LiveLockHandle } from './concurrency/locks/live-lock-handle.js';
import { DistributedMutex } from './concurrency/locks/mutex.js';
import { ReadWriteLock } from './concurrency/locks/rwlock.js';
import { ClientConfigs } from './config/client-configs.js';
import { LiveResource } from './config/resources/live-resource.js';
import { LiveConfigRef } from './config/serving/config-ref.js';
import { Kv } from './kv/kv.js';
import { TxnBuilder } from './kv/txn.js';
import { ClientLeases } from './lease/client-leases.js';
import { LiveLease } from './lease/live-lease.js';
import { RemoteKvStore } from './remote/remote-kv-store.js';
import { TimedJob } from './services/jobs/timed-job.js';
import { LiveRegistration } from './services/live-registration.js';
import { Schedules } from './services/schedules.js';
import { Services } from './services/services.js';
import { Topics } from './services/topics.js';
import { Watches } from './watch/watches.js';

/** Has no `bigint`, which JSON rejects. */
type Summary = Readonly<Record<string, string | boolean | undefined | readonly string[]>>;

/**
 * Makes `console.log` and JSON loggers print a summary of an object. Its fields lead to the whole client, including the
 * credentials and the secrets of the configuration.
 */
export function printAs<T>(
  { prototype }: { readonly prototype: T },
  title: string,
  summaryOf: (object: T) => Summary = () => ({}),
): void {
  function toJSON(this: T): Summary {
    return summaryOf(this);
  }
  function inspected(
    this: T,
    _depth: number,
    options: object,
    inspect: (...args: object[]) => string,
  ): string {
    return `${title} ${inspect(summaryOf(this), options)}`;
  }
  Object.defineProperties(prototype, {
    toJSON: { value: toJSON, configurable: true, writable: true },
    [Symbol.for('nodejs.util.inspect.custom')]: { value: inspected, configurable: true, writable: true },
  });
}

for (const [title, type] of Object.entries({
  Kv,
  TxnBuilder,
  Watches,
  Locks,
  Elections,
  Services,
  Topics,
  Schedules,
}))
  printAs<object>(type, title);
printAs(ClientLeases, 'Leases');
printAs(ClientConfigs, 'Configs');
printAs(HeldStore, 'KvStore');
printAs(RemoteKvStore, 'KvStore');
printAs(DistributedMutex, 'DistributedMutex', ({ name }) => ({ name }));
printAs(ReadWriteLock, 'ReadWriteLock', ({ name }) => ({ name }));
printAs(Election, 'Election', ({ name }) => ({ name }));
printAs(LiveLockHandle, 'LockHandle', (lock) => ({
  names: lock.names,
  token: String(lock.token),
  isHeld: lock.isHeld(),
}));
printAs(LiveLeadership, 'Leadership', (own) => ({
  key: own.key,
  term: String(own.term),
  isHeld: own.isHeld(),
}));
printAs(LiveLease, 'Lease', (lease) => ({ id: String(lease.id), isAlive: lease.isAlive() }));
printAs(LiveSession, 'Session', (session) => ({
  leaseId: String(session.leaseId),
  isAlive: session.isAlive(),
}));
printAs(LiveRegistration, 'Registration', ({ id }) => ({ id }));
printAs(TimedJob, 'ScheduledJob');
printAs(LiveConfigRef, 'ConfigRef', ({ name, revision }) => ({ name, revision: String(revision) }));
printAs(LiveResource, 'Resource');
