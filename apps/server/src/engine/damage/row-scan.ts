import { type BackendReader, type ByteString, type LogPosition, type Table } from '../backend/backend.js';
import { decodeLeaseId, decodeLeaseRow, encodeLeaseId, leaseIdBytes } from '../lease/lease-row.js';
import { decodeHead, Head } from '../mvcc/head-row.js';
import { keyOfKeyValue, StoredKeyValue } from '../mvcc/key-value.js';
import { decodeLogRow, LogRow } from '../mvcc/log-row.js';
import { loadState } from '../mvcc/state-row.js';
import { CorruptionError } from '../mvcc/storage-errors.js';
import { Findings, messageOf } from './findings.js';
import { checkCounters, checkMembership, checkMetaRow } from './meta-checks.js';

/** The rows of one step. Each KiB of a value counts as another row. */
const stepRows = 256;
/** A step ends at a sound row, because a damaged key is no place to resume. After this much work any row will do. */
const stepRowsMax = 16 * stepRows;

type Steps = Generator<void, void>;

/** Checks a state that does not change, in one call. */
export function findDamage(rows: BackendReader): string[] {
  const scan = new RowScan(rows, true);
  while (!scan.step());
  return [...scan.findings.problems];
}

/**
 * Checks every row of a store. Only log rows have a checksum that covers their key, so they vouch for `head`, and
 * `head` for `leaseKey`. Each check reads its rows within one step and holds between any two entries, so entries and
 * compactions may be applied between steps.
 */
export class RowScan {
  readonly findings = new Findings();
  private readonly steps = this.run();
  private readonly row = new LogRow();
  private readonly head = new Head();
  private work = 0;
  private confirmedHeads = 0;

  constructor(
    private readonly rows: BackendReader,
    private readonly isFrozen = false,
  ) {}

  /** Returns true when the scan is complete. No entry may be half applied. */
  step(): boolean {
    this.work = 0;
    return this.steps.next().done === true;
  }

  private *run(): Steps {
    const { rows, findings } = this;
    yield* this.scanTable('meta', checkMetaRow);
    this.passes(() => checkMembership(rows));
    this.passes(() => checkCounters(rows));
    yield* this.scanTable('lease', (_key, value) => void decodeLeaseRow(value));
    yield* this.scanTable('leaseKey', (key) => this.checkAttachment(key));
    yield* this.scanLog();
    if (this.isFrozen && findings.isEmpty && this.confirmedHeads === rows.count('head', '', undefined))
      return;
    yield* this.scanTable('head', (key, value) => this.checkHead(key, value));
  }

  private *scanTable(table: Table, check: (key: ByteString, value: Uint8Array) => void): Steps {
    // Without a limit, ascending writes could outrun the scan.
    let left = 0;
    this.passes(() => (left = 2 * this.rows.count(table, '', undefined)));
    for (let next: ByteString | undefined = ''; next !== undefined;) {
      const from: ByteString = next;
      next = undefined;
      const visit = (key: ByteString, value: Uint8Array): boolean => {
        const isSound = this.passes(() => check(key, value));
        left--;
        if (!this.isSpent(isSound) || key <= from) return true;
        if (left > 0) next = key;
        return false;
      };
      this.passes(() => this.rows.scan(table, from, undefined, {}, visit));
      yield;
    }
  }

  private *scanLog(): Steps {
    const { rows, findings } = this;
    let end: number | undefined;
    let isAfterDamage = false;
    for (let next: LogPosition | undefined = { main: 0, sub: 0 }; next !== undefined;) {
      const from: LogPosition = next;
      next = undefined;
      this.passes(() => {
        const { currentRevision, compactRevision } = loadState(rows);
        const last = (end ??= currentRevision);
        rows.scanLog(from, undefined, (main, sub, bytes) => {
          const isSound = this.passes(() => this.decode(bytes, main, sub));
          // The position of a damaged row may be wrong. Only the next sound row bounds it.
          if (!isSound) findings.historyUpTo = currentRevision;
          else if (isAfterDamage) findings.historyUpTo = sub === 0 ? main - 1 : main;
          isAfterDamage = !isSound;
          if (isSound) this.checkChange(compactRevision);
          const isAhead = main > from.main || (main === from.main && sub > from.sub);
          if (!this.isSpent(isSound) || !isAhead) return true;
          if (main <= last) next = { main, sub };
          return false;
        });
      });
      yield;
    }
  }

