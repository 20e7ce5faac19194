import { type ScheduledJob } from '@conclave/center-api';
import { Link } from '@tanstack/react-router';
import { type ReactElement } from 'react';
import { scopeText } from '../../features/coordination/claim-parts.js';
import { useJobs, usePageScope } from '../../data/coordination-queries.js';
import { NamesFrame } from '../../features/coordination/names-frame.js';
import { useNamesSearch } from '../../data/names-search.js';
import { useStepKeys } from '../../parts/use-step-keys.js';
import { LongTable } from '../../parts/long-table.js';
import { type Step } from '../../parts/side-panel.js';
import { useTexts } from '../../texts/texts.js';
import { clock } from '../../texts/time.js';
import { JobPanel } from './job-panel.js';
import { nextText, Schedule, StateChip } from '../../features/scheduled-jobs/job-parts.js';

export function JobsPage(): ReactElement {
  const { search, go } = useNamesSearch();
  const { open } = search;
  const result = useJobs(usePageScope(), search);
  const jobs = result.data?.items ?? [];
  const step: Step = (by) => {
    const next = jobs[jobs.findIndex(({ id }) => id === open) + by];
    return next === undefined ? undefined : () => go({ open: next.id });
  };
  const close = (): void => go({ open: undefined });
  useStepKeys(open === undefined ? undefined : step, close);
  const panel = open !== undefined && <JobPanel id={open} step={step} close={close} />;
  return (
    <NamesFrame page="jobs" result={result} panel={panel}>
      <LongTable
        rows={jobs}
        keyOf={({ id }) => id}
        chosen={open}
        open={({ id }) => go({ open: id })}
        head={<Head isNarrow={open !== undefined} />}
      >
        {(job) => <Cells job={job} />}
      </LongTable>
    </NamesFrame>
  );
}

function Head({ isNarrow }: { readonly isNarrow: boolean }): ReactElement {
  const { say } = useTexts();
  return (
    <>
      <th>{say('nameColumn')}</th>
      <th className="wide" style={{ width: 120 }}>
        {say('nameScope')}
      </th>
      {!isNarrow && (
        <>
          <th className="claim-detail">{say('jobSchedule')}</th>
          <th className="wide" style={{ width: 232 }}>
            {say('jobNext')}
          </th>
        </>
      )}
      <th>{say('jobLastOutcome')}</th>
    </>
  );
}

function Cells({ job }: { readonly job: ScheduledJob }): ReactElement {
  const { say, language } = useTexts();
  const { search } = useNamesSearch();
  const { id, name, scope, schedule, problem, lastRun } = job;
  const state = problem?.kind ?? lastRun?.state;
  const at = problem?.at ?? lastRun?.until ?? lastRun?.at;
  return (
    <>
      <td title={name}>
        <Link className="mono" to="." search={{ ...search, open: id }} replace data-line>
          {name}
        </Link>
      </td>
      <td className="wide dim" title={scopeText(scope, say)}>
        {scopeText(scope, say)}
      </td>
      {search.open === undefined && (
        <>
          <td className="claim-detail" title={schedule && `${schedule.expression} ${schedule.timeZone}`}>
            <Schedule job={job} />
          </td>
          <td className="wide dim">{nextText(job, say, language)}</td>
        </>
      )}
      <td>
        {job.isUnreadable === true && <span className="chip warn">{say('jobUnreadable')}</span>}
        {state !== undefined && <StateChip state={state} />}{' '}
        {at !== undefined && <span className="dim">{clock(at, language)}</span>}
      </td>
    </>
  );
}
