import { buildOf, identityOf, processOf } from '../../fleet/processes/identity.js';
import { hasStopped, reportedState } from '../../fleet/processes/lifecycle.js';
import { type ProcessHistory } from '../../fleet/processes/process-history.js';
import { lifetimeMsOf } from '../../fleet/processes/recent-processes.js';
import { type Readers } from './readers.js';
import { type RolloutRow } from './rollout-row.js';
import { type Exit, type Tasks } from './tasks.js';

/** The canaries that have stopped cleanly, and the usual lifetimes of tasks, to which no canary contributes. */
export function tasksOf(history: ProcessHistory, { env, progress }: RolloutRow, readers: Readers): Tasks {
  const exits = new Map<string, Exit>();
  for (const canary of progress.cohort.map(processOf)) {
    const process = history.log.find(env, canary);
    if (process === undefined || !hasStopped(reportedState(process.last.row))) continue;
    history.noteCanary(process);
    exits.set(canary, {
      build: buildOf(identityOf(process.last)),
      lifetimeMs: lifetimeMsOf(process),
      isFinished: process.state === 'finished',
      last: readers.ofCanary(process.last),
    });
  }
  const runs = Map.groupBy(history.taskRunsIn(env), ({ last }) => buildOf(identityOf(last)));
  return { exits, lifetimesOf: (build) => runs.get(build)?.map(lifetimeMsOf) ?? [] };
}
