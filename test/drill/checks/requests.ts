import { type History } from '../history.js';
import { type Finding } from './finding.js';
import { crashedPods, lifetimesOf } from './lifetimes.js';

/** Every request succeeds, unless a kill closed its connection, or a crashing topic left no process to accept it. */
export function* checkRequests(history: History): Iterable<Finding> {
  const { stopping, killed } = lifetimesOf(history);
  const paid = new Set(history.rows.flatMap(({ kind, subject }) => (kind === 'unlocking' ? subject : [])));
  for (const { path, endedAt: at, process, status, body } of history.exchanges) {
    if (status === 503 && process === undefined && crashedPods(history, at).length > 0) continue;
    const evidence = `${path} got ${status} from ${process ?? 'the proxy'}: ${body}`;
    if (status < 300) {
      if (path.startsWith('/payments') && !paid.has(path))
        yield { problem: 'a confirmed payment has no row', at, evidence };
    } else if (status !== 502 || at < killed(process)) {
      yield {
        problem: at < stopping(process) ? 'a request failed' : 'a request failed during a graceful shutdown',
        at,
        evidence,
      };
    }
  }
}
