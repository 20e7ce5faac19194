import { distinctUntilChanged, map, type Observable } from 'rxjs';
import { type Duration } from '../../base/duration.js';
import { type LeaseId, type Revision } from '../../base/entry.js';
import {
  InvalidArgumentError,
  isConclaveError,
  LeadershipLostError,
  LeaseExpiredError,
} from '../../base/errors.js';
import { type Value } from '../../base/key-range.js';
import { type CallOptions } from '../../base/kv-store.js';
import { heldUntil, heldWhileSubscribed } from '../../base/process-hold.js';
import { acquirer, type AcquireOptions, type Target } from '../claims/acquisition.js';
import { Claim } from '../claims/claim.js';
import { claimKeys } from '../claims/claim-keys.js';
import { type ConcurrencyContext } from '../claims/context.js';
import { type FencingToken } from '../fencing/fence.js';
import { LeaderTask, type RunAsLeaderOptions } from './leader-task.js';
import { type Leadership, type LeadershipRecord } from './leadership.js';
import { LeadershipKind, LiveLeadership } from './live-leadership.js';
import { readMergedQueue, rereadMergedQueue } from '../claims/merged-queues.js';
import { type LockOptions } from '../locks/mutex.js';
import { observeHeld, tracedAcquiring } from '../claims/observed-holding.js';
import { type ElectionState, participation, type ParticipateOptions } from './participation.js';
import { explain, explained } from '../claims/permission-error.js';
import { type QueueEntry, queueLengthOf, type QueueReading } from '../claims/queue-entries.js';
import { type LiveSession } from '../claims/live-session.js';
import { isSameLeader } from './same-leader.js';

export type ElectionOptions = Omit<LockOptions, 'value' | 'releaseOnExit'> & {
  /** The value that observers see for this candidate. Default: host and process ID. */
  readonly value?: Value;
  /**
   * Resigns when the process exits, also after an uncaught error, so that the next candidate need not wait for the TTL.
   * `'always'` declares that no thread or child process continues the work, and on Linux also covers `kill -9`. It has
   * no effect with `session`. Default: true.
   */
  readonly releaseOnExit?: boolean | 'always';
};

export interface CampaignOptions extends AcquireOptions {
  /** The value that observers see. Default: the election's `value`. */
  readonly value?: Value;
}

export interface ResumeOptions {
  readonly margin?: Duration;
  readonly signal?: AbortSignal;
  /** The time limit for taking over the lease, in milliseconds. Default: 5 s. */
  readonly timeoutMs?: number;
}

/** The leader of an election, or a waiting candidate. */
export interface LeaderInfo {
  readonly key: string;
  readonly value: Uint8Array;
  /** The value as UTF-8 text. */
  readonly text: string;
  readonly leaseId: LeaseId;
  /** The fencing token of this leadership. */
  readonly term: FencingToken;
  /** The revision at which the leader last changed its value. */
  readonly revision: Revision;
}

/**
 * A leader election among all clients that use the same name and scope. Candidates wait in one queue, and the first one
 * leads until it resigns or its session ends. With `raw: true`, it is compatible with `etcdctl elect` and etcd's
 * election recipe.
 */
export class Election {
  private readonly kind: LeadershipKind;

  constructor(
    private readonly context: ConcurrencyContext,
    readonly name: string,
    private readonly target: Target,
  ) {
    this.kind = new LeadershipKind(name);
  }

  /**
   * Waits until this candidate is elected. If the campaign fails, its key is deleted.
   *
   * @throws LockTimeoutError when `wait` has elapsed; CancelledError when the signal aborted; ClosedError when the
   * client closed; LeaseExpiredError when the given session is lost (rejects).
   *
   * @example
   * ```ts
   * import { createClient, op } from '@conclave/client';
   *
   * await using client = createClient();
   *
   * const leadership = await client.elections.election('planner').campaign({ value: 'worker-1' });
   * try {
   *   // The write commits only while this process is the leader.
   *   await leadership.guardTxn((txn) => txn.do(op.put('shards/0/owner', 'worker-1')));
   * } finally {
   *   await leadership.resign();
   * }
   * ```
   */
  async campaign(options: CampaignOptions = {}): Promise<Leadership> {
    const value = options.value ?? this.target.value;
    const { clock, kv, host } = this.context;
    const queueLength = () => queueLengthOf(kv, this.target.prefix);
    const acquiring = { span: 'conclave.campaign', name: this.name, clock, queueLength } as const;
    const acquire = acquirer(this.context, { ...this.target, value }, (acquired) => acquired);
    const acquired = await tracedAcquiring(host.telemetry, acquiring, () => acquire(options));
    return this.begun(acquired.claim, acquired.done);
  }

  /**
   * Campaigns until you unsubscribe, and emits every state in order. Each leadership begins and ends exactly once.
   * After it ends, the client waits for `cooldown` and campaigns again. Unsubscribing waits for the leader's work to
   * finish, then resigns.
   *
   * Errors when {@link campaign} fails with an error that a retry cannot fix, or when `eligible$` errors. Completes
   * when the client closes.
   *
   * @throws InvalidArgumentError when `cooldown` or `drain` is not a valid duration.
   */
  participate(options: ParticipateOptions = {}): Observable<ElectionState> {
    return heldWhileSubscribed(this.context.host, participation(this, this.context, options));
  }

