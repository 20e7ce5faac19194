import { execFile, execFileSync, type SpawnOptions } from 'node:child_process';
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { repositoryRoot } from '../../members/member-process.js';
import { RunningCommand } from '../server/running-command.js';
import { type Manifest, packsFolder, unpack } from './packed-packages.js';

export { unpack };

/** Tests that run as root switch to the user `nobody`. */
const user = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : undefined;

export interface Invocation {
  readonly command: readonly string[];
  readonly cwd: string;
  readonly env?: NodeJS.ProcessEnv;
}

/**
 * A folder outside the checkout, and commands that run in it as a non-root user. Under root, that user can write
 * only to the folders from {@link writable}, as in a container with a read-only root file system.
 */
export class Sandbox {
  readonly root = mkdtempSync(join(tmpdir(), 'conclave-sandbox-'));
  private readonly running: RunningCommand[] = [];

  constructor() {
    chmodSync(this.root, 0o755);
  }

  /** Creates a folder, or takes an existing one, and gives it and its contents to the user. */
  writable(name: string): string {
    const folder = join(this.root, name);
    mkdirSync(folder, { recursive: true });
    if (user !== undefined) execFileSync('chown', ['-R', `${user.uid}:${user.gid}`, folder]);
    return folder;
  }

  /** Resolves with the standard output. Rejects, with the error output, unless the command exits with 0. */
  async run(invocation: Invocation): Promise<string> {
    const [program, ...args] = invocation.command;
    return (await promisify(execFile)(program!, args, this.optionsOf(invocation))).stdout;
  }

  start(invocation: Invocation): RunningCommand {
    const [program, ...args] = invocation.command;
    const started = new RunningCommand(program!, args, {}, this.optionsOf(invocation));
    this.running.push(started);
    return started;
  }

  /** The layout of `npm install --global --prefix`, with dependencies copied from the checkout. */
  installServer(prefix: string): void {
    const folder = join(prefix, 'lib/node_modules/@conclave/server');
    const packs = packsFolder(this.root);
    const { version } = manifestOf(join(packs, 'server'));
    unpack(join(packs, `conclave-server-${version}.tgz`), folder);
    copyPackages(dependenciesOf(folder), folder);
    mkdirSync(join(prefix, 'bin'));
    symlinkSync(join(folder, 'bin/conclave'), join(prefix, 'bin/conclave'));
  }

  async killAll(): Promise<void> {
    await Promise.all(this.running.splice(0).map((command) => command.stop('SIGKILL')));
  }

  async remove(): Promise<void> {
    await this.killAll();
    rmSync(this.root, { recursive: true, force: true, maxRetries: 5 });
  }

  /** The variables of the npm command that runs the tests would point a nested npm at the checkout. */
  private optionsOf({ cwd, env }: Invocation): Pick<SpawnOptions, 'cwd' | 'env' | 'uid' | 'gid'> {
    const inherited = Object.entries(process.env).filter(
      ([name]) => !/^(npm_|CONCLAVE_|NODE_ENV$)/.test(name),
    );
    const folders = (process.env['PATH'] ?? '').split(':').filter((path) => !path.startsWith(repositoryRoot));
    const own = { HOME: this.root, PATH: [dirname(process.execPath), ...folders].join(':') };
    return { ...user, cwd, env: { ...Object.fromEntries(inherited), ...own, ...env } };
  }
}

/** Copies packages of the checkout and their dependencies. Those of other platforms are not installed there. */
export function copyPackages(names: readonly string[], project: string): void {
  for (const name of names) {
    const [from, to] = [repositoryRoot, project].map((folder) => join(folder, 'node_modules', name));
    if (!existsSync(from!) || existsSync(to!)) continue;
    cpSync(from!, to!, { recursive: true, filter: (path) => !/\.(ts|map)$/.test(path) });
    copyPackages(dependenciesOf(from!), project);
  }
}

function dependenciesOf(folder: string): string[] {
  const { dependencies, optionalDependencies } = manifestOf(folder);
  return Object.keys({ ...dependencies, ...optionalDependencies });
}

function manifestOf(folder: string): Manifest {
  return JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as Manifest;
}
