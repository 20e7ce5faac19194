import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { chownSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

interface Identity {
  readonly uid?: number;
  readonly gid?: number;
}

export interface DatabaseCommand {
  readonly program: string;
  readonly options: readonly string[];
  /** The line that the server prints when it accepts connections. */
  readonly readyLine: string;
}

/**
 * The user for the server. Database servers refuse to run as root, so the user of their Debian package is
 * used then.
 */
function unprivileged(user: string): Identity {
  if (process.getuid?.() !== 0) return {};
  const id = (flag: string): number => Number(spawnSync('id', [flag, user], { encoding: 'utf8' }).stdout);
  return { uid: id('-u'), gid: id('-g') };
}

/** A database server, with its data and its socket in a temporary folder. */
export class DatabaseProcess {
  readonly folder: string;
  private readonly identity: Identity;
  private child: ChildProcess | undefined;

  constructor(name: string, user: string) {
    this.folder = mkdtempSync(join(tmpdir(), `${name}-`));
    this.identity = unprivileged(user);
    const { uid, gid } = this.identity;
    if (uid !== undefined && gid !== undefined) chownSync(this.folder, uid, gid);
  }

  /** Runs a program that prepares the folder, and returns its output. */
  prepare(program: string, options: readonly string[]): string {
    const made = spawnSync(program, options, { ...this.identity, cwd: this.folder, encoding: 'utf8' });
    if (made.status !== 0) throw new Error(`${program}: ${made.stderr}`);
    return made.stdout;
  }

  async start({ program, options, readyLine }: DatabaseCommand): Promise<void> {
    const child = spawn(program, options, {
      ...this.identity,
      cwd: this.folder,
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    this.child = child;
    let output = '';
    await new Promise<void>((resolve, reject) => {
      child.stderr.on('data', (chunk: Buffer) => {
        output = `${output}${chunk.toString('utf8')}`.slice(-10_000);
        if (output.includes(readyLine)) resolve();
      });
      child.once('error', reject);
      child.once('exit', (code) => reject(new Error(`${program} ended with code ${code}: ${output}`)));
    });
  }

  /**
   * Stops the server when the last connection has closed, so that no client sees an error. Forgotten
   * connections are closed after a short time.
   */
  async end(): Promise<void> {
    const { child } = this;
    if (child?.exitCode === null) {
      const ended = new Promise((resolve) => child.once('exit', resolve));
      child.kill('SIGTERM');
      const forgotten = setTimeout(() => child.kill('SIGINT'), 5_000);
      await ended;
      clearTimeout(forgotten);
    }
    rmSync(this.folder, { recursive: true, force: true });
  }
}
