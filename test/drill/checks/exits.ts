import { type History } from '../history.js';
import { type Finding } from './finding.js';
import { crashedPods, lifetimesOf } from './lifetimes.js';

export function* checkExits(history: History): Iterable<Finding> {
  const { started } = lifetimesOf(history);
  for (const { process, at } of history.crashes)
    if (at >= started(process))
      yield {
        problem: 'a process crashed after its start',
        at,
        evidence: `${process} had an uncaught exception`,
      };
  for (const { pod, at, status, sent } of history.exits) {
    const evidence = `${pod} exited with ${status}`;
    if (sent === undefined && !crashedPods(history, at).includes(pod))
      yield { problem: 'a pod exited by itself', at, evidence };
    // After its shutdown hooks, Nest raises the signal again.
    if (sent === 'SIGTERM' && status !== 0 && status !== 'SIGTERM')
      yield { problem: 'a pod did not stop cleanly', at, evidence };
  }
}
