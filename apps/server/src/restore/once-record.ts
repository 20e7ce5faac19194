import { accessSync, appendFileSync, constants, existsSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { RestoreError } from './restore-error.js';
import { syncDirectory } from './restore-target.js';

/**
 * Remembers that a member has restored a file. The record is next to the file, because it must survive the
 * loss of the data directory. It has one digest per line, so another backup under the same name is restored.
 */
export class OnceRecord {
  readonly path: string;

  constructor(file: string, member: string) {
    this.path = `${file}.restored-${encodeURIComponent(member)}`;
  }

  get exists(): boolean {
    return existsSync(this.path);
  }

  has(digest: string): boolean {
    return this.exists && readFileSync(this.path, 'utf8').includes(digest);
  }

  /** @throws RestoreError */
  requireWritable(): void {
    try {
      accessSync(this.exists ? this.path : dirname(this.path), constants.W_OK);
    } catch (cause) {
      throw new RestoreError(
        `--once cannot record the restore in ${this.path}. Make that directory writable, or restore without --once.`,
        { cause },
      );
    }
  }

  async add(digest: string): Promise<void> {
    appendFileSync(this.path, `${digest}\n`, { mode: 0o600, flush: true });
    await syncDirectory(dirname(this.path));
  }
}
