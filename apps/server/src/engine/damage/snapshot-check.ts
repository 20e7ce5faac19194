import { Worker } from 'node:worker_threads';
import { workerUrl } from '../platform/worker-url.js';

/** Returns the problems in the rows of an LMDB snapshot, whose directory must be writable. It runs in a thread. */
export function checkLmdbSnapshot(path: string): Promise<readonly string[]> {
  const worker = new Worker(workerUrl(import.meta.url, './snapshot-check-worker.js'), {
    workerData: path,
    name: 'snapshot check',
    execArgv: [],
  });
  return new Promise((resolve, reject) => {
    let problems: readonly string[] | undefined;
    worker.once('message', (message: readonly string[]) => (problems = message));
    worker.once('error', reject);
    // Only then is the file closed.
    worker.once('exit', () =>
      problems === undefined ? reject(new Error(`the check of ${path} was stopped`)) : resolve(problems),
    );
  });
}
