import { type Clock, type Timer } from '../engine/platform/clock.js';
import { type Logger } from '../engine/platform/logger.js';
import { type BackupFolder } from './backup-folder.js';
import { backupFile, type BackupFile } from './backup-name.js';
import { type StateCopy } from './state-copy.js';

export interface BackupScheduleOptions {
  readonly intervalMs: number;
  readonly keep: number;
  readonly folder: BackupFolder;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Resolves when the member serves clients. */
  readonly ready: Promise<void>;
  isLearner(): boolean;
  appliedIndex(): number;
  memberNames(): Promise<readonly string[]>;
  withCopy<T>(signal: AbortSignal, use: (copy: StateCopy) => Promise<T>): Promise<T>;
}

const retryMs = 60_000;

class DamagedBackupError extends Error {}

/** Writes one backup at a time and prunes old ones. The file names are its only persistent state. */
export class BackupSchedule {
  /** When the last successful backup began, in milliseconds since the Unix epoch; 0 if there is none. */
  lastSuccess = 0;
  failures = 0;
  private readonly stopping = new AbortController();
  private readonly loggedOrphans = new Set<string>();
  private wasDamaged = false;
  /** The store's index at the start, or at its last backup. It has written no backup with a higher index. */
  private knownIndex = 0;
  private timer: Timer | undefined;
  private running: Promise<void> = Promise.resolve();

  constructor(private readonly options: BackupScheduleOptions) {}

  /** Resolves when the first backup is scheduled. */
  async start(): Promise<void> {
    const { folder, clock, intervalMs, ready } = this.options;
    // If the directory is unusable, the first backup is due at once and reports the cause.
    const files = await folder.list().catch(() => []);
    for (const { time } of files) {
      // A file from the future was written with a wrong clock. It must not postpone backups.
      if (time <= clock.wall()) this.lastSuccess = Math.max(this.lastSuccess, time);
    }
    await ready;
    this.knownIndex = this.options.appliedIndex();
    // Backups that are ahead must be preserved now. After another restart, this store may have passed them.
    const isDue = this.lastSuccess === 0 || files.some((file) => this.isAhead(file));
    this.runAfter(isDue ? 0 : this.lastSuccess + intervalMs - clock.wall());
  }

  /** Cancels a running backup. Resolves when its temporary files are removed. */
  stop(): Promise<void> {
    this.stopping.abort();
    this.timer?.cancel();
    return this.running;
  }

  private runAfter(delayMs: number): void {
    if (this.stopping.signal.aborted) return;
    const { clock, intervalMs } = this.options;
    this.timer = clock.after(Math.min(Math.max(0, delayMs), intervalMs), () => {
      // A learner cannot read linearizably. It begins after its promotion.
      if (this.options.isLearner()) this.runAfter(retryMs);
      else this.running = this.run();
    });
  }

  private async run(): Promise<void> {
    const { folder, clock, logger, intervalMs } = this.options;
    const began = clock.now();
    try {
      await this.backUp();
      this.wasDamaged = false;
      this.runAfter(began + intervalMs - clock.now());
    } catch (error) {
      if (this.stopping.signal.aborted) return;
      this.failures++;
      logger.error('scheduled backup failed; existing backups are unchanged, and it will be retried', {
        'backup-dir': folder.directory,
        error: explain(error),
      });
      // A repair takes moments. Damage that outlasts one retry is not worth a copy every minute.
      const isDamaged = error instanceof DamagedBackupError;
      this.runAfter(isDamaged && this.wasDamaged ? intervalMs : retryMs);
      this.wasDamaged = isDamaged;
    }
  }

  private async backUp(): Promise<void> {
    const { folder, clock, logger } = this.options;
    const { signal } = this.stopping;
    const began = clock.wall();
    const files = await folder.list();
    await this.preserve(files.filter((file) => this.isAhead(file)));
    const earlier = files.filter((file) => !this.isAhead(file));
    const added = await this.options.withCopy(signal, async ({ path, mark, damage }) => {
      const file = backupFile(folder.owner, began, mark.index);
      if (damage !== undefined)
        throw new DamagedBackupError(
          `${damage}. The copy was kept as ${await folder.addDamaged(path, file, signal)}`,
        );
      await folder.add(path, file, signal);
      return file;
    });
    this.knownIndex = added.index;
    await this.prune(earlier, added);
    this.lastSuccess = added.time;
    logger.info('saved and verified a backup', {
      path: folder.pathOf(added),
      'took-ms': Math.round(clock.wall() - began),
    });
    await this.logOrphans().catch((error: unknown) => {
      logger.warn('cannot check for backups of former members', { error: explain(error) });
    });
  }

  /** They are never deleted: they may be the only copy from before a restore, or belong to another cluster. */
  private async logOrphans(): Promise<void> {
    const { folder, logger } = this.options;
    for (const [owner, names] of await folder.orphans(await this.options.memberNames())) {
      if (this.loggedOrphans.has(owner)) continue;
      this.loggedOrphans.add(owner);
      logger.warn(
        'found backups of a former member name or another cluster id; this cluster never prunes them, so delete them when you no longer need them',
        { 'backup-dir': folder.directory, owner, files: names.length, newest: names.at(-1) },
      );
    }
  }

  private isAhead({ index }: BackupFile): boolean {
    return index > this.knownIndex;
  }

  /**
   * A member that lost its disk can start empty under the same cluster id. Its backups must not replace those
   * that have the data, also after its index has passed theirs.
   */
  private async preserve(files: readonly BackupFile[]): Promise<void> {
    const { folder, logger } = this.options;
    for (const file of files) {
      const path = await folder.preserve(file);
      logger.warn(
        'preserved a backup that is ahead of this store; restore it if data was lost, or delete it',
        { path },
      );
    }
  }

  private async prune(earlier: readonly BackupFile[], added: BackupFile): Promise<void> {
    const { folder, logger, keep } = this.options;
    const expired = earlier
      .filter(({ name }) => name !== added.name)
      .sort((a, b) => b.index - a.index || b.time - a.time)
      .slice(keep - 1);
    for (const file of expired) {
      await folder.remove(file).catch((error: unknown) => {
        logger.warn('cannot delete an old backup', { path: folder.pathOf(file), error: explain(error) });
      });
    }
  }
}

const remedies: Readonly<Record<string, string>> = {
  EACCES: "give the member's user write access to --backup-dir",
  EPERM: "give the member's user write access to --backup-dir",
  EROFS: 'mount a writable volume at --backup-dir',
  ENOSPC: 'enlarge the backup volume, or delete old backups and lower --backup-keep',
  EDQUOT: 'raise the disk quota, or delete old backups and lower --backup-keep',
  ENOTDIR: '--backup-dir must be a directory',
  EEXIST: '--backup-dir must be a directory',
};

function explain(error: unknown): string {
  const { message, code = '' } = error as NodeJS.ErrnoException;
  return code in remedies ? `${message}; ${remedies[code]}` : message;
}
