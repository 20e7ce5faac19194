import { closeSync, existsSync, fsyncSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type EngineOptions } from '../engine/engine-options.js';
import { type Logger } from '../engine/platform/logger.js';
import { type ServerOptions } from '../options/server-options.js';
import { memberDirectory } from './member-directory.js';

/**
 * Makes a recovery act once. Otherwise a leftover flag would, at the next restart, remove the members that
 * were added since, and drop the writes that only they have.
 *
 * Invariant: the file exists from a start that recovered until the next start without recovery flags.
 */
export class RecoveryRecord {
  private readonly path: string;
  /** Undefined without recovery flags. Other flags are another recovery, such as one with another bump. */
  private readonly request: string | undefined;
  private readonly isLeftover: boolean;

  constructor(
    { dataDir, forceNewCluster, bumpRevision }: ServerOptions,
    private readonly logger: Logger,
  ) {
    this.path = join(memberDirectory(dataDir), 'recovered');
    // Files of 0.6.0 have `none` for the flag alone. Its default bump must not make a leftover flag act again.
    this.request = forceNewCluster ? `bump-revision=${bumpRevision || 'none'}\n` : undefined;
    this.isLeftover =
      forceNewCluster && existsSync(this.path) && readFileSync(this.path, 'utf8') === this.request;
  }

  /** Removes a recovery that has already acted. */
  filter(options: EngineOptions): EngineOptions {
    if (!this.isLeftover) return options;
    this.logger.warn(
      '--recover-member and --force-new-cluster are ignored because this member was already recovered; remove ' +
        `the flag. To recover it again, delete ${this.path} and restart it.`,
    );
    return { ...options, forcesNewCluster: false, forcedBump: undefined };
  }

  /**
   * Call this once the recovery is durable, and before a member can be added. A crash before it repeats the
   * recovery on a sole member, which loses nothing. A full disk must not prevent the start.
   */
  update(): void {
    if (this.isLeftover || (this.request === undefined && !existsSync(this.path))) return;
    try {
      if (this.request === undefined) rmSync(this.path);
      else writeFileSync(this.path, this.request, { mode: 0o600, flush: true });
      const directory = openSync(dirname(this.path), 'r');
      fsyncSync(directory);
      closeSync(directory);
    } catch (error) {
      const remedy =
        this.request === undefined
          ? 'delete it before the next recovery'
          : 'remove the recovery flags before the next start, or they act again';
      this.logger.warn(`cannot update ${this.path}; ${remedy}`, { error: String(error) });
    }
  }
}
