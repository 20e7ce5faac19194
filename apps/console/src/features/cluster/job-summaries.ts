import { type JobFailure, type JobName, type JobStatus } from '@conclave/center-api';

export interface MemberFailure extends JobFailure {
  readonly member: string | undefined;
}

/** One job across all members. */
export interface JobSummary {
  readonly name: JobName;
  readonly state: JobStatus['state'];
  /** The members that are in `state`. Empty for a standalone config center. */
  readonly members: readonly string[];
  readonly lastSuccessAt: number | undefined;
  /** The last failure of each member on which the job is failing; otherwise only the most recent one. */
  readonly failures: readonly MemberFailure[];
}

/** The first state that any member reports is the job's. So a member on standby does not hide the elected one. */
const precedence = ['failing', 'ok', 'idle', 'standby'] as const;

/** Returns one summary per job. Failing jobs come first, and the others keep the center's order. */
export function summarizeJobs(jobs: readonly JobStatus[] = []): readonly JobSummary[] {
  return [...new Set(jobs.map(({ name }) => name))]
    .map((name) =>
      summarize(
        name,
        jobs.filter((job) => job.name === name),
      ),
    )
    .sort((a, b) => Number(isFailing(b)) - Number(isFailing(a)));
}

export function isFailing({ state }: JobSummary): boolean {
  return state === 'failing';
}

function summarize(name: JobName, statuses: readonly JobStatus[]): JobSummary {
  const state = precedence.find((each) => statuses.some((job) => job.state === each)) ?? 'idle';
  const inState = statuses.filter((job) => job.state === state);
  const successes = statuses.flatMap(({ lastSuccessAt }) => lastSuccessAt ?? []);
  return {
    name,
    state,
    members: inState.flatMap(({ member }) => member ?? []),
    lastSuccessAt: successes.length === 0 ? undefined : Math.max(...successes),
    failures: state === 'failing' ? failuresOf(inState) : newest(failuresOf(statuses)),
  };
}

function failuresOf(statuses: readonly JobStatus[]): readonly MemberFailure[] {
  return statuses.flatMap(({ member, lastFailure }) => (lastFailure ? [{ ...lastFailure, member }] : []));
}

function newest(failures: readonly MemberFailure[]): readonly MemberFailure[] {
  return [...failures].sort((a, b) => b.at - a.at).slice(0, 1);
}
