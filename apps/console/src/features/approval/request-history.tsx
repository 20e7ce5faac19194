import { type ApprovalDecision, type ApprovalReview, type ApprovalStep } from '@conclave/center-api';
import { Link } from '@tanstack/react-router';
import { type ReactElement } from 'react';
import { PipelineRun } from '../../parts/author.js';
import { When } from '../../parts/when.js';
import { useTexts } from '../../texts/texts.js';

export const stepTexts = {
  requested: 'approvalRequestedBy',
  approved: 'approvalApprovedBy',
  rejected: 'approvalRejectedBy',
  withdrawn: 'approvalWithdrawnBy',
} as const;

/** A row for the request or for a decision, with its comment. */
export function StepRow({
  step: { state, by, at, comment },
}: {
  readonly step: ApprovalStep & Partial<Pick<ApprovalDecision, 'state'>>;
}): ReactElement {
  const { say } = useTexts();
  return (
    <div>
      <span className="grow">
        {say(stepTexts[state ?? 'requested'], { name: by.name })}
        <PipelineRun by={by} />
        {comment !== '' && say('colon') + comment}
      </span>
      <span className="small dim">
        <When at={at} />
      </span>
    </div>
  );
}

/** Warns the next approver that the same documents were rejected before. */
export function Rejections({
  review: { env, id, rejections = [] },
}: {
  readonly review: ApprovalReview;
}): ReactElement {
  const { say } = useTexts();
  return (
    <>
      {rejections.map(({ request, by, at, comment }) => (
        <p key={`${request} ${at}`} className="notice row">
          <span className="grow">
            {say('approvalRejectedBefore', { name: by.name })}
            {comment !== '' && say('colon') + comment}
          </span>
          {request !== id && (
            <Link className="link" to="/$env/-/approvals/$id" params={{ env, id: request }}>
              {say('approvalView')}
            </Link>
          )}
        </p>
      ))}
    </>
  );
}

/** The attempts before the current one, newest first. */
export function EarlierAttempts({
  review: { earlierAttempts = [] },
}: {
  readonly review: ApprovalReview;
}): ReactElement {
  const { say } = useTexts();
  return (
    <>
      {earlierAttempts.toReversed().map(({ number, requested, decisions, isApplied }) => (
        <div key={number} className="panel">
          <h2>{say('approvalAttempt', { number })}</h2>
          <div className="list">
            {[requested, ...decisions].map((step, at) => (
              <StepRow key={at} step={step} />
            ))}
            {isApplied && <div>{say('approvalUsed')}</div>}
          </div>
        </div>
      ))}
    </>
  );
}

/** Rows that link to the releases of an applied request. */
export function ReleaseLinks({
  review: { env, releases = [] },
}: {
  readonly review: ApprovalReview;
}): ReactElement {
  const { say } = useTexts();
  return (
    <>
      {releases.map(({ app, namespace, release }) => (
        <div key={`${app}/${namespace}`}>
          <Link
            className="link"
            to="/$env/$app/$namespace"
            params={{ env, app, namespace }}
            search={{ view: 'history', release }}
          >
            {say('approvalViewRelease', { number: release, name: `${app} / ${namespace}` })}
          </Link>
        </div>
      ))}
    </>
  );
}
