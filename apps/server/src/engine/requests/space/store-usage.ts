import { type AuthState } from '../../auth/auth-state.js';
import { type Caller } from '../../auth/caller.js';
import { keyOfKeyValue } from '../../mvcc/key-value.js';
import { type ChangeSet, type MvccStore } from '../../mvcc/mvcc-store.js';
import { type AppAccount, AppAccounts } from './app-accounts.js';
import { KeyOwners } from './key-owners.js';
import { LastReserve } from './last-reserve.js';
import { LogCursor } from './log-cursor.js';
import { rowOverheadBytes, spaceLimits } from './space-limits.js';

/** A large range delete does not list its keys. */
const unlistedKeyBytes = 64;
const segmentsPerQuota = 256;
const segmentBytesWithoutQuota = 8 << 20;
/** Keeps frequent compactions of a large store from causing a continuous scan. */
const pauseTicksPerSlice = 2;

/** What each app wrote after the previous segment, up to a revision. */
interface Segment {
  readonly lastRevision: number;
  readonly bytes: ReadonlyMap<AppAccount, number>;
}

interface Scan {
  readonly lastRevision: number;
  readonly cursor: LogCursor;
  readonly owners: KeyOwners;
}

/**
 * Counts the bytes of each app. New revisions are counted by their caller. A scan counts by key what remains of
 * compacted revisions, and the revisions that this process has not applied.
 *
 * Invariant: an account's `bytes` is the sum of the last scan, all segments and its `openBytes`.
 */
export class StoreUsage {
  readonly accounts = new AppAccounts();
  readonly lastReserve: LastReserve;
  /** True once the store has had an app token. Other stores are never scanned. */
  hasApps = false;
  /** The bytes of the largest app at the last tick. */
  largestBytes = 0;
  private readonly reserveFrom: number;
  private readonly segmentBytes: number;
  private segments: Segment[] = [];
  private scan: Scan | undefined;
  private pauseTicks = 0;
  /** The revisions up to this one came from the disk or from a snapshot. */
  private loadedRevision: number;
  private scannedRevision = 0;
  private scannedCompaction: number | undefined;
  private authRevision = 0;

  constructor(
    private readonly store: MvccStore,
    private readonly auth: AuthState,
    quotaBytes: number,
  ) {
    this.loadedRevision = store.currentRevision;
    this.lastReserve = new LastReserve(store.backend, quotaBytes);
    this.reserveFrom = quotaBytes > 0 ? spaceLimits.heavyApps * quotaBytes : Infinity;
    this.segmentBytes = quotaBytes > 0 ? quotaBytes / segmentsPerQuota : segmentBytesWithoutQuota;
  }

  /** False while the counts lack the revisions from before a restart or a snapshot. */
  get isComplete(): boolean {
    return !this.hasApps || this.scannedRevision >= this.loadedRevision;
  }

  /** Runs for every applied revision. */
  record(caller: Caller, changeSet: ChangeSet): void {
    const account = this.accounts.ofUser(caller.name);
    if (account === undefined) return this.hasApps ? this.lastReserve.record(changeSet) : undefined;
    const { changes, count } = changeSet;
    let bytes = count * rowOverheadBytes + (count - changes.length) * unlistedKeyBytes;
    for (const { keyValueStart, keyValueEnd, created, lease } of changes) {
      bytes += keyValueEnd - keyValueStart;
      if (created && lease === 0n) account.createdBytes += keyValueEnd - keyValueStart;
    }
    account.recentBytes += bytes;
    account.recentWrites++;
    this.add(account, bytes);
  }

  add(account: AppAccount, bytes: number): void {
    account.bytes += bytes;
    account.openBytes += bytes;
    if (this.store.backend.spaceInUse > this.reserveFrom) account.reserveBytes += bytes;
  }

  /** A snapshot has replaced the store. */
  reload(): void {
    this.loadedRevision = this.store.currentRevision;
    this.scan = this.scannedCompaction = undefined;
    this.pauseTicks = 0;
  }

  tick(): void {
    const { auth, accounts, store } = this;
    if (!this.hasApps && auth.revision !== this.authRevision) {
      this.authRevision = auth.revision;
      this.hasApps = [...auth.users].some(({ name }) => accounts.ofUser(name) !== undefined);
    }
    if (!this.hasApps) return;
    this.lastReserve.tick();
    const isReserveFree = store.backend.spaceInUse <= this.reserveFrom;
    this.advanceScan(isReserveFree);
    let openBytes = 0;
    this.largestBytes = 0;
    for (const account of accounts) {
      openBytes += account.openBytes;
      this.largestBytes = Math.max(this.largestBytes, account.bytes);
      if (isReserveFree) account.reserveBytes = account.allowanceBytes = 0;
    }
    if (openBytes >= this.segmentBytes) this.closeSegment();
  }

  private closeSegment(): Segment {
    const bytes = new Map<AppAccount, number>();
    for (const account of this.accounts) {
      if (account.openBytes > 0) bytes.set(account, account.openBytes);
      account.openBytes = 0;
    }
    const segment = { lastRevision: this.store.currentRevision, bytes };
    this.segments.push(segment);
    return segment;
  }

  private advanceScan(mayPause: boolean): void {
    const { store } = this;
    if (this.scan === undefined) {
      if (mayPause && this.pauseTicks-- > 0) return;
      if (store.compactionPending || store.compactRevision === this.scannedCompaction) return;
      this.scan = this.beginScan();
    }
    const { cursor, owners, lastRevision } = this.scan;
    cursor.slice(lastRevision, ({ bytes, keyValueStart: start, keyValueEnd: end }) =>
      owners.add(keyOfKeyValue(bytes, start, end), end - start + rowOverheadBytes),
    );
    this.pauseTicks += pauseTicksPerSlice;
    if (cursor.isPast(lastRevision)) this.finishScan(this.scan);
  }

  /** A scan ends at the end of a segment, so that no revision is counted twice. */
  private beginScan(): Scan {
    const { store, scannedRevision } = this;
    const needed = Math.max(this.loadedRevision, store.compactRevision);
    const lastRevision =
      needed <= scannedRevision
        ? scannedRevision
        : (this.segments.find((each) => each.lastRevision >= needed) ?? this.closeSegment()).lastRevision;
    this.scannedCompaction = store.compactRevision;
    this.pauseTicks = 0;
    return {
      lastRevision,
      cursor: new LogCursor(store.backend, 1),
      owners: new KeyOwners(this.accounts, this.auth),
    };
  }

  private finishScan({ lastRevision, owners }: Scan): void {
    const totals = owners.totals();
    this.segments = this.segments.filter((each) => each.lastRevision > lastRevision);
    for (const segment of this.segments)
      for (const [account, bytes] of segment.bytes) totals.set(account, (totals.get(account) ?? 0) + bytes);
    for (const account of this.accounts) account.recount((totals.get(account) ?? 0) + account.openBytes);
    this.accounts.prune();
    this.scannedRevision = lastRevision;
    this.scan = undefined;
  }
}
