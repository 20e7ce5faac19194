import './approval.css';
import {
  type ApprovalReview,
  attemptsOf,
  decisionsOf,
  hiddenApp,
  isFailedRolloutOf,
} from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { useNavigate, useParams } from '@tanstack/react-router';
import { type ReactElement, useState } from 'react';
import { center, read } from '../../data/center.js';
import { releasePage } from '../../features/release/release-page-link.js';
import { useWrite } from '../../data/use-write.js';
import { StatusErrors } from '../../features/overview/status-errors.js';
import { Failure, Skeleton } from '../../parts/failure.js';
import { CommentField } from '../../parts/override-field.js';
import { DocumentDiffs, nameOf } from '../../parts/review.js';
import { ReasonButton, useDenial, useNeedsAll } from '../../parts/write-button.js';
import { PreflightResult } from '../../features/preflight/preflight-panel.js';
import { RestoreNoteList } from '../../features/restore/restore-preview.js';
import { type Say, useTexts } from '../../texts/texts.js';
import { exact } from '../../texts/time.js';
import { RequestTitle, tones } from '../../features/approval/approval-links.js';
import { reloadApprovals, reviewQuery } from '../../data/approval-queries.js';
import { DependentRequests } from '../../features/approval/draft-requests.js';
import {
  EarlierAttempts,
  Rejections,
  ReleaseLinks,
  StepRow,
} from '../../features/approval/request-history.js';

type Action = 'approve' | 'reject' | 'withdraw' | 'apply';

/** The last action is the primary one. */
const actionsIn: Partial<Record<ApprovalReview['state'], readonly Action[]>> = {
  pending: ['withdraw', 'reject', 'approve'],
  approved: ['withdraw', 'reject', 'apply'],
  rejected: ['withdraw'],
};

/** Shows exactly what a request would change, with the decisions that are possible now. */
export function ReviewPage(): ReactElement {
  const { say } = useTexts();
  const { env = '', id = '' } = useParams({ strict: false });
  const { data: review, error, isPending, refetch } = useQuery(reviewQuery(env, id));
  if (isPending) return <Skeleton />;
  if (review === undefined) return <Failure error={error} retry={() => void refetch()} />;
  const { state, diffs, effective, reach, preflightResult } = review;
  return (
    <>
      <div className="title">
        <div className="grow">
          <h1>
            <RequestTitle request={review} />
          </h1>
          <p>{say(state === 'pending' ? 'approvalPendingText' : 'approvalsText')}</p>
        </div>
        <span className={`chip ${tones[state]}`}>{say(`approvalState_${state}`)}</span>
      </div>
      {(state === 'pending' || state === 'approved') && review.kind !== 'trial' && (
        <>
          <StatusErrors env={env} concerns={(issue) => isFailedRolloutOf(issue, review.documents)} />
          <DependentRequests env={env} released={review.documents} />
        </>
      )}
      <Rejections review={review} />
      <div className="approval">
        <Terms review={review} />
        <div className="panel">
          <h2>{say('whatChanges')}</h2>
          {diffs.length === 0 && <div className="empty">{emptyText(review, say)}</div>}
          <DocumentDiffs
            documents={diffs}
            effective={effective}
            reach={reach}
            timedIn={review.state === 'pending' || review.state === 'approved' ? env : undefined}
          />
        </div>
        {review.restoreNotes !== undefined && <RestoreNoteList env={env} {...review.restoreNotes} />}
        {preflightResult !== undefined && (
          <PreflightResult title={say('approvalPreflight')} result={preflightResult} />
        )}
        <EarlierAttempts review={review} />
        <Actions key={id} review={review} />
      </div>
    </>
  );
}

function emptyText({ state, outdatedBy = [] }: ApprovalReview, say: Say): string {
  if (state === 'used') return say('approvalUsed');
  const causes = outdatedBy.map((each) =>
    say(`approvalOutdated_${each.change}`, { name: nameOf(each), by: each.by ?? '' }),
  );
  return [...(causes.length === 0 ? [say('approvalGone')] : causes), say('approvalNoCopy')].join(
    say('sentenceGap'),
  );
}

