import { buildOf, identityOf } from '../../fleet/processes/identity.js';
import { type Process } from '../../fleet/processes/lifecycle.js';
import { type StoredPast } from '../../fleet/verdict/stored-requests.js';
import { storedPast } from './past.js';

/** Bounds what tasks add to a row. */
const buildsMax = 10;

/** One past for each build, from the last reports of its tasks. A running task is too young to have one. @param ends oldest first. */
export function taskPasts(ends: readonly Process[]): readonly StoredPast[] {
  const reports = ends.map(({ last }) => last).filter(({ row }) => row.finishedWork !== undefined);
  const byBuild = Map.groupBy(reports, (report) => buildOf(identityOf(report)));
  return [...byBuild].slice(-buildsMax).map(([name, runs]) => {
    const { id, row } = runs.at(-1)!;
    const work = runs.flatMap((run) => run.row.finishedWork ?? []);
    const sample = { counter: '', routes: [], work, latest: row.finishedWork };
    return storedPast({ app: id.app, instance: name, build: row.build }, [sample]);
  });
}
