import { joinPath, type Disk } from '../platform/disk.js';
import { MalformedFieldError } from '../platform/fields.js';
import { checkAppend, readMark } from './payload.js';
import { recordBytes, RecordType, type RecordBytes, type RecordHeader } from './record.js';
import { Replay } from './replay.js';
import { laterRecords, scanRecords, unreadableEnd, type ScanResult } from './scan.js';
import { openSegments, readFile, type SegmentFile } from './segment-files.js';
import { type RecoveredLog, type TornTail, type WalMetadata } from './state.js';
import { readSyncMark } from './sync-mark.js';
import { WalCorruptionError, WalError } from './wal-error.js';

/**
 * A segment that is kept, and the highest index of an entry that it may hold. The latter decides when the
 * segment can go.
 */
export interface KeptSegment {
  readonly path: string;
  readonly sequence: number;
  readonly lastIndex: number;
  /** How many bytes of its file can be overwritten without growing it; 0 when unknown. */
  readonly capacity: number;
}

/**
 * Where the proven part of the log ends, in its last segment. Records behind it may be in the page cache
 * only. They are copied into a new segment, which is synced before the log goes on.
 */
export interface ProvenEnd {
  readonly path: string;
  /** Offset after the last proven record. */
  readonly offset: number;
  readonly lsn: number;
  readonly crc: number;
  /**
   * The first index that the records behind this offset wrote. When they hold no entries, an index past the
   * end of the log.
   */
  readonly copyFrom: number;
}

export interface Recovery {
  readonly log: RecoveredLog;
  readonly segments: readonly KeptSegment[];
  readonly proven: ProvenEnd;
  /** The last readable record, and the offset after it. */
  readonly end: Pick<ScanResult, 'offset' | 'lastLsn' | 'lastCrc'>;
  /** The verified bytes between `proven` and `end`. A second read could differ if the page cache drops them. */
  readonly unproven: Uint8Array;
}

/** What is known of a record in the last segment, for finding the proven end. */
interface TailRecord {
  readonly lsn: number;
  readonly end: number;
  readonly crc: number;
  /** The index of its first entry; infinite when the record holds none. */
  readonly firstIndex: number;
}

/**
 * Reads the log in `directory`. Undefined when there is none. Removes the temporary files of earlier runs.
 *
 * The important decision is about a record that cannot be read. A later record, the sync mark, the head of
 * its segment or the existence of a later segment may prove that its LSN was durable. If so, the disk lost
 * data that it had confirmed, and opening is refused. Otherwise a crash cut the write short before anybody
 * was told of its success. The record is dropped and reported.
 *
 * @throws WalError, WalCorruptionError, DiskError
 */
export async function recover(
  disk: Disk,
  directory: string,
  owner: WalMetadata,
): Promise<Recovery | undefined> {
  const { segments, leftovers } = await openSegments(disk, directory, owner);
  const markedLsn = await readSyncMark(disk, directory, owner);
  if (segments.length === 0) {
    await removeAll(disk, leftovers);
    if (markedLsn === undefined) return undefined;
    throw new WalError(
      'missing segment',
      `${directory} has a sync mark but no segment: the log was removed. Put it back, or remove this member from the cluster, move its ` +
        'data directory aside, and add it again.',
    );
  }
  return new Recoverer(disk, directory, owner, segments, markedLsn ?? 0).run(leftovers);
}

async function removeAll(disk: Disk, paths: readonly string[]): Promise<void> {
  await Promise.all(paths.map((path) => disk.remove(path)));
}

class Recoverer {
  private readonly replay = new Replay();
  private readonly kept: KeptSegment[] = [];
  private tail: TailRecord[] = [];
  private bytes = 0;
  private readBytes = 0;

  constructor(
    private readonly disk: Disk,
    private readonly directory: string,
    private readonly owner: WalMetadata,
    private readonly segments: readonly SegmentFile[],
    private readonly markedLsn: number,
  ) {}

  async run(leftovers: readonly string[]): Promise<Recovery> {
    let previousCrc: number | undefined;
    let lsn = this.segments[0]!.header.lsn;
    for (const [i, segment] of this.segments.slice(0, -1).entries()) {
      const source = recordBytes(await readFile(this.disk, segment.path));
      const endLsn = this.segments[i + 1]!.header.lsn - 1;
      const scan = this.scan(source, segment, lsn, previousCrc, endLsn);
      if (scan.lastLsn !== endLsn) {
        throw this.corruption(segment.path, scan, scan.bad ?? 'the segment ends before its last record');
      }
      lsn = scan.lastLsn + 1;
      previousCrc = scan.lastCrc;
    }
    const last = this.segments.at(-1)!;
    const source = recordBytes(await readFile(this.disk, last.path));
    // Removing a prepared segment takes as long as scanning one, so the disk does it meanwhile.
    const removal = removeAll(this.disk, leftovers);
    try {
      return this.finish(source, last, lsn, previousCrc);
    } finally {
      await removal;
    }
  }

