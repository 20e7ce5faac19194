import { Buffer } from 'node:buffer';
import { type Disk } from '../platform/disk.js';
import { type Logger } from '../platform/logger.js';
import { readSmallFile, replaceSmallFile } from '../platform/small-file.js';

/** The store had reached `revision` at the time `at`, in milliseconds. */
export interface RevisionSample {
  readonly at: number;
  readonly revision: number;
}

const formatVersion = 1;

/**
 * Keeps the samples of periodic compaction across restarts, with wall-clock times. The file is local to the
 * member and is only a hint: losing it delays compaction by one retention period. So no failure is fatal.
 */
export class RevisionSampleFile {
  private writing: Promise<void> = Promise.resolve();

  constructor(
    private readonly disk: Disk,
    private readonly path: string,
    private readonly logger: Logger,
  ) {}

  async read(): Promise<RevisionSample[]> {
    try {
      const bytes = await readSmallFile(this.disk, this.path);
      return bytes === undefined ? [] : decode(bytes);
    } catch (error) {
      this.warn('cannot read the compaction schedule; the retention period starts again', error);
      return [];
    }
  }

  /** Replaces the file in the background. */
  write(samples: readonly RevisionSample[]): void {
    const bytes = Buffer.from(JSON.stringify({ version: formatVersion, samples }));
    this.writing = this.writing
      .then(() => replaceSmallFile(this.disk, this.path, bytes))
      .catch((error: unknown) =>
        this.warn('cannot save the compaction schedule; a restart may delay compaction', error),
      );
  }

  /** Resolves when all writes have finished. */
  idle(): Promise<void> {
    return this.writing;
  }

  private warn(message: string, error: unknown): void {
    this.logger.warn(message, {
      file: this.path,
      reason: error instanceof Error ? error.message : String(error),
    });
  }
}

function decode(bytes: Uint8Array): RevisionSample[] {
  const { version, samples } = JSON.parse(Buffer.from(bytes).toString()) as Record<string, unknown>;
  if (version !== formatVersion || !Array.isArray(samples) || !samples.every(isSample))
    throw new Error('unknown format');
  return samples;
}

function isSample(value: Partial<RevisionSample> | null): value is RevisionSample {
  return Number.isSafeInteger(value?.at) && Number.isSafeInteger(value?.revision);
}
