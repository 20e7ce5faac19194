import { isMainThread } from 'node:worker_threads';
import { checkPrivateParts, missingMembers, nodeJs } from '../private-parts.js';
import { inMicrotask } from '../runtime.js';
import { mayHaveThreads } from './application-threads.js';
import { mayHaveChildProcesses } from './child-processes.js';
import { type ExitBatch, sendFromThread } from './exit-thread.js';

/** Returns why a holder's work could continue after the exit, or undefined if that is ruled out. */
export type ExitObstacle = () => string | undefined;

/** Marks a client's handles as lost, and returns the deletions of their keys. */
type Abandon = (obstacle: ExitObstacle) => ExitBatch;

type Report = (code: number) => readonly ExitBatch[];

/** Invariant: the process has this module's listeners exactly while one of these two is not empty. */
const clients = new Set<Abandon>();
const reports = new Set<Report>();
/** The listeners that this one has moved behind. It does so only once for each, or two copies of the SDK would never stop. */
const passed = new WeakSet<object>();
let stopListening: (() => void) | undefined;

/** Sends the function's transactions when the process exits. Returns a function that cancels this. */
export function sendAtExit(abandon: Abandon): () => void {
  return register(clients, abandon);
}

/** Like {@link sendAtExit}, for the calls that report the exit. */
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
  checkPrivateParts(
    nodeJs,
    missingMembers(process, '_exiting', 'reallyExit'),
    'an exit may go unreported, and its locks may stay held until their TTL expires',
  );
  process.on('exit', onExit).on('newListener', stayLast);
  return () => void process.off('exit', onExit).off('newListener', stayLast);
}

/** The application's `exit` listeners may still do a holder's work, so they run before the release. */
function stayLast(event: string | symbol, listener: object): void {
  if (event !== 'exit' || listener === onExit || passed.has(listener)) return;
  passed.add(listener);
  inMicrotask(() => {
    if (stopListening !== undefined) process.off('exit', onExit).on('exit', onExit);
  });
}

export function isExiting(): boolean {
  return Reflect.get(process, '_exiting') === true;
}

function onExit(code: number): void {
  // Libraries and tests also emit this event in a process that continues.
  if (!isExiting()) return;
  try {
    // An earlier listener can have changed the code.
    const reported = [...reports].flatMap((report) => report(Number(process.exitCode ?? code)));
    sendFromThread([...releases(), ...reported]);
  } catch {
    // The keys expire with their leases. An error here would change the exit code.
  }
}

function releases(): readonly ExitBatch[] {
  if (clients.size === 0) return [];
  // The search takes time, so it runs only if a client needs it. It precedes that client's abort listeners.
  let search: { readonly obstacle: string | undefined } | undefined;
  const obstacle: ExitObstacle = () => (search ??= { obstacle: findObstacle() }).obstacle;
  try {
    const batches = keepingExitCode(() => [...clients].map((abandon) => abandon(obstacle)));
    return batches.filter(({ sequences }) => sequences.length > 0);
  } catch {
    // The keys expire with their leases, and the exit is still reported.
    return [];
  }
}

function findObstacle(): string | undefined {
  try {
    if (mayHaveThreads()) return 'a worker thread of the application or of a library could continue the work';
    return mayHaveChildProcesses() ? 'a child process could continue the work' : undefined;
  } catch (error) {
    return `worker threads and child processes cannot be listed (${(error as Error).message})`;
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
