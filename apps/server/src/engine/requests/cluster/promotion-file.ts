import { Buffer } from 'node:buffer';
import { type Disk, parentPath, removeIfThere } from '../../platform/disk.js';
import { type Logger } from '../../platform/logger.js';
import { readSmallFile, replaceSmallFile } from '../../platform/small-file.js';

const formatVersion = 1;

/**
 * Keeps the ID of the learner that this member must promote. Losing the file only leaves the promotion to an
 * operator, so no failure stops the member. Without a path, the ID is kept in memory.
 */
export class PromotionFile {
  private id: bigint | undefined;
  /** Never rejects. */
  private work: Promise<void>;

  constructor(
    private readonly disk: Disk,
    private readonly path: string | undefined,
    private readonly logger: Logger,
  ) {
    this.work = this.read().catch((error: unknown) =>
      this.warn(
        'cannot read which learner to promote, so the file is ignored; delete it, and run `conclave member promote` if a learner should vote',
        error,
      ),
    );
  }

  get learnerId(): bigint | undefined {
    return this.id;
  }

  /** Resolves when the ID is durable. @throws DiskError (rejects) */
  save(id: bigint): Promise<void> {
    const saved = this.work.then(async () => {
      await this.write(id);
      this.id = id;
    });
    this.work = saved.catch(() => undefined);
    return saved;
  }

  /** Forgets the ID, and deletes the file in the background. */
  clear(): void {
    this.id = undefined;
    this.work = this.work
      .then(() => this.removeIfUnused())
      .catch((error: unknown) => this.warn('cannot delete an obsolete file; it has no effect', error));
  }

  /** Resolves when the file has been read, and all writes have finished. */
  idle(): Promise<void> {
    return this.work;
  }

  private async read(): Promise<void> {
    if (this.path === undefined) return;
    const bytes = await readSmallFile(this.disk, this.path);
    if (bytes !== undefined) this.id = decode(bytes);
  }

  private async write(id: bigint): Promise<void> {
    const { disk, path } = this;
    if (path === undefined) return;
    const text = JSON.stringify({ version: formatVersion, learner: id.toString(16) });
    await disk.makeDirectory(parentPath(path));
    await replaceSmallFile(disk, path, Buffer.from(text));
    await disk.syncDirectory(parentPath(path));
  }

  /** A `save` that was in progress during `clear` has stored another ID. */
  private async removeIfUnused(): Promise<void> {
    if (this.path !== undefined && this.id === undefined) await removeIfThere(this.disk, this.path);
  }

  private warn(message: string, error: unknown): void {
    this.logger.warn(message, { file: this.path, reason: String(error) });
  }
}

function decode(bytes: Uint8Array): bigint {
  const { version, learner } = JSON.parse(Buffer.from(bytes).toString()) as Record<string, unknown>;
  if (version !== formatVersion || typeof learner !== 'string' || !/^[\da-f]{1,16}$/.test(learner))
    throw new Error('unknown format');
  return BigInt(`0x${learner}`);
}
