import { baseName, type Disk, DiskError, parentPath, removeIfThere } from '../../platform/disk.js';
import { type Logger } from '../../platform/logger.js';

/**
 * Records that this member raised the NOSPACE alarm, because the alarm's row looks the same when an operator did. The
 * file is empty, so that a full disk can usually still create it. Without it, an operator must clear the alarm.
 */
export class AlarmMarker {
  private value: boolean | undefined;
  private work: Promise<void> = Promise.resolve();

  constructor(
    private readonly disk: Disk,
    private readonly path: string | undefined,
    private readonly logger: Logger,
  ) {
    this.enqueue(async (file) => {
      const names = await disk.list(parentPath(file)).catch((error: unknown): readonly string[] => {
        if (error instanceof DiskError && error.code === 'ENOENT') return [];
        throw error;
      });
      this.value ??= names.includes(baseName(file));
    });
  }

  get isSet(): boolean {
    return this.value === true;
  }

  set(value: boolean): void {
    if (value === this.value) return;
    this.value = value;
    this.enqueue(async (file) => {
      await this.disk.makeDirectory(parentPath(file));
      await removeIfThere(this.disk, file);
      if (value) await (await this.disk.open(file, 'create')).close();
      await this.disk.syncDirectory(parentPath(file));
    });
  }

  idle(): Promise<void> {
    return this.work;
  }

  private enqueue(step: (file: string) => Promise<void>): void {
    const { path: file, logger } = this;
    if (file === undefined) return;
    this.work = this.work
      .then(() => step(file))
      .catch((error: unknown) =>
        logger.warn(
          'cannot access the alarm marker; if a NOSPACE alarm outlasts a restart, run `conclave alarm recover`',
          { file, reason: String(error) },
        ),
      );
  }
}
