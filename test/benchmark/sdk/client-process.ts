import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { followReleases } from '../latency/fleet.js';
import { crowd } from './crowd.js';
import { type LibraryName, openLibrary } from './kv-library.js';
import { lockLoad, requestLoad } from './loads.js';
import { fanOut, idle, stateOfMany } from './subscriptions.js';
import { type Figures, type Task } from './task.js';

interface Order {
  readonly library: LibraryName;
  readonly address: string;
  readonly task: Task;
}

/** Runs a measurement in a new client process, so that each library starts with an empty heap. */
export async function inClientProcess(order: Order, signal?: AbortSignal): Promise<Figures> {
  const child = spawn(process.execPath, [fileURLToPath(import.meta.url), JSON.stringify(order)], {
    stdio: ['ignore', 'pipe', 'inherit'],
    signal,
  });
  let printed = '';
  child.stdout.on('data', (chunk) => (printed += String(chunk)));
  const code = await new Promise<number | null>((resolve, reject) => {
    child.on('error', reject);
    child.on('close', resolve);
  });
  if (code !== 0)
    throw new Error(
      `the client process ended with ${code}: ${order.task.kind} with ${order.library} at ${order.address}`,
    );
  return JSON.parse(printed) as Figures;
}

async function carriedOut({ library, address, task }: Order): Promise<Figures> {
  if (task.kind === 'state') return stateOfMany(address, task.prefix, task.keys);
  if (task.kind === 'fan-out') return fanOut(address, task.subscribers, task.seconds);
  if (task.kind === 'idle') return idle(address, task.seconds);
  if (task.kind === 'crowd') return crowd(address, task);
  if (task.kind === 'fleet') return followReleases(address, task);
  const opened = openLibrary(library, address);
  try {
    if (task.kind === 'lock') return await lockLoad(opened, task);
    return await requestLoad(opened, task.kind, task);
  } finally {
    await opened.close();
  }
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const figures = await carriedOut(JSON.parse(process.argv[2]) as Order);
  process.stdout.write(`${JSON.stringify(figures)}\n`);
  // After closing everything, neither library keeps the process running. But a pending timer could disturb
  // the next measurement.
  process.exit(0);
}
