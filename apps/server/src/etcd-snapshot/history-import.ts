import { Buffer } from 'node:buffer';
import { type Backend, type ByteString } from '../engine/backend/backend.js';
import { encodeLeaseId } from '../engine/lease/lease-row.js';
import { decodeHead, Head, headRowBytesMax, writeHead } from '../engine/mvcc/head-row.js';
import { StoredKeyValue } from '../engine/mvcc/key-value.js';
import {
  type LogRowLinks,
  logRowPrefixBytes,
  logRowPrefixSize,
  sealLogRow,
  writeLogRowPrefix,
} from '../engine/mvcc/log-row.js';
import { ScratchRow } from '../engine/mvcc/scratch-row.js';
import { saveState, StoreState } from '../engine/mvcc/state-row.js';
import { VersionRoots } from '../engine/mvcc/version-chain.js';
import { type BoltRow } from './bolt-format.js';
import { decodeRevision, InvalidRow, type Revision } from './etcd-schema.js';

const noBytes = new Uint8Array(0);

/**
 * Builds the MVCC rows from etcd's revisions, in ascending order. A write transaction cannot do that: it
 * assigns revisions and versions itself, and a compacted history has gaps in both. The KeyValue bytes are
 * copied unchanged, so HashKV is the same.
 */
export class HistoryImport {
  private readonly state = new StoreState();
  private readonly head = new Head();
  private readonly roots = new VersionRoots();
  private readonly headRow = new ScratchRow(headRowBytesMax);
  private last: Revision = { main: 0, sub: 0, isTombstone: false };
  /** True when etcd had not finished its compaction. */
  private hasCompactableRows = false;

  /** @param compactRevision -1 if the store was never compacted. */
  constructor(
    private readonly backend: Backend,
    private readonly leases: ReadonlySet<bigint>,
    compactRevision: number,
  ) {
    this.state.compactRevision = compactRevision;
  }

  /** @throws InvalidRow, CorruptionError */
  add({ key: revisionBytes, value }: BoltRow): void {
    const revision = decodeRevision(revisionBytes);
    const { main, sub, isTombstone } = revision;
    if (main === 0 || (main === this.last.main && sub === this.last.sub))
      throw new InvalidRow(`revision ${main} is zero or occurs twice`);
    this.last = revision;
    // `etcdutl snapshot restore --bump-revision` leaves an empty row, which only raises the revision.
    if (value.length === 0) return;
    const kv = new StoredKeyValue(value, 0, value.length);
    const { key } = kv;
    const isConsistent = isTombstone || (kv.mod === main && kv.create > 0 && kv.create <= main);
    if (key === '' || !isConsistent) throw new InvalidRow(`the row of revision ${main} is inconsistent`);
    const links = this.link(key, revision, kv.version === 1);
    this.appendLog(revision, links, value);
    this.putHead(key, revision, kv);
  }

  finish(): void {
    const { state } = this;
    state.currentRevision = Math.max(1, this.last.main, state.compactRevision);
    // Otherwise the member compacts the whole log when it starts.
    if (!this.hasCompactableRows) {
      state.finishedRevision = state.compactRevision;
      state.resumeMain = Math.max(0, state.compactRevision);
    }
    saveState(this.backend, state);
  }

  /** Retires the key's previous version, and adds the new one to its roots. */
  private link(key: ByteString, { main, sub, isTombstone }: Revision, created: boolean): LogRowLinks {
    const { backend, head, roots, state } = this;
    const previous = backend.get('head', key);
    if (previous === undefined) roots.clear();
    else {
      decodeHead(previous, head, roots);
      if (head.tombstone) state.tombstoneHeads--;
      else state.liveKeys--;
      if (head.lease !== 0n) backend.delete('leaseKey', encodeLeaseId(head.lease) + key);
    }
    if (main <= state.compactRevision && (previous !== undefined || isTombstone))
      this.hasCompactableRows = true;
    roots.push(main, sub, state.compactRevision);
    const jumps = roots.ranks[0]! > 0 && roots.length > 1;
    return {
      tombstone: isTombstone,
      created,
      prevMain: previous === undefined ? 0 : head.mod,
      prevSub: previous === undefined ? 0 : head.sub,
      jumpMain: jumps ? roots.mains[1]! : 0,
      jumpSub: jumps ? roots.subs[1]! : 0,
    };
  }

  private appendLog({ main, sub }: Revision, links: LogRowLinks, keyValue: Buffer): void {
    const row = Buffer.allocUnsafe(logRowPrefixSize(links, main) + keyValue.length);
    row.set(keyValue, writeLogRowPrefix(row, 0, links, main));
    sealLogRow(row, row.subarray(logRowPrefixBytes), main, sub);
    this.backend.appendLog(main, sub, row);
  }

  private putHead(key: ByteString, { main, sub, isTombstone }: Revision, kv: StoredKeyValue): void {
    const { backend, head, headRow, state } = this;
    head.mod = main;
    head.sub = sub;
    head.tombstone = isTombstone;
    head.create = kv.create;
    head.version = kv.version;
    head.lease = kv.lease;
    backend.put('head', key, headRow.row(writeHead(headRow.buffer, 0, head, this.roots)));
    if (isTombstone) state.tombstoneHeads++;
    else state.liveKeys++;
    // As in etcd, a key whose lease is missing stays, attached to nothing.
    if (!isTombstone && this.leases.has(kv.lease))
      backend.put('leaseKey', encodeLeaseId(kv.lease) + key, noBytes);
  }
}
