import {
  type ActivityEntry,
  type ApprovalDecision,
  type ApprovalRequest,
  type Approvals,
  type ApprovalState,
  decisionsOf,
} from '@conclave/center-api';
import { parseRef } from '@conclave/config-model';
import { Link } from '@tanstack/react-router';
import { type ReactElement } from 'react';
import { Author } from '../../parts/author.js';
import { When } from '../../parts/when.js';
import { stepTexts } from './request-history.js';
import { type Say, useTexts } from '../../texts/texts.js';

const actions = [
  'approval-requested',
  'approval-granted',
  'approval-rejected',
  'approval-withdrawn',
] as const;

export const tones: Readonly<Record<ApprovalState, string>> = {
  pending: 'warn',
  approved: 'good',
  rejected: 'bad',
  withdrawn: 'wait',
  used: 'good',
  outdated: 'wait',
};

export function RequestTitle({
  request: { kind, documents },
}: {
  readonly request: ApprovalRequest;
}): string {
  const { say } = useTexts();
  const name = documents.map(({ app, namespace }) => `${app} / ${namespace}`).join(say('comma'));
  return say(`approvalKind_${kind}`, { name });
}

/** Such as `Rejected by Bob: too high`. */
export function decisionText({ state, by, comment }: ApprovalDecision, say: Say): string {
  return say(stepTexts[state], { name: by.name }) + (comment && say('colon') + comment);
}

/** Rows for a list, such as "Needs attention". */
export function ApprovalLinks({
  approvals: { env, requests, unapproved },
}: {
  readonly approvals: Approvals;
}): ReactElement {
  const { say } = useTexts();
  return (
    <>
      {unapproved.map(({ app, namespace, release }) => (
        <Link
          key={`${app}/${namespace}`}
          to="/$env/$app/$namespace"
          params={{ env, app, namespace }}
          search={{ view: 'history' }}
        >
          <span className="dot bad" />
          <span className="grow">
            {say('approvalBypassed', { number: release, name: `${app} / ${namespace}` })}
          </span>
        </Link>
      ))}
      {requests.map((request) => (
        <Link key={request.id} to="/$env/-/approvals/$id" params={{ env, id: request.id }}>
          <span className={`dot ${tones[request.state]}`} />
          <span className="grow problem">
            <span>
              <RequestTitle request={request} /> · {say(`approvalState_${request.state}`)}
            </span>
            <span className="small dim">
              <Author by={request.requested.by} isInLink /> · <When at={request.requested.at} />
              {request.state === 'rejected' && ` · ${decisionText(decisionsOf(request).at(-1)!, say)}`}
            </span>
          </span>
        </Link>
      ))}
    </>
  );
}

export function isApprovalAction(action: string): action is (typeof actions)[number] {
  return actions.some((each) => each === action);
}

/** The sentence for an audit entry about a request. */
export function ApprovalAction({
  action,
  entry: { env = '', drafts = [], subject: id = '' },
}: {
  readonly action: (typeof actions)[number];
  readonly entry: ActivityEntry;
}): ReactElement {
  const { say } = useTexts();
  const name = drafts
    .map(parseRef)
    .map(({ app, namespace }) => `${app} / ${namespace}`)
    .join(say('comma'));
  return (
    <div className="cut">
      <Link to="/$env/-/approvals/$id" params={{ env, id }} data-line>
        {say(`action_${action}`, { name })}
      </Link>
    </div>
  );
}
