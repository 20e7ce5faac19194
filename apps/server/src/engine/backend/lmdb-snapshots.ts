import { type Disk } from '../platform/disk.js';
import { type Logger } from '../platform/logger.js';
import { type StagedSnapshot, type SnapshotDirectory } from '../snapshot/snapshot-directory.js';
import { SnapshotKind } from '../snapshot/snapshot-seal.js';
import { type AppliedMark, type SnapshotCopy } from './backend.js';
import { type FlushListener } from './flush-thread.js';
import { copyLmdb } from './lmdb-copy.js';
import { OpenedFile } from './lmdb-opened-file.js';
import { type InstallTarget, SnapshotInstalls } from './snapshot-installs.js';
import { type SnapshotOrigin } from './snapshot-origin.js';

/** The backend whose file is copied and replaced. */
export interface LmdbOwner {
  readonly applied: AppliedMark;
  readonly isUsable: boolean;
  /** Puts `next` in use. Returns the file that was in use; the backend no longer reads it. */
  replaceFile(next: OpenedFile): OpenedFile;
  fail(error: Error): void;
}

export interface LmdbSnapshotsOptions {
  readonly snapshots: SnapshotDirectory;
  readonly disk: Disk;
  readonly logger: Logger;
  readonly listener: FlushListener;
  readonly mapBytes: number;
}

/** Makes snapshots of an LMDB backend, and installs those of other members. */
export class LmdbSnapshots implements InstallTarget<OpenedFile> {
  readonly kind = SnapshotKind.lmdb;
  readonly installs: SnapshotInstalls<OpenedFile>;
  private readonly copies = new Set<Promise<void>>();
  /** The file that was in use before the last install, while it is still open. */
  private replaced: OpenedFile | undefined = undefined;

  constructor(
    private readonly parts: LmdbSnapshotsOptions,
    private readonly owner: LmdbOwner,
  ) {
    this.installs = new SnapshotInstalls(this, () => Promise.resolve(parts.snapshots), parts.logger);
  }

  get applied(): AppliedMark {
    return this.owner.applied;
  }

  get isUsable(): boolean {
    return this.owner.isUsable;
  }

  get installed(): AppliedMark | undefined {
    return this.parts.snapshots.installed;
  }

  /** The number of copies under way. */
  get copying(): number {
    return this.copies.size;
  }

  copy(file: OpenedFile, path: string, origin: SnapshotOrigin | undefined): Promise<SnapshotCopy> {
    const copy = copyLmdb({ source: file.options, path, origin });
    const ended = copy.then(ignore, ignore).then(() => void this.copies.delete(ended));
    this.copies.add(ended);
    return copy;
  }

  /** Waits for all copies and installs that have begun. */
  async ended(): Promise<void> {
    await this.installs.ended();
    await Promise.all(this.copies);
  }

  async openSnapshot({ path, mark }: StagedSnapshot): Promise<OpenedFile> {
    const { disk, listener, mapBytes } = this.parts;
    const opened = await OpenedFile.open({ path, mapBytes }, disk, listener);
    try {
      opened.checkMark(mark);
      return opened;
    } catch (error) {
      await opened.close();
      throw error;
    }
  }

  discardSnapshot(opened: OpenedFile): Promise<void> {
    return opened.close();
  }

  adoptSnapshot(opened: OpenedFile): void {
    this.replaced = this.owner.replaceFile(opened);
  }

  async retireSnapshot(): Promise<void> {
    const { replaced } = this;
    this.replaced = undefined;
    await replaced?.close();
    await Promise.all(this.copies);
  }

  fail(error: Error): void {
    this.owner.fail(error);
  }
}

function ignore(): void {
  // The caller of the copy handles the error.
}
