import { type InstancesIssue, type Queue, type ReleaseIssue, type StatusIssue } from '@conclave/center-api';
import { Link } from '@tanstack/react-router';
import { type ReactElement, type ReactNode } from 'react';
import { useAgo } from '../../parts/use-time-text.js';
import { ApprovalLinks } from '../approval/approval-links.js';
import { claimantText, scopeText, sinceText } from '../coordination/claim-parts.js';
import { InstancesLine, LoginLine } from '../home/fleet-lines.js';
import { releasePage } from '../release/release-page-link.js';
import { EmergencyLine } from '../restore/emergency-review.js';
import { RolloutLinks } from '../rollout/rollout-links.js';
import { JobProblemLine } from '../scheduled-jobs/job-links.js';
import { LinkLines } from '../sharing/private-links.js';
import { useTexts } from '../../texts/texts.js';
import { toneOfIssues } from '../../data/status-queries.js';

const releaseTexts = {
  failed: 'outcomeFailing',
  rejected: 'rejectedBy',
  pending: 'behind',
  'restart-needed': 'restartAttention',
} as const satisfies Record<ReleaseIssue['state'], string>;

interface Props {
  readonly env: string;
  readonly issue: StatusIssue;
}

/** One row of "Needs attention". */
export function IssueLine({ env, issue }: Props): ReactNode {
  const { app = '' } = issue;
  const approvals = { env, isProtected: true, requests: [], unapproved: [] };
  switch (issue.kind) {
    case 'instances':
      return <Instances env={env} app={app} issue={issue} />;
    case 'election':
      return <FailedLeader env={env} issue={issue} />;
    case 'release':
    case 'draft':
      return <Namespace env={env} issue={issue} />;
    case 'request':
    case 'rejected-request':
      return <ApprovalLinks approvals={{ ...approvals, requests: [issue.request] }} />;
    case 'unapproved':
      return <ApprovalLinks approvals={{ ...approvals, unapproved: [issue.release] }} />;
    case 'emergency':
      return <EmergencyLine emergency={issue.emergency} />;
    case 'rollout':
      return <RolloutLinks rollouts={[issue.rollout]} />;
    case 'link':
      return <LinkLines links={[issue.link]} />;
    case 'logins':
      return <LoginLine {...issue.logins} />;
    case 'lock':
      return <LongHeldLock env={env} lock={issue.lock} />;
    case 'job':
      return <JobProblemLine env={env} job={issue.job} />;
  }
}

/** Rows with a dialog or a pending decision must keep their state when the list changes. */
export function issueKey(issue: StatusIssue, at: number): string {
  if (issue.kind === 'emergency') return issue.emergency.id;
  return issue.kind === 'link' ? JSON.stringify([issue.link.base, issue.link.app]) : String(at);
}

function FailedLeader({
  env,
  issue,
}: {
  readonly env: string;
  readonly issue: Extract<StatusIssue, { kind: 'election' }>;
}): ReactElement {
  const { say } = useTexts();
  const { app = '', instance, election } = issue;
  return (
    <Link to="/$env/$app/-/instances" params={{ env, app }} search={{ open: `${app}/${instance}` }}>
      <span className={`dot ${toneOfIssues([issue])}`} />
      <span className="grow problem">
        <span>{say(`failedElection_${election.state}`, { name: election.name })}</span>
        <span className="small dim">{[app, instance, election.reason].join(' · ')}</span>
      </span>
    </Link>
  );
}

function Instances({
  env,
  app,
  issue,
}: {
  readonly env: string;
  readonly app: string;
  readonly issue: InstancesIssue;
}): ReactElement {
  const { say } = useTexts();
  const notes = issue.failedReleases?.map((each) =>
    say('outcomeFailing', { count: each.count, name: `${each.app} / ${each.namespace}` }),
  );
  return <InstancesLine env={env} app={app} group={issue} notes={notes ?? []} />;
}

function Namespace({
  env,
  issue,
}: Props & { readonly issue: { readonly kind: 'release' | 'draft' } }): ReactElement {
  const { say } = useTexts();
  const savedAgo = useAgo(issue.kind === 'draft' ? issue.savedAt : undefined);
  const { app = '', namespace } = issue;
  const name = `${app} / ${namespace}`;
  return (
    <Link
      {...(issue.kind === 'draft'
        ? { to: '/$env/$app/$namespace', params: { env, app, namespace } }
        : releasePage(env, issue))}
    >
      <span className={`dot ${toneOfIssues([issue])}`} />
      <span className="grow problem">
        {issue.kind === 'draft'
          ? say(issue.conflicts === undefined ? 'draftWaits' : 'draftConflicts', {
              name,
              time: savedAgo,
            })
          : say(issue.cause === undefined ? releaseTexts[issue.state] : `releaseFailure_${issue.cause}`, {
              name,
              number: issue.release,
              count: issue.count,
            })}
      </span>
    </Link>
  );
}

function LongHeldLock({ env, lock }: { readonly env: string; readonly lock: Queue }): ReactElement {
  const { say, language } = useTexts();
  const {
    id,
    scope,
    waiterCount: count,
    claims: [holder],
  } = lock;
  const name = `${scopeText(scope, say)} / ${lock.name}`;
  const since = holder === undefined ? '' : sinceText(holder.since, say, language);
  return (
    <Link to="/$env/-/locks" params={{ env }} search={{ ...(count > 0 && { contended: true }), open: id }}>
      <span className={`dot ${count > 0 ? 'warn' : 'wait'}`} />
      <span className="grow problem">
        <span>{say(count > 0 ? 'lockLongHeld' : 'lockLongHeldAlone', { name, count, since })}</span>
        {holder && <span className="small dim">{claimantText(holder, say)}</span>}
      </span>
    </Link>
  );
}