  /**
   * Campaigns, and runs the function while this process is the leader. If leadership is lost, it campaigns again by
   * default, also when the function throws the loss error of its own `leadership`, as `assertHeld` does in an
   * outage. Runs never overlap. When the function returns as the leader, the process resigns and the call resolves.
   * It also resolves when the leader's client closes, whereas a follower gets a ClosedError.
   *
   * The function should finish its work when `leadership.stopping` aborts. The leader's key is deleted only after the
   * function has settled, or when `drain` or the local lease deadline expires.
   *
   * @throws (rejects) the function's error; LeadershipLostError with `onLost: 'throw'`; CancelledError when the signal
   * aborted; the errors of {@link campaign}; InvalidArgumentError.
   *
   * @example
   * ```ts
   * import { setTimeout } from 'node:timers/promises';
   * import { createClient } from '@conclave/client';
   *
   * const client = createClient();
   *
   * await client.elections.election('outbox').runAsLeader(async (leadership) => {
   *   while (!leadership.stopping.aborted) {
   *     leadership.assertHeld('1s');
   *     await fetch('https://mail.example/outbox/flush', { method: 'POST', signal: leadership.signal });
   *     await setTimeout(1000);
   *   }
   * });
   * ```
   */
  async runAsLeader(
    fn: (leadership: Leadership) => Promise<void>,
    options: RunAsLeaderOptions = {},
  ): Promise<void> {
    const task = new LeaderTask(this, this.context, fn, options);
    return heldUntil(this.context.host, () => task.run());
  }

  /**
   * Resumes leadership after a restart, from the result of {@link Leadership.record}. Two processes must never resume
   * the same record: both would lead.
   *
   * @throws LeadershipLostError (rejects) when its lease or its key no longer exists; InvalidArgumentError when the
   * record belongs to another election.
   */
  async resume(record: LeadershipRecord, options: ResumeOptions = {}): Promise<Leadership> {
    return heldUntil(this.context.host, () => this.takeUp(record, options));
  }

  private async takeUp(record: LeadershipRecord, options: ResumeOptions): Promise<Leadership> {
    const { leaseId, key, token } = record;
    const { location, prefix, blockers, cession } = this.target;
    // A leadership from before the migration has no key in the new scope, and can never get one with its token.
    if (location.former !== undefined && key.startsWith(location.former)) throw this.gone(key);
    if (!key.startsWith(prefix)) {
      throw new InvalidArgumentError(
        `record: ${key} is not a key of ${this.target.what}, whose prefix is ${prefix}`,
      );
    }
    const stop = options.signal ?? this.context.closing;
    // The key is checked before the lease is renewed, so that an outdated record cannot keep another leader's
    // lease alive.
    const found = await this.context.kv.get(key, { signal: stop });
    if (found?.createRevision !== token || found.lease !== leaseId) throw this.gone(key);
    const session = await this.adopted(record, {
      margin: options.margin,
      timeoutMs: options.timeoutMs,
      signal: stop,
    });
    try {
      const keys = claimKeys(location, { prefix, blockers, key, cession });
      const claim = await Claim.resumed(this.context, session, keys, token, stop);
      return this.begun(claim, () => session.unuse());
    } catch (error) {
      session.unuse();
      throw error instanceof LeaseExpiredError ? this.gone(key) : error;
    }
  }

  private begun(claim: Claim, done: () => void): Leadership {
    const leadership = new LiveLeadership(this.context, claim, this.kind, done).begin();
    this.context.log.leads(leadership.stopping);
    const holding = { kind: 'leadership', name: this.name } as const;
    observeHeld(this.context.host.telemetry, leadership, holding, false);
    return leadership;
  }

  /** Takes over the recorded lease as a session for this leadership only. */
  private async adopted(record: LeadershipRecord, options: ResumeOptions): Promise<LiveSession> {
    try {
      const session = await this.context.sessions.adopt(record.leaseId, options);
      session.use();
      session.retire();
      return this.context.log.opened(session);
    } catch (error) {
      throw isConclaveError(error) && error.code === 'lease-not-found' ? this.gone(record.key) : error;
    }
  }

  /** The current leader, or null when there is none. Linearizable by default. */
  async leader(options: { readonly linearizable?: boolean } & CallOptions = {}): Promise<LeaderInfo | null> {
    const [first] = await this.read({ ...options, limit: 1 });
    return first === undefined ? null : toLeaderInfo(first);
  }

  /** All candidates in the order of the queue, the leader first. */
  async candidates(options: CallOptions = {}): Promise<readonly LeaderInfo[]> {
    return (await this.read(options)).map(toLeaderInfo);
  }

  /**
   * Emits the current leader, then every change of the leader or its value. Emits null while there is no leader. It
   * resumes after lost connections and compactions. It can miss a leader whose whole term fell into such a gap, but
   * never the latest one.
   */
  observe(): Observable<LeaderInfo | null> {
    return this.head$().pipe(
      explain(this.context.scopes, this.target.location),
      map((first) => (first === null ? null : toLeaderInfo(first))),
      distinctUntilChanged(isSameLeader),
    );
  }

  private read(reading: QueueReading): Promise<readonly QueueEntry[]> {
    const { location } = this.target;
    return explained(readMergedQueue(this.context.kv, location, reading), this.context.scopes, location);
  }

  private head$(): Observable<QueueEntry | null> {
    const { context } = this;
    const { location } = this.target;
    const headOf = (prefix: string): Observable<QueueEntry | null> => context.heads.observe(context, prefix);
    if (location.former === undefined) return headOf(location.prefix);
    const heads = [location.prefix, location.former].map(headOf);
    return rereadMergedQueue(context, heads, () => readMergedQueue(context.kv, location, { limit: 1 })).pipe(
      map(([first]) => first ?? null),
    );
  }

  private gone(key: string): LeadershipLostError {
    return new LeadershipLostError(`${this.kind.what} with ${key} has ended`, 'lease-expired-server');
  }
}

function toLeaderInfo(entry: QueueEntry): LeaderInfo {
  const { key, value, text, leaseId, token, revision } = entry;
  return { key, value, text, leaseId, term: token, revision };
}