function Terms({ review }: { readonly review: ApprovalReview }): ReactElement {
  const { say, language } = useTexts();
  const { restore, requested, editors, documents, plan, target, preflight, allowMissingKeys } = review;
  const labels = Object.entries(plan?.labels ?? {})
    .map(([name, values]) => `${name}=${values.join('|')}`)
    .join(say('comma'));
  const acknowledged = preflight?.acknowledge
    ?.map((app) => (app === hiddenApp ? say('approvalHiddenApps') : app))
    .join(say('comma'));
  const terms = [
    editors.length > 0 && say('approvalEditedBy', { name: editors.join(say('comma')) }),
    restore && say('restoreRequested', { app: restore.app, time: exact(restore.at, language) }),
    ...(restore?.secrets ?? []).map(({ namespace, path }) =>
      say('restoreRequestedSecret', { namespace, path }),
    ),
    ...documents.map(
      ({ app, namespace, restores: number }) =>
        !restore && number && say('approvalRestoresOf', { number, name: `${app} / ${namespace}` }),
    ),
    target && say('approvalTarget', { name: `${target.app} / ${target.instance}` }),
    plan &&
      say('approvalPlan', {
        steps: plan.steps.join(', '),
        bake: plan.bakeMs / 1_000,
        deadline: plan.deadlineMs / 1_000,
      }),
    labels && say('approvalLabels', { labels }),
    plan?.manual && say('approvalManual'),
    preflight?.override && say('approvalOverride', { reason: preflight.override }),
    acknowledged && say('approvalAcknowledged', { name: acknowledged }),
    allowMissingKeys && say('approvalMissingKeys', { reason: allowMissingKeys }),
    review.policy?.rollBack === true && say('approvalRollsBack'),
    review.expectErrors && say('requestsExpected', { reason: review.expectErrors }),
    review.skipRollback && say('approvalSkipsRollback', { reason: review.skipRollback }),
    ...review.documents.map(({ secrets }) => secrets && say(`rollbackSecrets_${secrets}`)),
    review.includeAborted && say('approvalIncludesAborted'),
    ...review.diffs.map(
      ({ app, namespace, instances: count }) =>
        review.reach === undefined && say('approvalInstances', { name: `${app} / ${namespace}`, count }),
    ),
  ].filter((term): term is string => Boolean(term));
  return (
    <div className="panel">
      {review.earlierAttempts !== undefined && (
        <h2>{say('approvalAttempt', { number: attemptsOf(review).at(-1)!.number })}</h2>
      )}
      <div className="list">
        <StepRow step={requested} />
        {terms.map((term) => (
          <div key={term}>{term}</div>
        ))}
        {decisionsOf(review).map((decision, at) => (
          <StepRow key={at} step={decision} />
        ))}
        <ReleaseLinks review={review} />
      </div>
    </div>
  );
}

function labelOf(action: Action, { state, kind, reach, diffs }: ApprovalReview, say: Say): string {
  if (action === 'reject' && state === 'approved') return say('approval_revoke');
  if (action !== 'apply') return say(`approval_${action}`);
  // An instance can use several of the namespaces, so their counts cannot be added.
  const count = reach?.instances ?? (diffs.length === 1 ? diffs[0]?.instances : undefined);
  return kind === 'release' && count !== undefined
    ? say('releaseToInstances', { count })
    : say(`approvalApply_${kind}`);
}

function Actions({ review }: { readonly review: ApprovalReview }): ReactElement | null {
  const { say } = useTexts();
  const { env, kind, documents, requested, editors, state, cannotApprove } = review;
  const [comment, setComment] = useState('');
  const navigate = useNavigate();
  const { user = '', isAdministrator } = useQuery(read.session()).data ?? {};
  const scopes = documents.map((each) => ({ env, ...each }));
  const releaserDenial = useDenial(useNeedsAll('releaser', scopes));
  const editorDenial = useDenial(useNeedsAll('editor', scopes));
  const { mutate, isPending, error } = useWrite({
    mutationFn: async (action: Action) => {
      const { approvals } = center();
      if (action !== 'apply') return void (await approvals[action](review, { comment }));
      const result = await approvals.apply(review);
      const { app } = documents[0]!;
      if (kind === 'restore') await navigate({ to: '/$env/$app', params: { env, app } });
      else if (!('id' in result)) await navigate(releasePage(env, result.documents[0]!));
      else if (kind === 'rollout')
        await navigate({ to: '/$env/-/rollouts/$id', params: { env, id: result.id } });
      else await navigate({ to: '/$env/-/instances', params: { env } });
    },
    onSuccess: () => setComment(''),
    onSettled: reloadApprovals,
  });
  const isRequester = user === requested.by.name;
  const ownChange = isRequester || editors.includes(user) ? 'approvalOwn' : 'approvalLinked';
  const reasons: Partial<Record<Action, string>> = {
    ...(cannotApprove && { approve: say(cannotApprove === 'pipeline' ? 'approvalPipeline' : ownChange) }),
    ...(isRequester || isAdministrator === true ? {} : { withdraw: say('approvalNotOwn') }),
  };
  const actions = actionsIn[state];
  if (actions === undefined) return <Failure error={error} />;
  return (
    <>
      <Failure error={error} />
      <div className="panel row confirm">
        <CommentField label={say('approvalComment')} value={comment} set={setComment} />
        {actions.map((action) => (
          <ReasonButton
            key={action}
            className={action === actions.at(-1) ? 'button primary' : 'button'}
            reason={(action === 'withdraw' ? editorDenial : releaserDenial) ?? reasons[action]}
            disabled={isPending}
            onClick={() => mutate(action)}
          >
            {labelOf(action, review, say)}
          </ReasonButton>
        ))}
      </div>
    </>
  );
}
