import { type AuthState } from '../../auth/auth-state.js';
import { type Caller } from '../../auth/caller.js';
import { keyOfKeyValue } from '../../mvcc/key-value.js';
import { type ChangeSet, type MvccStore } from '../../mvcc/mvcc-store.js';
import { type AppAccount, AppAccounts, type Rejection } from './app-accounts.js';
import { KeyOwners } from './key-owners.js';
import { LogCursor } from './log-cursor.js';
import { Reserve } from './reserve.js';
import { RevisionWriters } from './revision-writers.js';
import { heavyFrom, rowOverheadBytes, spaceLimits } from './space-limits.js';

/** A large range delete does not list its keys. */
const unlistedKeyBytes = 64;
/** What a deleted key is assumed to take until the scan has measured it. Too little would stop the light apps. */
const unscannedTombstoneBytes = 512;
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
  /** The writers of the rows that remain. */
  readonly writers: RevisionWriters;
  tombstoneBytes: number;
}

/**
 * Counts the bytes of each app. New revisions are counted by their caller. A scan counts what remains of
 * compacted revisions, and the revisions that this process has not applied.
 *
 * Invariant: an account's `bytes` is the sum of the last scan, all segments and its `openBytes`.
 */
export class StoreUsage {
  readonly accounts = new AppAccounts();
  /** For the light apps. The puts of every writer but a heavy app spend it. */
  readonly lightReserve: Reserve;
  /** For the config center and other users that are not app tokens. A restart renews it. */
  readonly lastReserve: Reserve;
  /** The result of the last scan. */
  owners: KeyOwners;
  /** The last rejected write to each heavy prefix, by its key. A scan replaces the prefixes themselves. */
  readonly prefixRejections = new Map<string, Rejection>();
  /** True once the store has had an app token. Other stores are never scanned. */
  hasApps = false;
  /** The bytes of the largest app or prefix at the last tick. */
  private largestBytes = 0;
  private writers = new RevisionWriters();
  private recordedRevision: number;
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
    private readonly quotaBytes: number,
  ) {
    const limitBytes = quotaBytes > 0 ? quotaBytes : Infinity;
    this.loadedRevision = this.recordedRevision = store.currentRevision;
    this.owners = new KeyOwners(this.accounts, auth);
    this.reserveFrom = spaceLimits.heavyApps * limitBytes;
    this.lightReserve = new Reserve(store.backend, this.reserveFrom);
    this.lastReserve = new Reserve(store.backend, spaceLimits.allowance * limitBytes);
    this.resetLightReserve();
    this.segmentBytes = quotaBytes > 0 ? quotaBytes / segmentsPerQuota : segmentBytesWithoutQuota;
  }

  /** False while the counts lack the revisions from before a restart or a snapshot. */
  get isComplete(): boolean {
    return !this.hasApps || this.scannedRevision >= this.loadedRevision;
  }

  /** True for an app or a prefix that is a main cause of the store's size. */
  isHeavy({ bytes }: { readonly bytes: number }): boolean {
    return bytes >= heavyFrom * this.quotaBytes && 2 * bytes >= this.largestBytes;
  }

  /** Runs for every applied revision. */
  record(caller: Caller, changeSet: ChangeSet): void {
    const account = this.accounts.ofUser(caller.name);
    const { changes, count, revision } = changeSet;
    this.recordedRevision = revision;
    if (account === undefined && !this.hasApps) return this.writers.setFrom(revision, 'no-app');
    this.writers.setFrom(revision, this.owners.writerOf(changeSet, account));
    if (account === undefined || !this.isHeavy(account)) this.lightReserve.record(changeSet);
    if (account === undefined) return this.lastReserve.record(changeSet);
    let bytes = count * rowOverheadBytes + (count - changes.length) * unlistedKeyBytes;
    for (const { keyValueStart, keyValueEnd } of changes) bytes += keyValueEnd - keyValueStart;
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
    const { currentRevision } = this.store;
    this.writers.setFrom(Math.min(this.recordedRevision, currentRevision) + 1, 'by-key');
    this.loadedRevision = this.recordedRevision = currentRevision;
    this.resetLightReserve();
    this.scan = this.scannedCompaction = undefined;
    this.pauseTicks = 0;
  }

  tick(): void {
    const { auth, accounts, store } = this;
    if (!this.hasApps && auth.revision !== this.authRevision) {
      this.authRevision = auth.revision;
      this.hasApps = [...auth.users].some(({ name }) => accounts.ofUser(name) !== undefined);
      this.resetLightReserve();
    }
    if (!this.hasApps) return;
    this.lightReserve.credit();
    this.lastReserve.credit();
    const isReserveFree = store.backend.spaceInUse <= this.reserveFrom;
    this.advanceScan(isReserveFree);
    let openBytes = 0;
    this.largestBytes = 0;
    for (const { bytes } of this.owners.prefixes) this.largestBytes = Math.max(this.largestBytes, bytes);
    for (const account of accounts) {
      openBytes += account.openBytes;
      this.largestBytes = Math.max(this.largestBytes, account.bytes);
      if (isReserveFree) account.reserveBytes = account.allowanceBytes = 0;
    }
    if (openBytes >= this.segmentBytes) this.closeSegment();
  }

  /** Keeps a restart from renewing the light apps' space, which would let the store grow without limit. */
  private resetLightReserve(): void {
    this.lightReserve.reset(this.store.state.tombstoneHeads * unscannedTombstoneBytes);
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
    const { scan } = this;
    const { cursor, owners, writers, lastRevision } = scan;
    cursor.slice(lastRevision, ({ main, tombstone, bytes, keyValueStart: start, keyValueEnd: end }) => {
      const writer = this.writers.at(main);
      const rowBytes = end - start + rowOverheadBytes;
      writers.setFrom(main, writer);
      owners.add(keyOfKeyValue(bytes, start, end), rowBytes, writer);
      if (tombstone) scan.tombstoneBytes += rowBytes;
    });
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
      writers: new RevisionWriters(),
      tombstoneBytes: 0,
    };
  }

  private finishScan({ lastRevision, owners, writers, tombstoneBytes }: Scan): void {
    // A row can take twice its size in the file.
    if (!this.isComplete) this.lightReserve.credit(2 * tombstoneBytes);
    writers.copyFrom(lastRevision + 1, this.writers);
    this.writers = writers;
    this.owners = owners;
    const totals = new Map(owners.apps);
    this.segments = this.segments.filter((each) => each.lastRevision > lastRevision);
    for (const segment of this.segments)
      for (const [account, bytes] of segment.bytes) totals.set(account, (totals.get(account) ?? 0) + bytes);
    for (const account of this.accounts) account.recount((totals.get(account) ?? 0) + account.openBytes);
    this.accounts.prune();
    this.scannedRevision = lastRevision;
    this.scan = undefined;
  }
}
