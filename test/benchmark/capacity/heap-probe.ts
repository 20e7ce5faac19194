import { isMainThread } from 'node:worker_threads';

// A member loads this file with `--expose-gc --import`. SIGUSR2 prints the size of its live heap.
if (isMainThread) {
  process.on('SIGUSR2', () => {
    gc!();
    process.stderr.write(`live heap ${process.memoryUsage().heapUsed}\n`);
  });
}