  private finish(
    source: RecordBytes,
    last: SegmentFile,
    lsn: number,
    previousCrc: number | undefined,
  ): Recovery {
    const scan = this.scan(source, last, lsn, previousCrc, Number.POSITIVE_INFINITY);
    const provenLsn = Math.max(this.markedLsn, last.head.contentLsn, scan.syncedLsn);
    const torn = this.judgeTail(source, last, scan, provenLsn);
    this.checkConnected();
    const report = { torn, segments: this.segments.length, bytes: this.bytes };
    const log = { metadata: this.owner, ...this.replay.finish(this.readBytes), report };
    const proven = this.provenEnd(last.path, provenLsn, scan);
    const unproven = source.bytes.subarray(proven.offset, scan.offset);
    return { log, segments: this.kept, proven, end: scan, unproven };
  }

  private scan(
    source: RecordBytes,
    segment: SegmentFile,
    lsn: number,
    previousCrc: number | undefined,
    endLsn: number,
  ): ScanResult {
    this.tail = [];
    let lastIndex = 0;
    const start = { segment: segment.name.sequence, lsn, previousCrc, endLsn };
    const scan = scanRecords(source, start, (header, payloadAt, end, crc) => {
      const firstIndex = this.apply(source, segment, header, payloadAt);
      if (firstIndex !== Number.POSITIVE_INFINITY) lastIndex = Math.max(lastIndex, this.replay.lastIndex);
      this.tail.push({ lsn: header.lsn, end, crc, firstIndex });
    });
    this.kept.push({ path: segment.path, sequence: segment.name.sequence, lastIndex, capacity: 0 });
    this.bytes += scan.offset;
    this.readBytes += source.bytes.length;
    return scan;
  }

  /** Returns the index of the first entry that the record holds. */
  private apply(source: RecordBytes, segment: SegmentFile, header: RecordHeader, payloadAt: number): number {
    const place = { segment: segment.path, offset: header.offset, lsn: header.lsn };
    try {
      if (header.type === RecordType.segment) {
        this.replay.applyHead(segment.head, segment === this.segments[0]);
      } else if (header.type === RecordType.mark) {
        this.replay.applyMark(readMark(source, payloadAt, header.payloadLength));
      } else if (header.type === RecordType.append) {
        const append = checkAppend(source, payloadAt, header.payloadLength);
        const { hardState, firstIndex, count } = append;
        if (hardState !== undefined) this.replay.applyHardState(hardState);
        if (count === 0) return Number.POSITIVE_INFINITY;
        if (!this.replay.applyEntries(append)) {
          const index = this.replay.lastIndex + 1;
          throw new WalCorruptionError({ ...place, index }, `entries from ${firstIndex} on do not follow`);
        }
        return firstIndex;
      }
      return Number.POSITIVE_INFINITY;
    } catch (error) {
      if (!(error instanceof MalformedFieldError)) throw error;
      throw new WalCorruptionError({ ...place, index: this.replay.lastIndex + 1 }, error.message);
    }
  }

  private judgeTail(
    source: RecordBytes,
    last: SegmentFile,
    scan: ScanResult,
    provenLsn: number,
  ): TornTail | undefined {
    const { sequence } = last.name;
    const later = laterRecords(source, sequence, scan.offset);
    const proof = Math.max(provenLsn, later.proof);
    if (proof > scan.lastLsn) {
      throw this.corruption(last.path, scan, scan.bad ?? `records up to ${proof} were confirmed by the disk`);
    }
    if (scan.bad === undefined && later.end === scan.offset) return undefined;
    const end = Math.max(later.end, unreadableEnd(source, sequence, scan.offset));
    return {
      segment: last.name.name,
      offset: scan.offset,
      lsn: scan.lastLsn + 1,
      bytes: end - scan.offset,
      firstIndexDropped: this.replay.lastIndex + 1,
    };
  }

  private corruption(segment: string, scan: ScanResult, reason: string): WalCorruptionError {
    const index = this.replay.lastIndex + 1;
    return new WalCorruptionError({ segment, offset: scan.offset, lsn: scan.lastLsn + 1, index }, reason);
  }

  private checkConnected(): void {
    if (this.replay.isConnected) return;
    throw new WalError(
      'missing segment',
      `${joinPath(this.directory, this.segments[0]!.name.name)} starts at index ${this.replay.firstIndex}, but entries before it are not covered by a ` +
        'snapshot: earlier segments are missing. Put them back; if they are lost, remove this member from the cluster, move its data ' +
        'directory aside, and add it again.',
    );
  }

  private provenEnd(path: string, provenLsn: number, scan: ScanResult): ProvenEnd {
    let copyFrom = this.replay.lastIndex + 1;
    let end = { offset: scan.offset, lsn: scan.lastLsn, crc: scan.lastCrc };
    for (const record of this.tail) {
      if (record.lsn === provenLsn) end = { offset: record.end, lsn: record.lsn, crc: record.crc };
      if (record.lsn > provenLsn) copyFrom = Math.min(copyFrom, record.firstIndex);
    }
    return { path, ...end, copyFrom };
  }
}
