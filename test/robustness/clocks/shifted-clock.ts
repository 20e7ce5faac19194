import { spawnSync } from 'node:child_process';
import {
  closeSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { repositoryRoot } from '../../members/member-process.js';

const source = join(repositoryRoot, 'test/robustness/clocks/shifted-clock.c');

/** Built once for all processes, and again when its source is newer. */
const built = join(repositoryRoot, 'test/dist/robustness/clocks/shifted-clock.so');

let library: string | undefined;
let isTried = false;

/** Builds the library that shifts clocks. Returns undefined when there is no C compiler. */
function compiled(): string | undefined {
  if (isTried) return library;
  isTried = true;
  const isFresh = existsSync(built) && statSync(built).mtimeMs > statSync(source).mtimeMs;
  if (isFresh || compile()) library = built;
  return library;
}

/** Replaces the library in one step, because other processes may be building or using it. */
function compile(): boolean {
  mkdirSync(dirname(built), { recursive: true });
  const unfinished = `${built}.${process.pid}`;
  const args = ['-shared', '-fPIC', '-O2', '-o', unfinished, source, '-ldl'];
  const { status } = spawnSync('cc', args, { stdio: 'ignore' });
  if (status !== 0 || !existsSync(unfinished)) return false;
  renameSync(unfinished, built);
  return true;
}

/** True when the wall clock of a single process can be shifted here, which needs Linux and a C compiler. */
export function canShiftClocks(): boolean {
  return process.platform === 'linux' && compiled() !== undefined;
}

/**
 * The wall clock of one process. It can jump at any time, while the monotonic clock goes on. This works for
 * programs that ask the C library for the time. Node does, etcd does not.
 */
export class ShiftedClock {
  private readonly folder = mkdtempSync(join(tmpdir(), 'conclave-clock-'));
  private readonly path = join(this.folder, 'seconds');
  /** A link to the library, because `LD_PRELOAD` cannot name a checkout whose path has a space. */
  private readonly preload = join(this.folder, 'shifted-clock.so');

  constructor() {
    symlinkSync(built, this.preload);
    this.shift(0);
  }

  /** The environment for a process that gets this clock. */
  get environment(): NodeJS.ProcessEnv {
    return { LD_PRELOAD: compiled() && this.preload, SHIFTED_CLOCK_FILE: this.path };
  }

  /** Sets the clock ahead of the true time by this many seconds. */
  shift(seconds: number): void {
    const bytes = Buffer.alloc(8);
    bytes.writeBigInt64LE(BigInt(seconds));
    const file = openSync(this.path, existsSync(this.path) ? 'r+' : 'w');
    writeSync(file, bytes, 0, bytes.length, 0);
    closeSync(file);
  }

  remove(): void {
    rmSync(this.folder, { recursive: true, force: true });
  }
}
