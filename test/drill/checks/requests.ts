import { type History } from '../history.js';
import { plannedFailures } from './exposure.js';
import { type Finding } from './finding.js';
import { crashedPods, lifetimesOf } from './lifetimes.js';

/**
 * Every request succeeds, unless a kill closed its connection, a crashing topic left no process to accept it, or it
 * met a wrong value or a database outage.
 */
export function* checkRequests(history: History): Iterable<Finding> {
  const { stopping, killed } = lifetimesOf(history);
  const paid = new Set(history.rows.flatMap(({ kind, subject }) => (kind === 'unlocking' ? subject : [])));
  const isPlanned = plannedFailures(history);
  for (const exchange of history.exchanges) {
    const { path, endedAt: at, process, status, body } = exchange;
    if (status === 503 && process === undefined && crashedPods(history, at).length > 0) continue;
    const evidence = `${path} got ${status} from ${process ?? 'the proxy'}: ${body}`;
    if (status < 300) {
      if (path.startsWith('/payments') && !paid.has(path))
        yield { problem: 'a confirmed payment has no row', at, evidence };
    } else if ((status !== 502 || at < killed(process)) && !isPlanned(exchange)) {
      yield {
        problem: at < stopping(process) ? 'a request failed' : 'a request failed during a graceful shutdown',
        at,
        evidence,
      };
    }
  }
}
