import { type ActivityEntry, type ScheduledJob } from '@conclave/center-api';
import { Link } from '@tanstack/react-router';
import { type ReactElement } from 'react';
import { scopeText } from '../coordination/claim-parts.js';
import { useTexts } from '../../texts/texts.js';
import { problemText, stateText, toneOf } from './job-parts.js';

const jobActions = ['job-run-requested', 'job-removed', 'job-unhealthy', 'job-recovered'] as const;

export function isJobAction(action: string): action is (typeof jobActions)[number] {
  return jobActions.some((each) => each === action);
}

interface ActionProps {
  readonly env: string;
  readonly action: (typeof jobActions)[number];
  readonly entry: ActivityEntry;
}

/** The audit sentence for a scheduled job, linked to the list. */
export function JobAction({ env, action, entry }: ActionProps): ReactElement {
  const { say } = useTexts();
  const { app, subject = '', detail, reason = 'recovered' } = entry;
  const name = app === undefined ? subject : `${app} / ${subject}`;
  const isEvent = action === 'job-unhealthy' || action === 'job-recovered';
  const count = isEvent ? Number(detail) : 1;
  const search = entry.env === undefined || count > 1 ? {} : { filter: subject };
  return (
    <div className="cut">
      <Link to="/$env/-/jobs" params={{ env: entry.env ?? env }} search={search} data-line>
        {isEvent
          ? say('jobEvent', { count, name, state: stateText(reason, say) })
          : say(`action_${action}`, { name })}
      </Link>
    </div>
  );
}

/** A row for a job that needs attention. */
export function JobProblemLine({
  env,
  job: { id, name, scope, problem },
}: {
  readonly env: string;
  readonly job: ScheduledJob;
}): ReactElement | undefined {
  const { say, language } = useTexts();
  return (
    problem && (
      <Link to="/$env/-/jobs" params={{ env }} search={{ open: id }}>
        <span className={`dot ${toneOf(problem.kind)}`} />
        <span className="grow problem">
          {say('jobAttention', {
            name: `${scopeText(scope, say)} / ${name}`,
            problem: problemText(problem, say, language),
          })}
        </span>
      </Link>
    )
  );
}
