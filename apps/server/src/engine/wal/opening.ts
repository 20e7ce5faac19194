import { assert } from '../platform/assert.js';
import { DiskError, type Disk } from '../platform/disk.js';
import { type Entry } from '../raft/message.js';
import { type SegmentHead } from './payload.js';
import { RecordChain } from './record.js';
import { recover, type KeptSegment, type ProvenEnd, type Recovery } from './recovery.js';
import { fillZero, prepareSegment, type PreparedSegment } from './segment-preparer.js';
import { beginSegment, segmentContentSize, type ActiveSegment } from './segment-writer.js';
import { emptyHardState, emptyMark, type RecoveredLog } from './state.js';
import { WalError } from './wal-error.js';
import { type WalOptions } from './wal-options.js';

/**
 * The first segment of a run is small, so that opening the log does not wait until a whole segment is filled
 * with zeros.
 */
const firstSegmentBytes = 4 * 1024 * 1024;
/** The least room that a run starts with when disk space is short. */
const leastRoomBytes = 64 * 1024;

/** A log that is ready for appends. */
export interface OpenedLog {
  readonly recovered: RecoveredLog | undefined;
  readonly chain: RecordChain;
  readonly active: ActiveSegment;
  readonly kept: readonly KeptSegment[];
}

/**
 * Recovers or creates the log. Records behind the proven end of an existing log may be in the page cache
 * only, because the process may have died before a sync or after a failed one. They are copied into a new
 * segment and synced before the log accepts anything; then the old copy is cut off. If no new segment fits on
 * the disk, the log continues in the last one.
 *
 * @throws WalError, WalCorruptionError, DiskError
 */
export async function openLog(options: Required<WalOptions>): Promise<OpenedLog> {
  const { disk, directory, metadata, create } = options;
  await disk.makeDirectory(directory);
  const recovery = await recover(disk, directory, metadata);
  if (recovery === undefined && !create) {
    throw new WalError(
      'missing',
      `${directory} holds no write-ahead log, but this member has run before. Put its current log back; if it is lost, remove ` +
        'the member from the cluster, move its data directory aside, and add it again.',
    );
  }
  const chain = new RecordChain(0, recovery?.proven.lsn ?? 0, recovery?.proven.crc ?? 0);
  const active = await continueLog(options, recovery, chain);
  if (active === undefined) {
    if (recovery === undefined) throw noSpace(directory, 0);
    return continueInPlace(options, recovery);
  }
  if (recovery !== undefined) await cutOff(disk, recovery.proven);
  return { recovered: recovery?.log, chain, active, kept: recovery?.segments ?? [] };
}

/** Resolves to undefined when no new segment fits on the disk. */
async function continueLog(
  options: Required<WalOptions>,
  recovery: Recovery | undefined,
  chain: RecordChain,
): Promise<ActiveSegment | undefined> {
  const log = recovery?.log;
  const copyFrom = recovery?.proven.copyFrom ?? 1;
  const entries = log?.entries.filter((entry: Entry) => entry.index >= copyFrom) ?? [];
  const mark = log?.mark ?? emptyMark;
  const lastIndex = log?.entries.at(-1)?.index ?? mark.index;
  const head: SegmentHead = {
    metadata: options.metadata,
    firstIndex: entries[0]?.index ?? lastIndex + 1,
    contentLsn: chain.lastLsn + 1,
    hardState: log?.hardState ?? emptyHardState,
    mark,
  };
  const sequence = (recovery?.segments.at(-1)?.sequence ?? 0) + 1;
  const prepared = await prepareFirst(options, sequence, segmentContentSize(head, entries));
  return prepared && beginSegment(options.disk, prepared, chain, head, entries);
}

async function prepareFirst(
  options: Required<WalOptions>,
  sequence: number,
  contentBytes: number,
): Promise<PreparedSegment | undefined> {
  const { disk, directory, segmentBytes } = options;
  const wanted = Math.min(segmentBytes, firstSegmentBytes);
  const least = Math.min(wanted, leastRoomBytes);
  for (const room of [wanted, least]) {
    try {
      return await prepareSegment(disk, directory, sequence, contentBytes + room, () => false);
    } catch (error) {
      if (!(error instanceof DiskError) || !error.isNoSpace) throw error;
    }
  }
  return undefined;
}

/**
 * Reuses the last segment, whose blocks are already allocated. A sync alone would not make its unproven records
 * durable, because a failed sync leaves their pages marked clean, so they are written again. Everything after
 * them is zeroed, so that no part of a torn write can follow a new record.
 */
async function continueInPlace(
  { disk, directory, logger }: Required<WalOptions>,
  recovery: Recovery,
): Promise<OpenedLog> {
  const { log, segments, proven, end, unproven } = recovery;
  const { path, sequence, lastIndex } = segments.at(-1)!;
  const file = await disk.open(path, 'edit');
  try {
    const size = await file.size();
    if (unproven.length > 0) await file.write(proven.offset, unproven);
    await file.sync();
    await fillZero(file, end.offset, size, () => false);
    // The last run may have ended before the segment's name was durable.
    await disk.syncDirectory(directory);
    const active = { file, path, sequence, lastIndex, offset: end.offset, capacity: size - (size % 8) };
    logger.warn('the disk is full; the log continues in its last segment', {
      directory,
      remainingBytes: size - end.offset,
    });
    const chain = new RecordChain(sequence, end.lastLsn, end.lastCrc);
    return { recovered: log, chain, active, kept: segments.slice(0, -1) };
  } catch (error) {
    await file.close();
    // A copy-on-write file system needs space even to overwrite.
    throw error instanceof DiskError && error.isNoSpace ? noSpace(directory, unproven.length) : error;
  }
}

function noSpace(directory: string, contentBytes: number): WalError {
  const bytes = contentBytes + firstSegmentBytes;
  return new WalError(
    'no space',
    `${directory}: the disk is full. Free at least ${bytes} bytes and restart.`,
  );
}

async function cutOff(disk: Disk, proven: ProvenEnd): Promise<void> {
  const file = await disk.open(proven.path, 'edit');
  try {
    const size = await file.size();
    assert(size >= proven.offset, 'the proven part of a segment is in its file');
    if (size > proven.offset) await file.truncate(proven.offset);
  } finally {
    await file.close();
  }
}
