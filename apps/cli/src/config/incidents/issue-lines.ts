import {
  type ApprovalStep,
  type InstancesIssue,
  type Queue,
  type ReleaseIssue,
  type StatusIssue,
  type StoreIssue,
} from '@conclave/center-api';
import { objectName, refText } from '@conclave/config-model';
import { visible } from '../../table.js';
import { type WallClock } from '../../terminal.js';
import { counted, namesText } from '../base/changes.js';
import { clusterProblemText } from './cluster-problem-text.js';
import { summaryLine } from '../releasing/rollout-lines.js';
import { exactTime } from '../base/times.js';

const releaseStates: Readonly<Record<ReleaseIssue['state'], string>> = {
  failed: 'failed on',
  rejected: 'is rejected by',
  pending: 'is pending on',
  'restart-needed': 'awaits a restart of',
};

const unknownKind = 'upgrade the CLI to see this issue, or pass --output json';

/** The severity, the app and a description. */
export function issueCells(issue: StatusIssue, clock: WallClock): readonly string[] {
  return [issue.severity, issue.app ?? '-', issueText(issue, clock)];
}

function issueText(issue: StatusIssue, clock: WallClock): string {
  const { kind, app = '' } = issue;
  switch (issue.kind) {
    case 'instances':
      return instancesText(issue);
    case 'release':
      return `${refText(issue)} release ${issue.release} ${releaseText(issue)}`;
    case 'election': {
      const { name, state, reason } = issue.election;
      const problem =
        state === 'leading'
          ? `leads ${name} without a standby, although`
          : `has yielded the leadership of ${name}, because`;
      return `${issue.instance} ${problem} ${reason}; check its log`;
    }
    case 'draft': {
      const draft = `the draft of ${refText({ app, namespace: issue.namespace })}`;
      return issue.conflicts === undefined
        ? `${draft} is unreleased since ${exactTime(issue.savedAt, clock)}`
        : `${draft} has ${counted(issue.conflicts, 'conflict')} with a newer release; see \`conclave config diff\``;
    }
    case 'request': {
      const { id, kind: change, state, documents, requested } = issue.request;
      const names = documents.map(refText).join(', ');
      return `request ${id} by ${requested.by.name} ${state === 'pending' ? 'awaits approval' : 'is approved but not applied'}: ${change} of ${names}`;
    }
    case 'rejected-request': {
      const { id, documents, decided } = issue.request;
      return `request ${id} for ${documents.map(refText).join(', ')} was ${rejectionText(decided)}; change or discard the draft`;
    }
    case 'unapproved':
      return `${refText(issue.release)} release ${issue.release.release} bypassed approval`;
    case 'emergency':
      return `emergency restore ${issue.emergency.id} by ${issue.emergency.restored.by.name} awaits a review`;
    case 'rollout':
      return `rollout ${summaryLine(issue.rollout)}`;
    case 'link':
      return `${issue.link.app} extends the private namespace ${refText(issue.link.base)}: ${issue.link.decision ?? 'awaits a decision'}`;
    case 'logins':
      return `${counted(issue.logins.count, 'rejected login')} with token ${issue.logins.token}`;
    case 'lock':
      return lockText(issue.lock, clock);
    case 'job': {
      const { name, problem } = issue.job;
      return `job ${name}${problem ? `: ${problem.kind}, run of ${exactTime(problem.at, clock)}` : ''}`;
    }
    default:
      return `${kind}: ${unknownKind}`;
  }
}

export function rejectionText(decided: ApprovalStep | undefined): string {
  return visible(`rejected by ${decided?.by.name}${decided?.comment ? `: ${decided.comment}` : ''}`);
}

export function storeIssueText(issue: StoreIssue): string {
  switch (issue.kind) {
    case 'cluster':
      return clusterProblemText(issue.problem);
    case 'background-job':
      return `failing: ${[...new Set(issue.jobs.map(({ name }) => name))].join(', ')}`;
    case 'webhook':
      return `${issue.name}: ${issue.delivery.state}`;
    case 'purge':
      return `${objectName(issue.object)} is deleted but still in use`;
    default:
      return unknownKind;
  }
}

function releaseText({ state, cause, count }: ReleaseIssue): string {
  if (cause === 'starts') return `has failed ${counted(count, 'start')}, and none has succeeded`;
  if (cause === 'observed') return 'has failed, and is still current';
  return `${releaseStates[state]} ${counted(count, 'instance')}`;
}

function instancesText({
  state,
  count,
  instances,
  reasons,
  isAppDown,
  failedReleases = [],
}: InstancesIssue): string {
  const releases = failedReleases.map((each) => `${refText(each)} release ${each.release}`).join(', ');
  return (
    `${counted(count, 'instance')} ${state === 'from-cache' ? 'running from cache' : state} (${namesText(instances, count)})` +
    (state === 'unsupported' ? '; upgrade @conclave/client' : '') +
    (isAppDown === true ? ', and none is running' : '') +
    `${releases && ` after ${releases}`}${reasons.length === 0 ? '' : `: ${reasons.join('; ')}`}`
  );
}

function lockText({ name, waiterCount, claims: [holder] }: Queue, clock: WallClock): string {
  const client = holder?.instance?.instance ?? (holder?.value || 'an unidentified client');
  const since = holder
    ? ` ${holder.since.isStartObserved ? '' : 'at least '}since ${exactTime(holder.since.at, clock)}`
    : '';
  return `lock ${name} is held by ${client}${since}, with ${counted(waiterCount, 'waiter')}`;
}
