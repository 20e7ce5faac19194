import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { type TestContext } from 'vitest';
import { conclaveProgram } from '../../members/member-process.js';

/** Prints the process IDs that `LockProcess.pids` returns. `$!` is the last background process. */
export const printPids = 'echo "pids $PPID $$ $!"';

/** A command and a grandchild that both survive SIGTERM. The command reports the signal. */
export const stubborn = `trap '' TERM; sleep 170 & trap 'echo TERM' TERM; ${printPids}; until wait; do :; done`;

export function isRunning(pid: number): boolean {
  try {
    return !/\) Z /.test(readFileSync(`/proc/${pid}/stat`, 'latin1'));
  } catch {
    return false;
  }
}

export interface LockSetting {
  readonly subcommand?: 'lock' | 'run';
  readonly environment?: Readonly<Record<string, string>>;
  /** Returns the command line that runs the given one. */
  readonly wrap?: (line: readonly string[]) => readonly string[];
}

/** `conclave lock` or `conclave run` as a real process, which leads its own process group like a shell's job. */
export class LockProcess {
  readonly child: ChildProcessWithoutNullStreams;
  /** The exit code or signal, once all processes have closed the output. */
  readonly status: Promise<number | string | null>;
  stdout = '';
  stderr = '';

  /** @param command a string is a shell script. */
  constructor(
    private readonly context: TestContext,
    flags: string | readonly string[],
    command: string | readonly string[],
    { subcommand = 'lock', environment, wrap = (line) => line }: LockSetting = {},
  ) {
    const words = typeof command === 'string' ? ['sh', '-c', command] : command;
    const options = typeof flags === 'string' ? flags.split(' ') : flags;
    const line = [process.execPath, conclaveProgram, subcommand, ...options, '--', ...words];
    const [file = '', ...rest] = wrap(line);
    this.child = spawn(file, rest, { env: { PATH: process.env['PATH'], ...environment }, detached: true });
    this.child.stdout.setEncoding('utf8').on('data', (text: string) => (this.stdout += text));
    this.child.stderr.setEncoding('utf8').on('data', (text: string) => (this.stderr += text));
    this.status = new Promise((resolve) =>
      this.child.once('close', (code, signal) => resolve(code ?? signal)),
    );
    context.onTestFinished(() => void this.child.kill('SIGKILL'));
  }

  async prints(expected: string | RegExp): Promise<void> {
    await this.context.expect.poll(() => this.stdout + this.stderr, { interval: 20 }).toMatch(expected);
  }

  async pids(): Promise<{ readonly watchdog: number; readonly group: readonly number[] }> {
    const pattern = /pids ([\d ]+)\r?\n/;
    await this.prints(pattern);
    const [watchdog = NaN, ...group] = pattern.exec(this.stdout)![1]!.trim().split(' ').map(Number);
    return { watchdog, group };
  }

  async result(): Promise<{ status: number | string | null; stdout: string; stderr: string }> {
    return { status: await this.status, stdout: this.stdout, stderr: this.stderr };
  }
}
