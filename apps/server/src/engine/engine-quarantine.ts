import { Buffer } from 'node:buffer';
import { type EngineOptions } from './engine-options.js';
import { type Disk, parentPath } from './platform/disk.js';
import { readSmallFile, replaceSmallFile } from './platform/small-file.js';
import { type ConflictingEntriesError, type HistoryError, LostEntriesError } from './raft/history-errors.js';
import { type ConfState } from './raft/message.js';

/** The member's data does not have the cluster's history, so it must not vote. The message names the remedy. */
export class QuarantineError extends Error {
  override readonly name = 'QuarantineError';
}

type QuarantineOptions = Pick<EngineOptions, 'quarantineFile' | 'name' | 'memberId' | 'peerUrls'>;

/**
 * Keeps a member out of its cluster once a leader has shown that its data is outdated or belongs to another
 * history. A later leader could not show that again: it would count the member's vote, or overwrite its data.
 *
 * The existence of the file is the record. Its content is the diagnosis, which is only printed.
 */
export class Quarantine {
  constructor(
    private readonly options: QuarantineOptions,
    private readonly disk: Disk,
  ) {}

  /** Records the cause durably, and returns the error with which the member exits. It never rejects. */
  async begin(cause: HistoryError, confState: ConfState): Promise<QuarantineError> {
    const { disk, options } = this;
    const path = options.quarantineFile;
    const isLoss = cause instanceof LostEntriesError;
    const diagnosis = isLoss ? lossText(cause, options, confState) : conflictText(cause, options);
    if (path === undefined || !(isLoss || cause.isCommittedByBoth)) return new QuarantineError(diagnosis);
    try {
      await disk.makeDirectory(parentPath(path));
      await replaceSmallFile(disk, path, Buffer.from(`${diagnosis}\n`));
      await disk.syncDirectory(parentPath(path));
      return recorded(diagnosis, path);
    } catch (error) {
      return new QuarantineError(
        `${diagnosis} Do not restart this member: ${path} could not be written (${String(error)}).`,
      );
    }
  }

  /** @throws QuarantineError if an earlier process has recorded a cause; DiskError */
  async check(): Promise<void> {
    const path = this.options.quarantineFile;
    if (path === undefined) return;
    const diagnosis = await readSmallFile(this.disk, path);
    if (diagnosis !== undefined) throw recorded(Buffer.from(diagnosis).toString().trim(), path);
  }

  /** Call this once a forced recovery is durable, which makes this member's history the cluster's. */
  async end(): Promise<void> {
    const { disk } = this;
    const path = this.options.quarantineFile;
    if (path === undefined || (await readSmallFile(disk, path)) === undefined) return;
    await disk.remove(path);
    await disk.syncDirectory(parentPath(path));
  }
}

function recorded(diagnosis: string, path: string): QuarantineError {
  return new QuarantineError(
    `${diagnosis} This is recorded in ${path}, so the directory now opens only with --recover-member.`,
  );
}

function lossText(
  cause: LostEntriesError,
  { name, memberId, peerUrls }: QuarantineOptions,
  { voters }: ConfState,
): string {
  const id = memberId.toString(16);
  const rejoin =
    `move this data directory aside, run \`conclave member add ${name} --peer-urls=${peerUrls.join(',')} --learner\`, ` +
    `start with the flags that this prints, and run \`conclave member promote ${name}\`.`;
  // The configuration is as old as the disk, so each remedy also covers a cluster that has changed since.
  const remedy =
    voters.length === 2 && voters.includes(memberId)
      ? 'The other of the two voters has all writes, but no quorum: restart it once with --recover-member=ITS_NAME. ' +
        `If the cluster still has a quorum, remove member ${id} instead. Then ${rejoin}`
      : `To replace it, run \`conclave member remove ${id}\`, ${rejoin} ` +
        'If the others have no quorum, follow "Recover from quorum loss" in the manual.';
  return (
    `the data of member ${id} is older than what it has acknowledged: ${cause.message}. Its disk returned to an ` +
    `earlier state, or a backup was restored on it again. It must not vote, or writes could be lost. ${remedy}`
  );
}

function conflictText(cause: ConflictingEntriesError, { memberId }: QuarantineOptions): string {
  return (
    `the history of member ${memberId.toString(16)} conflicts with its cluster's: ${cause.message}. The disks of ` +
    'other members returned to an earlier state, or a forced recovery split the cluster. Keep this data directory: ' +
    'it may have the only copy of acknowledged writes. Follow "Histories conflict" in the troubleshooting guide.'
  );
}
