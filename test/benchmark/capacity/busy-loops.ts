import { spawn } from 'node:child_process';

/** Each loop exits with its parent, even if that is killed. */
const loop = `while (process.ppid === ${process.pid}) for (let n = 0; n < 1e8; n++);`;

/** Runs `work` while `count` processes compete for the CPU. */
export async function withBusyLoops<T>(count: number, work: () => Promise<T>): Promise<T> {
  const loops = Array.from({ length: count }, () =>
    spawn(process.execPath, ['--eval', loop], { stdio: 'ignore' }),
  );
  try {
    return await work();
  } finally {
    for (const child of loops) child.kill('SIGKILL');
  }
}
