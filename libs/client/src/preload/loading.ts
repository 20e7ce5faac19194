import { subscribe } from 'node:diagnostics_channel';
import { type Loading } from '../config/model/preloaded.js';
import { LoadingPeriod } from '../instance/loading-period.js';
import { processClock } from '../instance/standby-renewals.js';
import { startThread } from './thread.js';

/** Keeps the reports of this process alive until it listens, its application is up, or the time limit has passed. */
export function beginLoading(): Loading {
  // The application may remove the URL from its environment.
  const environment = { ...process.env };
  const end = (): void => loading.end();
  const loading = new LoadingPeriod(processClock, (endsAt) => {
    const worker = startThread({ kind: 'standby', endsAt }, environment).on('error', end);
    worker.unref();
    return { add: (lease) => worker.postMessage(lease, []), stop: () => void worker.terminate() };
  });
  subscribe('tracing:net.server.listen:asyncStart', end);
  return loading;
}
