import { assert } from '../platform/assert.js';
import { type Logger } from '../platform/logger.js';
import { unexpectedSnapshot } from '../snapshot/snapshot-error.js';
import { type StagedSnapshot, type SnapshotDirectory } from '../snapshot/snapshot-directory.js';
import { type SnapshotKind } from '../snapshot/snapshot-seal.js';
import { type AppliedMark } from './backend.js';
import { BackendError } from './backend-error.js';

/** The backend that receives the snapshots. `Opened` is a snapshot that is ready for use. */
export interface InstallTarget<Opened> {
  readonly kind: SnapshotKind;
  readonly applied: AppliedMark;
  /** False when the backend is closed or has failed. */
  readonly isUsable: boolean;
  /** Opens a staged snapshot. @throws when its content does not match its seal */
  openSnapshot(staged: StagedSnapshot): Promise<Opened>;
  /** Releases a snapshot that will not be used. */
  discardSnapshot(opened: Opened): Promise<void>;
  /** Puts the snapshot in use, synchronously. It must be durable. */
  adoptSnapshot(opened: Opened): void;
  /** Releases the snapshot that was replaced, when nothing reads it any more. */
  retireSnapshot(): Promise<void>;
  /** Stops the backend for good. */
  fail(error: Error): void;
}

/**
 * Installs received snapshots one after the other. It copies the file into the directory, opens it, lets the
 * pointer name it, and only then puts it in use.
 */
export class SnapshotInstalls<Opened> {
  private last: Promise<void> = Promise.resolve();

  constructor(
    private readonly target: InstallTarget<Opened>,
    private readonly directory: () => Promise<SnapshotDirectory>,
    private readonly logger: Logger,
  ) {}

  /** Does what `Backend.install` promises. */
  run(path: string, wanted: AppliedMark, onInstalled: () => void, isWanted?: () => boolean): Promise<void> {
    const installed = this.last.then(async () => {
      const opened = await this.prepare(path, wanted, isWanted);
      const { target } = this;
      assert(target.applied.index < wanted.index, 'a snapshot that is being installed is not overtaken');
      target.adoptSnapshot(opened);
      onInstalled();
    });
    this.last = installed.then(
      () => this.retire(),
      () => {},
    );
    return installed;
  }

  /** Waits for all installs that have begun. */
  ended(): Promise<void> {
    return this.last;
  }

  /** Does everything before the switch of the pointer, after which a restart finds the new snapshot. */
  private async prepare(
    path: string,
    wanted: AppliedMark,
    isWanted: (() => boolean) | undefined,
  ): Promise<Opened> {
    const { target } = this;
    this.checkWanted(path, wanted);
    const snapshots = await this.directory();
    const staged = await snapshots.stage(path, { kind: target.kind, mark: wanted });
    const opened = await this.openStaged(snapshots, staged, path, isWanted);
    try {
      await snapshots.switchTo(staged);
      return opened;
    } catch (error) {
      target.fail(error as Error);
      await target.discardSnapshot(opened);
      throw error;
    }
  }

  /** Does the remaining steps that may fail without harm. */
  private async openStaged(
    snapshots: SnapshotDirectory,
    staged: StagedSnapshot,
    path: string,
    isWanted: (() => boolean) | undefined,
  ): Promise<Opened> {
    const { target } = this;
    let opened: Opened | undefined;
    try {
      opened = await target.openSnapshot(staged);
      await snapshots.preparePointer(staged);
      this.checkWanted(path, staged.mark);
      if (isWanted?.() === false) throw unexpectedSnapshot(path, 'it is no longer needed');
      return opened;
    } catch (error) {
      if (opened !== undefined) await target.discardSnapshot(opened);
      await snapshots.discard(staged);
      throw error;
    }
  }

  private checkWanted(path: string, wanted: AppliedMark): void {
    const { isUsable, applied } = this.target;
    if (!isUsable)
      throw new BackendError('io', `The snapshot ${path} is not installed: the store is closing.`);
    if (wanted.index > applied.index) return;
    throw unexpectedSnapshot(
      path,
      `it is of entry ${wanted.index}, and this member has applied entry ${applied.index}`,
    );
  }

  private async retire(): Promise<void> {
    try {
      await this.target.retireSnapshot();
      await (await this.directory()).removeOthers();
    } catch (error) {
      // The next start removes the file.
      this.logger.warn('the snapshot that was replaced cannot be removed', { reason: String(error) });
    }
  }
}
