import { type Duration } from '../base/duration.js';
import { leaseTimes } from '../lease/leases.js';
import { type Target } from './acquisition.js';
import { type ConcurrencyContext } from './context.js';
import { Election, type ElectionOptions } from './election.js';
import { DistributedMutex, type LockOptions } from './mutex.js';
import { ReadWriteLock } from './rwlock.js';
import { titleOf } from './scopes.js';
import { Session } from './session.js';

/** Locks by name. */
export class Locks {
  /** A counter that gives each read-write claim of a session its own key. */
  private claims = 0;

  constructor(private readonly context: ConcurrencyContext) {}

  /**
   * Returns a lock without sending a request. @throws InvalidArgumentError for an empty name or impossible
   * times.
   */
  mutex(name: string, options: LockOptions = {}): DistributedMutex {
    return new DistributedMutex(this.context, name, target(this.context, 'locks', name, options));
  }

  /**
   * A lock for many readers or one writer. It has a queue of its own, so the mutex of the same name is
   * another lock.
   *
   * @throws InvalidArgumentError for an empty name or impossible times.
   */
  rwlock(name: string, options: LockOptions = {}): ReadWriteLock {
    const base = target(this.context, 'rwlocks', name, options);
    const readers = `${base.prefix}read/`;
    const keysIn = (folder: string) => (session: Session) => {
      this.claims += 1;
      return `${folder}${session.leaseId.toString(16)}-${this.claims}`;
    };
    const write = { ...base, readers, concurrent: true, keyFor: keysIn(`${base.prefix}write/`) };
    const read = { ...write, blockers: `${base.prefix}write/`, keyFor: keysIn(readers) };
    return new ReadWriteLock(this.context, name, { read, write });
  }

  /**
   * Opens a session for the caller. Locks bound to it are lost together, and released together when it
   * closes.
   */
  async session(options: SessionOptions = {}): Promise<Session> {
    return this.context.log.opened(new Session(await this.context.leases.grant(options)));
  }
}

export interface SessionOptions {
  readonly ttl?: Duration;
  readonly margin?: Duration;
  readonly signal?: AbortSignal;
}

/** Elections by name. */
export class Elections {
  constructor(private readonly context: ConcurrencyContext) {}

  /**
   * Returns an election without sending a request. @throws InvalidArgumentError for an empty name or
   * impossible times.
   */
  election(name: string, options: ElectionOptions = {}): Election {
    const queue = target(this.context, 'elections', name, options);
    // The cession key lies beside the queue, because every key below the queue's prefix is a candidate.
    return new Election(this.context, name, { ...queue, cession: `${queue.prefix.slice(0, -1)}.ceded` });
  }
}

type QueueKind = 'locks' | 'rwlocks' | 'elections';

function target(context: ConcurrencyContext, kind: QueueKind, name: string, options: LockOptions): Target {
  const location = context.scopes.locate(kind, name, options);
  const { prefix } = location;
  const { ttlMs, marginMs } = leaseTimes(options);
  const owner = options.session?.leaseId.toString(16) ?? `${ttlMs}/${marginMs}`;
  return {
    what: titleOf(location),
    location,
    prefix,
    blockers: prefix,
    keyFor: (session) => prefix + session.leaseId.toString(16),
    concurrent: false,
    localQueue: `${owner} ${prefix}`,
    reentry: options.reentry ?? 'refuse',
    value: options.value ?? context.host.identity,
    ttlMs,
    marginMs,
    session: options.session,
  };
}
