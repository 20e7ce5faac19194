import { createHash } from 'node:crypto';
import { readFile, stat } from 'node:fs/promises';
import { type Runtime } from '@conclave/grpc';

const pollMs = 2_000;
/** Files that failed to load are retried after this many polls, so the error stays visible without flooding the log. */
const retryPolls = 30;

/**
 * Calls `load` when the contents of a set of files have changed and then stayed the same for one interval. The wait
 * skips files that are still being written.
 *
 * It polls by path and compares contents. File system events miss a replaced symlink further up the path, which is how
 * Kubernetes updates a secret, and modification times miss `cp -p`.
 */
export class FileWatcher {
  private timer: { cancel(): void } | undefined;
  private isStopped = false;
  private previous: string;
  private pollsUntilRetry = 0;

  private constructor(
    private readonly paths: readonly string[],
    private readonly runtime: Pick<Runtime, 'after'>,
    /** Undefined after a failure, so that restoring the previous files is reported too. */
    private loaded: string | undefined,
  ) {
    this.previous = loaded ?? '';
  }

  /** Call this before the files are first read, so that no later change is missed. */
  static async open(paths: readonly string[], runtime: Pick<Runtime, 'after'>): Promise<FileWatcher> {
    return new FileWatcher(paths, runtime, await fingerprintOf(paths));
  }

  /** @param load resolves with false if the files are unusable. It must not reject. */
  start(load: () => Promise<boolean>): void {
    if (this.isStopped || this.paths.length === 0) return;
    this.timer = this.runtime.after(pollMs, () => void this.poll(load).then(() => this.start(load)));
  }

  stop(): void {
    this.isStopped = true;
    this.timer?.cancel();
  }

  private async poll(load: () => Promise<boolean>): Promise<void> {
    const current = await fingerprintOf(this.paths);
    if (current !== this.previous) {
      this.previous = current;
      this.pollsUntilRetry = 0;
      return;
    }
    if (this.isStopped || current === this.loaded || --this.pollsUntilRetry > 0) return;
    this.loaded = (await load()) ? current : undefined;
    this.pollsUntilRetry = retryPolls;
  }
}

/** An unreadable file counts as empty. Loading it then reports the cause. */
async function fingerprintOf(paths: readonly string[]): Promise<string> {
  const contents = await Promise.all(paths.map((path) => contentOf(path).catch(() => '')));
  return contents.map((content) => createHash('sha256').update(content).digest('hex')).join();
}

/** Reading a pipe would consume its contents, or block. */
async function contentOf(path: string): Promise<Uint8Array | string> {
  return (await stat(path)).isFile() ? readFile(path) : '';
}
