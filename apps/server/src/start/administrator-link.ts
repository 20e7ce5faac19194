import { randomBytes } from 'node:crypto';
import { rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { writeLink } from '@conclave/center/member';
import { type Clock, type Timer } from '../engine/platform/clock.js';
import { type Logger } from '../engine/platform/logger.js';

const validForMs = 15 * 60_000;
/** The file is checked at this interval. */
const checkMs = 1_000;
const secretBytes = 32;

/** The path of the file with the one-time link. */
export function administratorLinkOf(dataDir: string): string {
  return join(dataDir, 'first-administrator');
}

/**
 * Keeps the one-time link for the first administrator in a file, as long as the store has no authentication. Only the
 * user of this process can read the file. The config center checks the link.
 */
export class AdministratorLinkFile {
  private timer: Timer | undefined;
  private validUntil = 0;
  private isStopped = false;

  /** @param consoleUrl The address of the console, which ends with a slash. */
  constructor(
    private readonly file: string,
    private readonly consoleUrl: string,
    private readonly isAuthEnabled: () => boolean,
    private readonly parts: { readonly clock: Clock; readonly logger: Logger },
  ) {}

  /** The state of the store must be known. */
  start(): void {
    void this.check();
  }

  stop(): void {
    this.isStopped = true;
    this.timer?.cancel();
  }

  private async check(): Promise<void> {
    const { clock, logger } = this.parts;
    try {
      if (this.isAuthEnabled()) await this.remove();
      else if (clock.wall() >= this.validUntil) await this.write();
    } catch (error) {
      logger.warn('cannot write the link for the first administrator', {
        file: this.file,
        error: error instanceof Error ? error.message : String(error),
      });
    }
    if (!this.isStopped) this.timer = clock.after(checkMs, () => void this.check());
  }

  private async write(): Promise<void> {
    const { clock, logger } = this.parts;
    const validUntil = clock.wall() + validForMs;
    const secret = randomBytes(secretBytes).toString('base64url');
    const text = writeLink(this.consoleUrl, { secret, validUntil });
    // The file appears complete, and with its mode.
    const draft = `${this.file}.new`;
    await rm(draft, { force: true });
    await writeFile(draft, text, { mode: 0o600, flag: 'wx' });
    await rename(draft, this.file);
    if (this.validUntil <= 0)
      logger.info(
        'the store has no users yet; open the link in this file to create the first administrator',
        {
          file: this.file,
        },
      );
    this.validUntil = validUntil;
  }

  private async remove(): Promise<void> {
    if (this.validUntil === Number.NEGATIVE_INFINITY) return;
    await rm(this.file, { force: true });
    // A new link is written at once when authentication is disabled later.
    this.validUntil = Number.NEGATIVE_INFINITY;
  }
}
