import { setPriority } from 'node:os';

const niceness = 5;

/** Requests are more urgent than this thread when all processors are busy. Only Linux has a priority per thread. */
export function lowerThreadPriority(): void {
  try {
    if (process.platform === 'linux') setPriority(0, niceness);
  } catch {
    // The inherited priority is already lower, and the process may not raise it.
  }
}
