import { abortable, settledWithin } from '../base/cancellation.js';
import { type Clock } from '../base/runtime.js';
import { type Access, type LoginPool } from './login-pool.js';
import { checkUsable, lostPermissions, type Permissions, type Table, unmetNeeds } from './permissions.js';
import { type Query } from './pool-driver.js';
import { type RowSecurity, RowSecurityError, tablesThatDiffer } from './row-security.js';

/** What an application needs from its database. */
export interface Needs {
  /** Empty while they are unknown. */
  readonly tables: () => readonly Table[];
  readonly permissions: (query: Query, tables: readonly Table[]) => Promise<Permissions>;
  readonly hasWritten: () => boolean;
}

export interface ComparisonContext {
  readonly clock: Clock;
  /** The time limit for reading what one login can do. */
  readonly limitMs: number;
  /** The application's own test replaces the comparison, except for a bypass of row security. */
  readonly hasVerify: boolean;
  readonly needs: Needs | undefined;
  readonly rowSecurity: ((query: Query) => Promise<RowSecurity>) | undefined;
}

/** In a failover, queries fail until the pool has switched. */
const oldServerMs = 2_000;

/** Decides whether a login can do the work of the one that it replaces, and stores the result in its pool. */
export class LoginComparison<Connection> {
  constructor(private readonly context: ComparisonContext) {}

  /** @throws MissingPermissionsError or RowSecurityError (rejects) */
  async compare(
    previous: LoginPool<Connection>,
    next: LoginPool<Connection>,
    signal: AbortSignal,
  ): Promise<void> {
    if (previous.target === next.target) return this.inherit(previous, next, signal);
    const [before, after] = await Promise.all([
      this.read(previous, signal, oldServerMs),
      this.read(next, signal),
    ]);
    next.predecessor = { target: previous.target, rows: before?.rows };
    if (before !== undefined && after !== undefined) checkBypass(previous, next, before.rows, after.rows);
    if (this.context.hasVerify) return;
    next.expected = previous.expected ?? before;
    // Without a response from the old server, its pool is no better than any new one.
    if (before !== undefined && next.expected?.permissions !== undefined && after?.permissions !== undefined)
      checkUsable(next.expected.permissions, after.permissions, this.context.needs?.hasWritten() === true);
    if (after === undefined) next.missing = [];
    else this.conclude(next, after);
  }

  /** Updates the result, as after a GRANT. Never rejects. */
  async recheck(pool: LoginPool<Connection>, signal: AbortSignal): Promise<void> {
    const access = await this.read(pool, signal);
    if (access !== undefined) this.conclude(pool, access);
  }

  /** A new password needs no comparison, but does not bring the permissions that its user lacks. */
  private async inherit(
    previous: LoginPool<Connection>,
    next: LoginPool<Connection>,
    signal: AbortSignal,
  ): Promise<void> {
    next.predecessor = previous.predecessor;
    if (!previous.needsRecheck) return;
    next.expected = previous.expected;
    next.missing = previous.missing;
    await this.recheck(next, signal);
  }

  private conclude(pool: LoginPool<Connection>, { permissions, rows }: Access): void {
    const { expected } = pool;
    const lost =
      permissions === undefined
        ? []
        : expected?.permissions === undefined
          ? unmetNeeds(this.tables(), permissions)
          : lostPermissions(expected.permissions, permissions);
    const filtered = tablesThatDiffer(expected?.rows ?? rows, rows);
    const missing = [...lost, ...filtered.map((table) => `the same row access on ${table}`)];
    const isCompared = expected?.permissions !== undefined && permissions !== undefined;
    pool.missing = isCompared && missing.length === 0 ? undefined : missing;
    if (missing.length === 0) pool.expected = undefined;
  }

  /** Resolves to undefined after an error or a time limit. @param responseMs the limit for the first response. */
  private async read(
    pool: LoginPool<Connection>,
    signal: AbortSignal,
    responseMs = this.context.limitMs,
  ): Promise<Access | undefined> {
    const { clock, limitMs, needs, rowSecurity } = this.context;
    const tables = this.tables();
    if (tables.length === 0 && rowSecurity === undefined) return undefined;
    const stop = new AbortController();
    const silence = clock.setTimer(responseMs, () => stop.abort());
    let access: Access | undefined;
    const reading = pool.probe(stop.signal, async (query) => {
      // A connection pooler accepts a login even when its server is down.
      await query('SELECT 1');
      silence.cancel();
      access = {
        permissions: tables.length === 0 ? undefined : await needs?.permissions(query, tables),
        rows: (await rowSecurity?.(query)) ?? new Map(),
      };
    });
    await settledWithin(clock, limitMs, abortable(abortable(reading, stop.signal), signal));
    silence.cancel();
    stop.abort();
    return access;
  }

  private tables(): readonly Table[] {
    return this.context.hasVerify ? [] : (this.context.needs?.tables() ?? []);
  }
}

/** A rollback must be able to return to a login that has bypassed row security before. @throws RowSecurityError */
function checkBypass<Connection>(
  { predecessor }: LoginPool<Connection>,
  { target }: LoginPool<Connection>,
  before: RowSecurity,
  after: RowSecurity,
): void {
  const earlier = predecessor?.target === target ? (predecessor.rows ?? after) : before;
  const bypassed = tablesThatDiffer(before, after).filter(
    (table) => after.get(table) === null && earlier.get(table) !== null,
  );
  if (bypassed.length > 0) throw new RowSecurityError(bypassed);
}
