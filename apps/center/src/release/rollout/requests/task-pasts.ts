import { type StoredPast } from '../../../fleet/verdict/stored-requests.js';
import { type End } from '../../../fleet/verdict/recent-ends.js';
import { append } from '../../../platform/namespace/link-graph.js';
import { buildOf } from '../cohort.js';
import { storedPast } from './past.js';

/** Bounds what tasks add to a row. */
const buildsMax = 10;

/** One past for each build, from the last reports of its tasks. A running task is too young to have one. @param ends oldest first. */
export function taskPasts(ends: readonly End[]): readonly StoredPast[] {
  const byBuild = new Map<string, End[]>();
  for (const end of ends)
    if (end.row.finishedWork !== undefined)
      append(byBuild, buildOf({ ...end.id, build: end.row.build }), end);
  return [...byBuild].slice(-buildsMax).map(([name, runs]) => {
    const { id, row } = runs.at(-1)!;
    const work = runs.flatMap((run) => run.row.finishedWork ?? []);
    const sample = { counter: '', routes: [], work, latest: row.finishedWork };
    return storedPast({ app: id.app, instance: name, build: row.build }, [sample]);
  });
}
