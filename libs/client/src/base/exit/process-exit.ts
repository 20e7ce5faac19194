import { isMainThread } from 'node:worker_threads';
import { inMicrotask } from '../runtime.js';
import { mayHaveThreads, trackThreadStarts } from './application-threads.js';
import { mayHaveChildProcesses } from './child-processes.js';
import { type ExitBatch, sendFromThread } from './exit-thread.js';

/** Marks a client's handles as lost, and returns the deletions of their keys. */
type Abandon = () => ExitBatch;

/** Invariant: the process has this module's listeners exactly while this is not empty. */
const clients = new Set<Abandon>();
/** The listeners that this one has moved behind. It does so only once for each, or two copies of the SDK would never stop. */
const passed = new WeakSet<object>();
let stopListening: (() => void) | undefined;

/**
 * Sends the function's transactions when the process exits, unless work could continue in a child process or thread.
 * Returns a function that cancels this.
 */
export function sendAtExit(abandon: Abandon): () => void {
  // The rest of the process outlives a worker thread.
  if (!isMainThread) return () => undefined;
  if (clients.size === 0) stopListening = listen();
  clients.add(abandon);
  return () => {
    if (clients.delete(abandon) && clients.size === 0) stopListening?.();
  };
}

function listen(): () => void {
  const stopTracking = trackThreadStarts();
  process.on('exit', onExit).on('newListener', stayLast);
  return () => {
    stopTracking();
    process.off('exit', onExit).off('newListener', stayLast);
  };
}

/** The application's `exit` listeners may still do a holder's work, so they run before the release. */
function stayLast(event: string | symbol, listener: object): void {
  if (event !== 'exit' || listener === onExit || passed.has(listener)) return;
  passed.add(listener);
  inMicrotask(() => {
    if (clients.size > 0) process.off('exit', onExit).on('exit', onExit);
  });
}

function onExit(): void {
  // Libraries and tests also emit this event in a process that continues.
  if (Reflect.get(process, '_exiting') !== true) return;
  try {
    if (mayHaveThreads() || mayHaveChildProcesses()) return;
    sendFromThread(keepingExitCode(() => [...clients].map((abandon) => abandon())));
  } catch {
    // The keys expire with their leases. An error here would change the exit code.
  }
}

/**
 * Applications often call `process.exit()` when they lose a leadership. Here that would prevent the release, replace
 * the exit code and hide the uncaught error. A nested exit emits no event, so `exit-guard.ts` cannot stop it.
 */
function keepingExitCode<T>(work: () => T): T {
  const { exitCode } = process;
  const reallyExit: unknown = Reflect.get(process, 'reallyExit');
  Reflect.set(process, 'reallyExit', () => {
    throw new Error('the process is already exiting');
  });
  try {
    return work();
  } finally {
    Reflect.set(process, 'reallyExit', reallyExit);
    process.exitCode = exitCode;
  }
}
