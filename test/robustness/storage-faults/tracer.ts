import { spawn, spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { hasProgram } from '../../members/member-process.js';
import { delay } from '../traffic/within.js';

/** A fault in the system calls on one file. */
export interface Injection {
  readonly path: string;
  readonly call: 'fdatasync' | 'pwrite64';
  /** The fault in the syntax of strace: `error=EIO`, `signal=KILL`. */
  readonly fault: string;
  /**
   * The calls that get the fault, counted for each thread: `3` is only the third, `3+` is every call from the
   * third on.
   */
  readonly when: string;
}

/** True when strace is installed and may trace processes here. */
export function canInject(): boolean {
  if (!hasProgram('strace')) return false;
  const args = ['-f', '--seccomp-bpf', '-qq', '-o', '/dev/null', '-e', 'trace=fdatasync', 'true'];
  return spawnSync('strace', args, { stdio: 'ignore' }).status === 0;
}

/**
 * The strace command, which comes before the member's own. The tracer is not the parent, so signals go to the
 * member, and exit codes are the member's.
 */
export function tracing(log: string, { path, call, fault, when }: Injection): string[] {
  // With this filter in the kernel other system calls stay fast. But strace 6.1 then sends no signals.
  const filter = fault.startsWith('signal') ? [] : ['--seccomp-bpf'];
  const calls = ['-P', path, '-e', 'trace=fdatasync,pwrite64'];
  return [
    'strace',
    '-D',
    '-f',
    ...filter,
    '-q',
    '-o',
    log,
    ...calls,
    '-e',
    `inject=${call}:${fault}:when=${when}`,
  ];
}

/**
 * Injects a fault, in the syntax of strace, into the syncs of a running process. Resolves when it is in effect, with
 * the function that ends it.
 */
export async function injectIntoSyncs(pid: number, fault: string): Promise<() => Promise<void>> {
  const inject = `inject=fdatasync,fsync:${fault}`;
  const args = ['-f', '-p', String(pid), '-o', '/dev/null', '-e', 'trace=fdatasync,fsync', '-e', inject];
  const tracer = spawn('strace', args, { stdio: ['ignore', 'ignore', 'pipe'] });
  const exited = new Promise<void>((resolve) => tracer.once('exit', () => resolve()));
  await new Promise<void>((resolve, reject) => {
    let text = '';
    tracer.stderr.on('data', (chunk: Buffer) => {
      text += chunk.toString('utf8');
      if (text.includes('attached')) resolve();
    });
    tracer.once('error', reject);
    tracer.once('exit', () => reject(new Error(`strace ended before it was attached: ${text}`)));
  });
  return () => {
    // The kernel then detaches the process, and resumes its delayed calls.
    tracer.kill('SIGKILL');
    return exited;
  };
}

/** The tracer cannot see calls through io_uring, so it is switched off. */
export const tracedEnvironment = { UV_USE_IO_URING: '0' };

/** All calls on the file in order. Waits until the tracer has written the end of the process. */
export async function tracedCalls(log: string, pid: number): Promise<string[]> {
  for (let tries = 0; tries < 500; tries++) {
    const text = existsSync(log) ? readFileSync(log, 'latin1') : '';
    const isComplete = new RegExp(`^${pid} .*\\+\\+\\+ (exited|killed)`, 'm').test(text);
    if (isComplete) return text.split('\n').filter((line) => /\b(fdatasync|pwrite64)\b/.test(line));
    await delay(10);
  }
  throw new Error(`the tracer did not tell the end of ${pid}`);
}