  /** Checks what the log row in `row` implies for other rows. */
  private checkChange(compactRevision: number): void {
    const { rows, findings } = this;
    const { main, sub, prevMain, prevSub, created, bytes, keyValueStart, keyValueEnd } = this.row;
    const kv = new StoredKeyValue(bytes, keyValueStart, keyValueEnd);
    // This decodes all fields, before the next read invalidates the bytes.
    const { key } = kv;
    if (!this.passes(() => this.checkIndexed(key, kv))) findings.addMisindexed(key);
    if (main <= compactRevision || created || prevMain === 0) return;
    if (rows.getLog(prevMain, prevSub) !== undefined) return;
    findings.add(`the version before log row ${main}/${sub} is missing`);
    findings.historyUpTo = Math.max(findings.historyUpTo, prevMain);
  }

  private checkIndexed(key: ByteString, kv: StoredKeyValue): void {
    const { rows, head } = this;
    const { main, sub, tombstone } = this.row;
    const stored = rows.get('head', key);
    if (stored === undefined)
      throw new CorruptionError(`the key of log row ${main}/${sub} is not in the index`);
    decodeHead(stored, head);
    if (head.mod > main || (head.mod === main && head.sub > sub)) return;
    const isSameVersion = head.create === kv.create && head.version === kv.version && head.lease === kv.lease;
    if (
      head.mod !== main ||
      head.sub !== sub ||
      head.tombstone !== tombstone ||
      !(tombstone || isSameVersion)
    )
      throw new CorruptionError(`the index contradicts log row ${main}/${sub}`);
    this.confirmedHeads++;
    if (head.lease === 0n) return;
    const lease = encodeLeaseId(head.lease);
    // A key from an etcd snapshot can name a lease that does not exist.
    if (rows.get('leaseKey', lease + key) === undefined && rows.get('lease', lease) !== undefined)
      this.findings.add(`the key of log row ${main}/${sub} is not attached to its lease`);
  }

  private checkHead(key: ByteString, value: Uint8Array): void {
    const { head, row, findings } = this;
    if (!this.passes(() => decodeHead(value, head))) return findings.addMisindexed(key);
    if (!this.passes(() => this.decode(this.rows.getLog(head.mod, head.sub), head.mod, head.sub)))
      return head.tombstone ? undefined : findings.addUnreadable(key);
    if (keyOfKeyValue(row.bytes, row.keyValueStart, row.keyValueEnd) === key) return;
    findings.addMisindexed(key);
    throw new CorruptionError(`the index has log row ${head.mod}/${head.sub} under another key`);
  }

  private checkAttachment(row: ByteString): void {
    const { rows, head } = this;
    const key = row.slice(leaseIdBytes);
    const id = decodeLeaseId(row);
    if (rows.get('lease', encodeLeaseId(id)) === undefined)
      throw new CorruptionError('a key is attached to a lease that does not exist');
    const stored = rows.get('head', key);
    if (stored !== undefined) decodeHead(stored, head);
    if (stored !== undefined && head.lease === id) return;
    // Otherwise the lease's expiry would delete the wrong key.
    this.findings.addMisindexed(key);
    throw new CorruptionError('a lease lists a key that is not attached to it');
  }

  private decode(bytes: Uint8Array | undefined, main: number, sub: number): void {
    if (bytes === undefined) throw new CorruptionError(`log row ${main}/${sub} is missing`);
    this.work += bytes.length >> 10;
    decodeLogRow(bytes, main, sub, this.row);
  }

  private isSpent(isAtSoundRow: boolean): boolean {
    return !this.isFrozen && ++this.work >= (isAtSoundRow ? stepRows : stepRowsMax);
  }

  /** Damaged bytes can make any decoder throw any error. */
  private passes(check: () => void): boolean {
    try {
      check();
      return true;
    } catch (error) {
      this.findings.add(messageOf(error));
      return false;
    }
  }
}
