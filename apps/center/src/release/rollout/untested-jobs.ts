import { type RolloutJob } from '@conclave/center-api';
import { type CanaryJob } from '@conclave/config-model';
import { membersOf } from './cohort.js';
import { type Reader } from './readers.js';
import { type Canary } from './rollout-row.js';

/** Bounds the result's row. */
const jobsMax = 100;
const precedence: readonly CanaryJob['state'][] = ['not-run', 'succeeded', 'failed'];

/** The jobs that have failed on a canary, and then those that have run on none. The rollout's own apps come first. */
export function untestedJobs(cohort: readonly Canary[], readers: readonly Reader[]): readonly RolloutJob[] {
  const canaries = membersOf(cohort, readers);
  const merged = new Map<string, CanaryJob & { readonly app: string }>();
  for (const { app, jobs = [] } of canaries.sort((a, b) => Number(b.isOwnApp) - Number(a.isOwnApp))) {
    for (const job of jobs) {
      const key = JSON.stringify([app, job.name]);
      const known = merged.get(key)?.state ?? 'not-run';
      if (precedence.indexOf(job.state) >= precedence.indexOf(known)) merged.set(key, { app, ...job });
    }
  }
  const inState = (state: RolloutJob['state']): readonly RolloutJob[] =>
    [...merged.values()].filter((job) => job.state === state).map((job) => ({ ...job, state }));
  return [...inState('failed'), ...inState('not-run')].slice(0, jobsMax);
}
