import { type FailedStarts } from '../instance/failed-starts.js';
import { type StartResult, type StartWatch } from './start-watch.js';

/** Failures with shorter pauses are one crash loop. A restart backoff lasts up to 5 minutes. */
const loopMs = 10 * 60_000;
const namespacesMax = 30;
const processesMax = 50;

/** Adds the results to an app's record. Undefined while no starts fail, so a deployment writes nothing. */
export function withStartResults(
  before: readonly FailedStarts[] | undefined,
  { results, proven }: Pick<StartWatch, 'results' | 'proven'>,
  now: number,
): readonly FailedStarts[] | undefined {
  const records = new Map(before?.map((record) => [record.name, record]));
  for (const result of results)
    for (const [name, release] of result.releases) {
      const known = records.get(name);
      if (result.kind === 'failed') {
        const isUnrelated = proven.get(name) === release;
        records.set(
          name,
          merged(known, { name, release, processes: [result.process], lastAt: now, isUnrelated }),
        );
      } else if (known !== undefined && endsFailures(result, known)) records.delete(name);
    }
  return records.size === 0 ? undefined : [...records.values()].slice(-namespacesMax);
}

function merged(known: FailedStarts | undefined, failure: FailedStarts): FailedStarts {
  if (known === undefined) return failure;
  if (failure.processes.every((process) => known.processes.includes(process))) return known;
  const { release, lastAt } = failure;
  if (known.release === release)
    return { ...known, lastAt, processes: [...known.processes, ...failure.processes].slice(-processesMax) };
  if (lastAt - known.lastAt > loopMs) return failure;
  const isOutdated = Number.parseInt(release, 10) < Number.parseInt(known.release, 10);
  return isOutdated ? known : { ...failure, isUnrelated: true };
}

function endsFailures({ kind, releases, startedAt }: StartResult, known: FailedStarts): boolean {
  return startedAt > known.lastAt || (kind === 'succeeded' && releases.get(known.name) === known.release);
}
