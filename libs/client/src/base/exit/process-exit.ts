import { isMainThread } from 'node:worker_threads';
import { inMicrotask } from '../runtime.js';
import { mayHaveThreads, trackThreadStarts } from './application-threads.js';
import { mayHaveChildProcesses } from './child-processes.js';
import { type ExitBatch, sendFromThread } from './exit-thread.js';

/** Marks a client's handles as lost, and returns the deletions of their keys. */
type Abandon = () => ExitBatch;

type Report = (code: number) => readonly ExitBatch[];

/** Invariant: the process has this module's listeners exactly while one of these two is not empty. */
const clients = new Set<Abandon>();
const reports = new Set<Report>();
/** The listeners that this one has moved behind. It does so only once for each, or two copies of the SDK would never stop. */
const passed = new WeakSet<object>();
let stopListening: (() => void) | undefined;

/**
 * Sends the function's transactions when the process exits, unless work could continue in a child process or thread.
 * Returns a function that cancels this.
 */
export function sendAtExit(abandon: Abandon): () => void {
  return register(clients, abandon);
}

/** Like {@link sendAtExit}, but also with child processes and threads, because a report protects no work. */
export function reportAtExit(report: Report): () => void {
  return register(reports, report);
}

function register<T>(set: Set<T>, item: T): () => void {
  // The rest of the process outlives a worker thread.
  if (!isMainThread) return () => undefined;
  stopListening ??= listen();
  set.add(item);
  return () => {
    set.delete(item);
    if (clients.size + reports.size > 0) return;
    stopListening?.();
    stopListening = undefined;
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
    if (stopListening !== undefined) process.off('exit', onExit).on('exit', onExit);
  });
}

function onExit(code: number): void {
  // Libraries and tests also emit this event in a process that continues.
  if (Reflect.get(process, '_exiting') !== true) return;
  try {
    // An earlier listener can have changed the code.
    const reported = [...reports].flatMap((report) => report(Number(process.exitCode ?? code)));
    sendFromThread([...releases(), ...reported]);
  } catch {
    // The keys expire with their leases. An error here would change the exit code.
  }
}

function releases(): readonly ExitBatch[] {
  try {
    if (clients.size === 0 || mayHaveThreads() || mayHaveChildProcesses()) return [];
    return keepingExitCode(() => [...clients].map((abandon) => abandon()));
  } catch {
    // Work may continue, so the keys expire with their leases.
    return [];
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
