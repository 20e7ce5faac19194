import {
  type Coordination,
  type DeclaredName,
  type FailedElection,
  type ScopeFolder,
} from '@conclave/config-model';
import { Subject } from 'rxjs';
import { type Clock } from '../../base/runtime.js';
import { type MigrationOptions, type Scopes } from './scopes.js';
import { type LiveSession } from './live-session.js';

/** Bounds the report of an application that computes schedule names or opens many sessions. */
const entriesMax = 200;

/** An application may open a session for each acquisition. Reporting those would add a write to each. */
const ownSessionAfterMs = 5_000;

/**
 * Collects the locks, elections and schedules for the instance report.
 *
 * Invariant: an acquisition changes it only if it is the first one of a shared session, or wins an election.
 */
export class CoordinationLog {
  readonly changes$ = new Subject<void>();
  private readonly declared = new Map<string, DeclaredName>();
  private readonly failures = new Map<string, FailedElection>();
  private leaderships = 0;
  private readonly sessions = new Set<LiveSession>();

  constructor(
    readonly scopes: Scopes,
    private readonly clock: Clock,
  ) {}

  /** @throws InvalidArgumentError for an empty name, a missing scope, or a scope that the client cannot use. */
  declare(folder: ScopeFolder, name: string, options: MigrationOptions & { readonly raw?: boolean }): void {
    const { prefix, former } = this.scopes.locate(folder, name, options);
    if (this.declared.has(prefix) || this.declared.size >= entriesMax) return;
    this.declared.set(prefix, { folder, name, prefixes: former === undefined ? [prefix] : [prefix, former] });
    this.changes$.next();
  }

  /** Lists the lease of a new session until it ends. The end alone causes no report. */
  opened(session: LiveSession): LiveSession {
    if (this.scopes.settings.app === undefined) return session;
    const list = (): void => {
      if (this.sessions.size >= entriesMax && !session.isShared) return;
      this.sessions.add(session);
      this.changes$.next();
    };
    const timer = session.isShared ? undefined : this.clock.setTimer(ownSessionAfterMs, list);
    if (timer === undefined) list();
    const forget = (): void => {
      timer?.cancel();
      this.sessions.delete(session);
    };
    if (session.signal.aborted) forget();
    else session.signal.addEventListener('abort', forget, { once: true });
    return session;
  }

  /** A rollout's last step includes the leaders. @param ended aborts at a resignation or a loss. */
  leads(ended: AbortSignal): void {
    if (this.scopes.settings.app === undefined || ended.aborted) return;
    const change = (by: number): void => {
      this.leaderships += by;
      if (this.leaderships === Math.max(0, by)) this.changes$.next();
    };
    change(1);
    ended.addEventListener('abort', () => change(-1), { once: true });
  }

  /** @param failure undefined clears the election's entry. */
  setFailure(name: string, failure: Omit<FailedElection, 'name'> | undefined): void {
    if (failure !== undefined) this.failures.set(name, { name, ...failure });
    if (failure !== undefined || this.failures.delete(name)) this.changes$.next();
  }

  /** Undefined while there is nothing to report. */
  current(): Coordination | undefined {
    const { scope, migrateFrom, keyPrefix } = this.scopes.settings;
    if (scope === undefined && this.declared.size === 0 && this.sessions.size === 0) return undefined;
    return {
      scope: scope ?? 'global',
      ...(migrateFrom === undefined ? {} : { migrateFrom }),
      keyPrefix,
      leases: [...this.sessions].map(({ leaseId }) => leaseId),
      declared: [...this.declared.values()],
      ...(this.leaderships > 0 && { isLeader: true }),
      ...(this.failures.size > 0 && { failedElections: [...this.failures.values()] }),
    };
  }
}

const logs = new WeakMap<object, CoordinationLog>();

/** Connects a client to its log without adding to the client's public interface. */
export function attachLog(client: object, log: CoordinationLog): void {
  logs.set(client, log);
}

/** Undefined for a client that the application implements itself, such as a mock. */
export function coordinationLogOf(client: object): CoordinationLog | undefined {
  return logs.get(client);
}
