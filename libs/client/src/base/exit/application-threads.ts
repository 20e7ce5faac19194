import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { type Worker } from 'node:worker_threads';
import { CountedHold } from '../process-hold.js';
import { exitThreadName } from './exit-thread.js';

interface ThreadInfo {
  /** `[worker ID] NAME` */
  readonly title: string;
  readonly url: string;
}

/** The hook thread of loaders, and the threads of the SDK's preload. */
const infrastructureUrl = /^node:internal\/|\/client\/dist\/(preload\/)?register\.js$/;
const startMaxMs = 500;
const pollMs = 10;

/** The threads that the inspector may not list yet. */
const starting = new Set<Worker>();

function onThread(message: unknown): void {
  // No event could report the end of a thread that an `exit` listener starts.
  if (Reflect.get(process, '_exiting') === true) return;
  const { worker } = message as { readonly worker: Worker };
  const forget = (): void => void starting.delete(worker);
  starting.add(worker.once('online', forget).once('exit', forget));
}

const tracking = new CountedHold(() => {
  subscribe('worker_threads', onThread);
  return () => void unsubscribe('worker_threads', onThread);
});

/** Lets {@link mayHaveThreads} see threads that are still starting. Returns a function that ends this. */
export function trackThreadStarts(): () => void {
  return tracking.hold();
}

/**
 * True unless the application is known to have no worker thread.
 *
 * @throws Error if the inspector is unavailable, as under the permission model.
 */
export function mayHaveThreads(): boolean {
  for (let waitedMs = 0; waitedMs < startMaxMs; waitedMs += pollMs) {
    const threads = runningThreads();
    if (threads.some(belongsToApplication)) return true;
    const isListed = ({ threadId }: Worker): boolean =>
      threads.some(({ title }) => title.startsWith(`[worker ${threadId}]`));
    if ([...starting].every(isListed)) return false;
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, pollMs);
  }
  return true;
}

function belongsToApplication({ title, url }: ThreadInfo): boolean {
  return !infrastructureUrl.test(url) && !title.endsWith(exitThreadName);
}

/** The session opens no port. A diagnostic report lists threads too, but waits for each of them and for DNS without a limit. */
function runningThreads(): readonly ThreadInfo[] {
  const { Session } = process.getBuiltinModule('node:inspector');
  const session = new Session();
  const threads: ThreadInfo[] = [];
  let isComplete = false;
  session.connect();
  session.on('NodeWorker.attachedToWorker', ({ params }) => threads.push(params.workerInfo));
  session.post(
    'NodeWorker.enable',
    { waitForDebuggerOnStart: false },
    (error) => (isComplete = error === null),
  );
  session.disconnect();
  if (!isComplete) throw new Error('the inspector cannot list the worker threads');
  return threads;
}
