import { parentPort, workerData } from 'node:worker_threads';

// A worker thread that posts each scheduled time when it is due. Node's timers are up to a millisecond late, which
// would count as latency, and polling the clock would take a core from the members.

const { count, intervalMs } = workerData as { count: number; intervalMs: number };
const sleeper = new Int32Array(new SharedArrayBuffer(4));
const now = (): number => Number(process.hrtime.bigint()) / 1e6;
/** Lets the main thread finish its part of starting the worker. */
const leadMs = 50;
const start = now() + leadMs;

for (let tick = 0; tick < count; tick++) {
  const due = start + tick * intervalMs;
  while (now() < due) Atomics.wait(sleeper, 0, 0, due - now());
  parentPort?.postMessage(due);
}
