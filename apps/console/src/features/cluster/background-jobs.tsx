import { type JobName } from '@conclave/center-api';
import { When } from '../../parts/when.js';
import { jobsEn } from '../../texts/jobs.js';
import { type Say, useTexts } from '../../texts/texts.js';
import { isFailing, type JobSummary, type MemberFailure } from './job-summaries.js';

const tones = { failing: 'bad', ok: 'good', idle: '', standby: '' } as const;

/** During an upgrade, a newer member can report a job that this console has no texts for. */
function isKnown(name: JobName): boolean {
  return `job_${name}` in jobsEn;
}

function titleOf(name: JobName, say: Say): string {
  return isKnown(name) ? say(`job_${name}`) : name;
}

export function BackgroundJobs({ jobs }: { readonly jobs: readonly JobSummary[] }) {
  const { say } = useTexts();
  if (jobs.length === 0) return null;
  return (
    <section aria-label={say('backgroundJobs')}>
      <h2 className="section">{say('backgroundJobs')}</h2>
      <div className="sheet stacked jobs">
        <table>
          <thead>
            <tr>
              <th style={{ width: '34%' }}>{say('job')}</th>
              <th style={{ width: '17%' }}>{say('state')}</th>
              <th style={{ width: '16%' }}>{say('jobLastSuccess')}</th>
              <th>{say('jobLastFailure')}</th>
            </tr>
          </thead>
          <tbody>
            {jobs.map((job) => (
              <JobRow key={job.name} job={job} />
            ))}
          </tbody>
        </table>
      </div>
    </section>
  );
}

function JobRow({ job }: { readonly job: JobSummary }) {
  const { say } = useTexts();
  const { name, state, members, lastSuccessAt, failures } = job;
  const none = <span className="dim">{say('jobNone')}</span>;
  return (
    <tr className={isFailing(job) ? 'wrong' : undefined}>
      <td>
        {titleOf(name, say)}
        {isKnown(name) && <div className="small dim">{say(`jobPurpose_${name}`)}</div>}
      </td>
      <td>
        <span className={`chip ${tones[state]}`}>{say(`jobState_${state}`)}</span>{' '}
        <span className="small dim">
          {members.length > 1 ? say('jobMembers', { members: members.length }) : members[0]}
        </span>
      </td>
      <td data-label={say('jobLastSuccess')}>
        {lastSuccessAt === undefined ? none : <When at={lastSuccessAt} />}
      </td>
      <td data-label={say('jobLastFailure')}>
        <div className="failures">
          {failures.length === 0 && none}
          {failures.map((failure) => (
            <LastFailure key={failure.member ?? ''} failure={failure} />
          ))}
        </div>
      </td>
    </tr>
  );
}

function LastFailure({ failure: { at, member, kind, message } }: { readonly failure: MemberFailure }) {
  const { say } = useTexts();
  return (
    <div>
      <When at={at} />
      {member !== undefined && ` · ${member}`}
      <div className="small dim">{message ?? say(`jobFailure_${kind}`)}</div>
    </div>
  );
}

/** One problem for all failing jobs, because a store outage makes most of them fail together. */
export function FailingJobs({ jobs }: { readonly jobs: readonly JobSummary[] }) {
  const { say } = useTexts();
  const names = jobs.map(({ name, members }) => {
    const job = titleOf(name, say);
    return members.length === 0
      ? job
      : say('jobOnMembers', { job, members: members.join(say('listSeparator')) });
  });
  return (
    <span className="grow problem">
      <strong>{say('jobsFailing', { count: jobs.length, jobs: names.join(say('comma')) })}</strong>
      <span className="dim">{say('jobsFailingRemedy')}</span>
    </span>
  );
}
