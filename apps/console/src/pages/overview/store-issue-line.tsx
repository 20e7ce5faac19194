import { attemptResult, type StoreIssue } from '@conclave/center-api';
import { objectName } from '@conclave/config-model';
import { Link } from '@tanstack/react-router';
import { type ReactNode } from 'react';
import { FailingJobs } from '../../features/cluster/background-jobs.js';
import { summarizeJobs } from '../../features/cluster/job-summaries.js';
import { Problem } from '../../features/cluster/problem.js';
import { useTexts } from '../../texts/texts.js';
import { toneOfIssues } from '../../data/status-queries.js';

const pages = {
  cluster: '/-/cluster',
  'background-job': '/-/cluster',
  webhook: '/-/webhooks',
  purge: '/-/deleted',
} as const satisfies Record<StoreIssue['kind'], string>;

interface Props {
  readonly issue: StoreIssue;
}

/** A row of "Needs attention" that belongs to no environment. */
export function StoreIssueLine({ issue }: Props): ReactNode {
  return (
    <Link to={pages[issue.kind]}>
      <span className={`dot ${toneOfIssues([issue])}`} />
      <Description issue={issue} />
    </Link>
  );
}

function Description({ issue }: Props): ReactNode {
  const { say } = useTexts();
  switch (issue.kind) {
    case 'cluster':
      return <Problem problem={issue.problem} />;
    case 'background-job':
      return <FailingJobs jobs={summarizeJobs(issue.jobs)} />;
    case 'webhook': {
      const { isStopped, lastAttempt } = issue.delivery;
      const values = { name: issue.name, result: attemptResult(lastAttempt) };
      return (
        <span className="grow">{say(isStopped ? 'webhookStoppedNotice' : 'webhookFailing', values)}</span>
      );
    }
    case 'purge': {
      const values = { kind: say(`object_${issue.object.kind}`), name: objectName(issue.object) };
      return <span className="grow">{say('deletedButUsed', values)}</span>;
    }
  }
}
