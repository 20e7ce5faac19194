import { type StatusIssue } from '@conclave/center-api';
import { type ReactElement } from 'react';
import { useCutList } from '../../parts/cut-list.js';
import { useTexts } from '../../texts/texts.js';
import { IssueLine, issueKey } from './issue-line.js';
import { useStatus } from '../../data/status-queries.js';

const shownMax = 3;

interface Props {
  readonly env: string;
  readonly concerns: (issue: StatusIssue) => boolean;
}

/** Repeats errors of the status on a page that could otherwise look healthy. */
export function StatusErrors({ env, concerns }: Props): ReactElement | null {
  const { say } = useTexts();
  const { issues = [] } = useStatus().data?.envs.find((each) => each.env === env) ?? {};
  const errors = issues.filter((issue) => issue.severity === 'error' && concerns(issue));
  const { shown, more } = useCutList(errors, shownMax);
  if (errors.length === 0) return null;
  return (
    <section className="panel list" style={{ marginBottom: 16 }} aria-label={say('needsSomebody')}>
      {shown.map((issue, at) => (
        <IssueLine key={issueKey(issue, at)} env={env} issue={issue} />
      ))}
      {more && <div>{more}</div>}
    </section>
  );
}

/** Selects the issues of an app that name a release, except those that name only its namespace `shown`. */
export function aboutReleases(app: string, shown?: string): (issue: StatusIssue) => boolean {
  return (issue) => {
    const releases =
      issue.kind === 'release' ? [issue] : issue.kind === 'instances' ? issue.failedReleases : [];
    return issue.app === app && (releases ?? []).some((each) => each.app !== app || each.namespace !== shown);
  };
}
