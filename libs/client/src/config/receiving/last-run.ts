import { type ProcessIdentity } from '../../base/process-identity.js';
import { type UnsavedState } from '../../cache/save-at-exit.js';
import { type StoredRows } from './release-choice.js';
import { type CachedNamespace, newestOf, StateCache, type StateCacheDependencies } from './state-cache.js';
import { CacheNote } from './cache-note.js';

export interface RunContext {
  readonly process: ProcessIdentity;
  /** False while restart-only paths keep values of an earlier release. */
  readonly usesNewest: () => boolean;
  /** True when the application has succeeded with the values that it uses. */
  readonly isWorking: () => boolean;
}

/** The last start for which the newest cached release differed from the last one that ran. */
interface Start extends Pick<ProcessIdentity, 'pid' | 'startedAt'> {
  /** Identifies that newest release. */
  readonly newest: string;
  readonly usesLastRun: boolean;
  readonly hasSucceeded?: true;
}

/**
 * A cache that also keeps the last release with which the application has run. A start without the store tries the
 * newest release, whose password may be the only valid one. After a start that did not succeed, the next tries the other.
 *
 * Invariant: a start is recorded before the application gets any value, so a crash cannot hide it.
 */
export class LastRunCache extends StateCache {
  readonly lastRun: StateCache;
  private readonly note: CacheNote<Start>;
  private readonly ids: Readonly<Record<'ran' | 'start', readonly string[]>>;
  /** The rows of the values in use, and those that `lastRun` has got from this process. */
  private inUse: ReadonlyMap<string, StoredRows> = new Map();
  private confirmed: ReadonlyMap<string, StoredRows> = new Map();
  private start: Start | undefined;
  private recording: Promise<void> = Promise.resolve();

  constructor(
    private readonly own: StateCacheDependencies,
    private readonly run: RunContext,
  ) {
    super(own);
    const { store, id, clock, traits, endpoints } = own;
    this.ids = { ran: ['ran', run.process.program, ...id], start: ['start', run.process.program, ...id] };
    this.note = new CacheNote(own, this.ids.start);
    // The main state has the same causes for warnings, and they would be printed twice.
    const context = { store, clock, traits, endpoints, warn: (): void => undefined };
    this.lastRun = new StateCache({ ...context, id: this.ids.ran, collect: () => this.confirmed });
  }

  /** The location of the last run's state, if a start without the store uses that. */
  get fallback(): string | undefined {
    return this.start?.usesLastRun === true
      ? (this.own.store.location?.(this.ids.ran) ?? 'the cache')
      : undefined;
  }

  override get savedAt(): number {
    return this.fallback === undefined ? super.savedAt : this.lastRun.savedAt;
  }

  override async load(): Promise<void> {
    await Promise.all([super.load(), this.lastRun.load()]);
    const describe = (cache: StateCache): string =>
      this.lastRun.names.map((name) => `${name} ${cache.revisionOf(name)}`).join();
    const newest = describe(this);
    if (newest === describe(this.lastRun)) return;
    const usesLastRun = this.usesLastRunAfter(await this.note.load(), newest);
    const { pid, startedAt } = this.run.process;
    await this.record({ pid, startedAt, newest, usesLastRun });
  }

  override namespace(name: string): CachedNamespace | undefined {
    return (this.fallback === undefined ? undefined : this.lastRun.namespace(name)) ?? super.namespace(name);
  }

  override rowsOf(name: string): StoredRows | undefined {
    return (this.fallback === undefined ? undefined : this.lastRun.rowsOf(name)) ?? super.rowsOf(name);
  }

  /** Falls back to the last run during this start. */
  useLastRun(): void {
    if (this.start?.usesLastRun === false) void this.record({ ...this.start, usesLastRun: true });
  }

  override identify(clusterId: bigint): void {
    this.lastRun.identify(clusterId);
    super.identify(clusterId);
  }

  override saveSoon(): void {
    super.saveSoon();
    this.update();
  }

  /** Call this when the result of `isWorking` may have changed. */
  update(): void {
    if (this.run.usesNewest()) this.inUse = this.own.collect();
    const isWorking = this.run.isWorking();
    if (isWorking && this.start !== undefined && this.start.hasSucceeded !== true)
      void this.record({ ...this.start, hasSucceeded: true });
    // A first start has nothing better to keep, and may end before it is confirmed.
    const isFirst = (name: string): boolean =>
      !this.confirmed.has(name) && this.lastRun.revisionOf(name) === 0n;
    const added = [...this.inUse].filter(([name]) => isWorking || isFirst(name));
    if (added.length === 0 || !this.hasUnconfirmed()) return;
    this.confirmed = new Map([...this.confirmed, ...added]);
    this.lastRun.saveSoon();
  }

  /** The states that record a process which has finished its work before anything else confirmed its start. */
  finish(): readonly UnsavedState[] {
    const { start, ids } = this;
    if (this.run.usesNewest()) this.inUse = this.own.collect();
    return [
      ...(this.hasUnconfirmed() ? [[ids.ran, this.stateOf(this.inUse)] as const] : []),
      ...(start === undefined || start.hasSucceeded
        ? []
        : [[ids.start, this.note.encoded({ ...start, hasSucceeded: true })] as const]),
    ];
  }

  override async saveNow(): Promise<void> {
    await Promise.all([super.saveNow(), this.lastRun.saveNow(), this.recording]);
  }

  override async close(): Promise<void> {
    await Promise.all([super.close(), this.lastRun.close()]);
  }

  private hasUnconfirmed(): boolean {
    return [...this.inUse].some(([name, rows]) => {
      const known = this.confirmed.get(name);
      return newestOf(rows) !== (known === undefined ? this.lastRun.revisionOf(name) : newestOf(known));
    });
  }

  private usesLastRunAfter(last: Start | undefined, newest: string): boolean {
    if (last?.newest !== newest) return false;
    const { pid, startedAt, isAlive } = this.run.process;
    const isRunning = last.pid === pid ? last.startedAt === startedAt : isAlive(last.pid);
    return isRunning || last.hasSucceeded === true ? last.usesLastRun : !last.usesLastRun;
  }

  private record(start: Start): Promise<void> {
    this.start = start;
    return (this.recording = this.note.save(start));
  }
}
