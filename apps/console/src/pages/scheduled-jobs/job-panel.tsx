import { type RecordedRun, type ScheduledJobDetail } from '@conclave/center-api';
import { type ReactElement } from 'react';
import { scopeText } from '../../features/coordination/claim-parts.js';
import { useJob } from '../../data/coordination-queries.js';
import { Failure, Skeleton } from '../../parts/failure.js';
import { SidePanel, type Step } from '../../parts/side-panel.js';
import { type Language, useTexts } from '../../texts/texts.js';
import { clock } from '../../texts/time.js';
import { JobActions } from './job-actions.js';
import { nextText, problemText, Schedule, StateChip } from '../../features/scheduled-jobs/job-parts.js';

interface Props {
  readonly id: string;
  readonly step: Step;
  readonly close: () => void;
}

/** Shows one job with its runs. */
export function JobPanel({ id, step, close }: Props): ReactElement {
  const { say } = useTexts();
  const { data: job, error, isPending } = useJob(id);
  const labels = { previous: say('namesPrevious'), next: say('namesNext') };
  return (
    <SidePanel title={job?.name ?? id} labels={labels} step={step} close={close}>
      <Failure error={error} />
      {isPending && <Skeleton rows={3} />}
      {job !== undefined && (
        <>
          <div className="body job-summary">
            {job.isUnreadable === true ? (
              <p className="notice">{say('jobUnreadableHint')}</p>
            ) : (
              <Facts job={job} />
            )}
            <JobActions key={id} job={job} onRemoved={close} />
          </div>
          <div className="body queue-part">
            <h2>{say('jobRuns')}</h2>
            {job.runs.length === 0 && <p className="dim">{say('jobNoRuns')}</p>}
            {job.runs.map((run, at) => (
              <Run key={at} run={run} />
            ))}
          </div>
        </>
      )}
    </SidePanel>
  );
}

function Facts({ job }: { readonly job: ScheduledJobDetail }): ReactElement {
  const { say, language } = useTexts();
  const timeOf = (run: RecordedRun | undefined): string => (run ? clock(run.at, language) : say('jobNone'));
  return (
    <>
      {job.problem && <p className="notice bad">{problemText(job.problem, say, language)}</p>}
      <dl className="facts">
        <dt>{say('nameScope')}</dt>
        <dd>{scopeText(job.scope, say)}</dd>
        <dt>{say('jobSchedule')}</dt>
        <dd>
          <Schedule job={job} />
        </dd>
        <dt>{say('jobNext')}</dt>
        <dd>{nextText(job, say, language)}</dd>
        <dt>{say('jobLastSuccess')}</dt>
        <dd>{timeOf(job.lastSuccess)}</dd>
        <dt>{say('jobLastFailure')}</dt>
        <dd>
          {timeOf(job.lastFailure)} <span className="mono dim">{job.lastFailure?.error}</span>
        </dd>
      </dl>
    </>
  );
}

function Run({ run }: { readonly run: RecordedRun }): ReactElement {
  const { say, language } = useTexts();
  const { state, at, until, count, durationMs, instance, releases = [], error, trigger, by = '' } = run;
  const time = until === undefined ? undefined : clock(until, language);
  const notes = [
    time !== undefined &&
      (count === undefined ? say('jobManyTimes', { time }) : say('jobTimes', { times: count, time })),
    error,
    trigger && (trigger === 'request' ? say('jobRequestedBy', { name: by }) : say('jobCaughtUp')),
    instance,
    ...releases.map(({ name, release, isGray }) =>
      isGray === true ? say('jobGrayRelease', { release: `${name} ${release}` }) : `${name} ${release}`,
    ),
  ];
  return (
    <div className="job-run">
      <div className="row">
        <time className="grow" dateTime={new Date(at).toISOString()} title={new Date(at).toISOString()}>
          {clock(at, language)}
        </time>
        {durationMs !== undefined && <span className="dim">{durationText(durationMs, language)}</span>}
        <StateChip state={state} />
      </div>
      <div className="small dim">{notes.filter(Boolean).join(' · ')}</div>
    </div>
  );
}

function durationText(ms: number, language: Language): string {
  const [unit, length] =
    ms < 1_000 ? ['millisecond', 1] : ms < 120_000 ? ['second', 1_000] : ['minute', 60_000];
  return new Intl.NumberFormat(language, { style: 'unit', unit, maximumFractionDigits: 1 }).format(
    ms / length,
  );
}
