import '../../features/rollout/rollout.css';
import {
  hasLeftDrafts,
  hasRemainingBake,
  isRequestSignal,
  type PromoteRollout,
  type Rollout,
  type RolloutCanary,
} from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { Link, useParams } from '@tanstack/react-router';
import { type ReactElement, useState } from 'react';
import { useWrite } from '../../data/use-write.js';
import { DependentRequests } from '../../features/approval/draft-requests.js';
import { center } from '../../data/center.js';
import { Ask } from '../../parts/ask.js';
import { Author } from '../../parts/author.js';
import { ErrorText, Failure, Skeleton } from '../../parts/failure.js';
import { MoreInstances, useCutList } from '../../parts/cut-list.js';
import { OverrideField } from '../../parts/override-field.js';
import { When } from '../../parts/when.js';
import { ReasonButton, useNeedsAll, WriteButton } from '../../parts/write-button.js';
import { isPreflightFailure } from '../../features/preflight/use-preflight.js';
import { releasePage } from '../../features/release/release-page-link.js';
import { Report, ResultPanel } from '../../features/report/report-panels.js';
import { isMissingKeys } from '../../features/secrets/missing-keys.js';
import { pathText } from '../../parts/path-text.js';
import { type Say, useTexts } from '../../texts/texts.js';
import { FrozenDrafts } from './frozen-drafts.js';
import { RolloutChanges } from './rollout-changes.js';
import { RolloutEvidence } from './rollout-evidence.js';
import { hasFrozenContent, isActive, reloadRollouts, rolloutQuery } from '../../data/rollout-queries.js';
import { namesOf, RolloutState, tones } from '../../features/rollout/rollout-state.js';

const remainingMax = 3;

const canaryTones = {
  healthy: '',
  pending: 'wait',
  stopping: 'warn',
  absent: 'warn',
  rejected: 'bad',
  unhealthy: 'bad',
} as const;

/** The live view of one rollout, with its controls. */
export function RolloutPage() {
  const { say } = useTexts();
  const { env = '', id = '' } = useParams({ strict: false });
  const { data: rollout, error, isPending, refetch } = useQuery(rolloutQuery(env, id));
  if (isPending) return <Skeleton />;
  if (rollout === undefined) return <Failure error={error} retry={() => void refetch()} />;
  const { by, approvedBy, startedAt, comment } = rollout;
  return (
    <>
      <div className="title">
        <div className="grow rollout-wrap">
          <h1>{say('rolloutOf', { name: namesOf(rollout, say) })}</h1>
          <p>
            <Author by={by} /> · <When at={startedAt} /> · <span className="mono">{id}</span>
            {approvedBy !== undefined && ` · ${say('approvalApprovedBy', { name: approvedBy })}`}
            {comment !== '' && ` · ${comment}`}
          </p>
        </div>
      </div>
      <Failure error={error} retry={() => void refetch()} />
      {isActive(rollout) && <DependentRequests env={env} released={rollout.documents} />}
      <Report>
        <RolloutChanges rollout={rollout} />
        <Result rollout={rollout} />
        <FrozenDrafts rollout={rollout} />
        <RolloutEvidence rollout={rollout} />
        <div className="rollout-panels">
          <Steps rollout={rollout} />
          {isActive(rollout) && <Canaries rollout={rollout} />}
        </div>
      </Report>
    </>
  );
}

function Result({ rollout }: { readonly rollout: Rollout }): ReactElement {
  const { say } = useTexts();
  const { state, reason, plan, remaining } = rollout;
  return (
    <ResultPanel tone={tones[state]} sentence={<RolloutState rollout={rollout} />}>
      {state === 'aborted' && <p className="dim">{abortedText(rollout, say)}</p>}
      {state === 'promoted' && hasRemainingBake(rollout) && (
        <p className="dim">{skippedText(rollout, say)}</p>
      )}
      {remaining !== undefined && <Remaining env={rollout.env} {...remaining} />}
      {isActive(rollout) && <p className="dim">{say('rolloutNotReleased')}</p>}
      {state === 'paused' && isRequestSignal(reason?.code) && (
        <p>{say('requestsDecide', { seconds: plan.deadlineMs / 1_000 })}</p>
      )}
      {isActive(rollout) ? <Controls rollout={rollout} /> : <ResultLinks rollout={rollout} />}
    </ResultPanel>
  );
}

/** Where the changes are now: in their releases, or back in the drafts. */
function ResultLinks({ rollout: { env, state, documents } }: { readonly rollout: Rollout }): ReactElement {
  const { say } = useTexts();
  const isPromoted = state === 'promoted';
  // Frozen content has its own link.
  const linked = documents.filter(
    ({ paths, frozen, notInDraft }) => frozen === undefined && notInDraft?.length !== paths.length,
  );
  return (
    <div className="row rollout-links">
      {linked.map(({ app, namespace, release }) => (
        <Link
          key={`${app}/${namespace}`}
          className="button"
          {...(isPromoted
            ? releasePage(env, { app, namespace, release })
            : { to: '/$env/$app/$namespace', params: { env, app, namespace } })}
        >
          {isPromoted
            ? say('releasedTitle', { number: release, name: namespace })
            : say('rolloutOpenDraftOf', { name: namespace })}
        </Link>
      ))}
    </div>
  );
}

function skippedText({ plan, step, bakedMs }: Rollout, say: Say): string {
  return say('rolloutSkippedRest', {
    step: step + 1,
    steps: plan.steps.length,
    baked: Math.floor(bakedMs / 1_000),
    total: plan.bakeMs / 1_000,
  });
}

function abortedText(rollout: Rollout, say: Say): string {
  if (hasLeftDrafts(rollout)) return say('rolloutReplaced');
  const missing = rollout.documents.flatMap(({ notInDraft = [] }) => notInDraft);
  const paths = missing.map((path) => pathText(path) || say('abortedDocument')).join(say('listSeparator'));
  return [
    say(
      hasFrozenContent(rollout)
        ? 'rolloutNotRestored'
        : missing.length === 0
          ? 'rolloutRestored'
          : 'rolloutPartlyRestored',
      { paths },
    ),
    ...(rollout.reason?.code === 'user' ? [] : [say('rolloutWithheld')]),
  ].join(say('sentenceGap'));
}

function Remaining({
  env,
  count,
  instances,
}: Pick<Rollout, 'env'> & NonNullable<Rollout['remaining']>): ReactElement {
  const { say } = useTexts();
  const { shown, more } = useCutList(instances, remainingMax);
  const names = shown.map(({ instance }) => instance).join(say('listSeparator')) || say('rolloutOtherApps');
  const unnamed = count - instances.length;
  return (
    <p>
      {say('rolloutRemaining', { count, names })}{' '}
      {more ?? (shown.length > 0 && unnamed > 0 && <MoreInstances env={env} count={unnamed} />)}
    </p>
  );
}

/** An action, or a promotion with overrides. */
type Control = 'pause' | 'resume' | 'promote' | 'abort' | PromoteRollout;

function Controls({ rollout }: { readonly rollout: Rollout }) {
  const { say } = useTexts();
  const [isPromoting, setIsPromoting] = useState(false);
  const control = useWrite({
    mutationFn: (action: Control) =>
      typeof action === 'string'
        ? center().rollouts[action](rollout)
        : center().rollouts.promote(rollout, action),
    onSettled: () => {
      setIsPromoting(false);
      return reloadRollouts();
    },
  });
  const { env, state, documents, approvedBy } = rollout;
  const needs = useNeedsAll(
    'releaser',
    documents.map(({ app, namespace }) => ({ env, app, namespace })),
  );
  const shared = { needs, disabled: control.isPending };
  const toggle = state === 'paused' ? 'resume' : 'pause';
  const isComplete =
    state === 'waiting' || ['preflight-failed', 'missing-keys'].includes(rollout.reason?.code ?? '');
  // A promotion can need both overrides, one after the other.
  const entered = typeof control.variables === 'object' ? control.variables : {};
  return (
    <>
      <div className="row rollout-buttons">
        <span className="grow error" role="alert">
          <ErrorText error={control.error} />
        </span>
        <WriteButton {...shared} className="button danger" onClick={() => control.mutate('abort')}>
          {say('rollout_abort')}
        </WriteButton>
        {state !== 'waiting' && (
          <WriteButton {...shared} className="button" onClick={() => control.mutate(toggle)}>
            {say(`rollout_${toggle}`)}
          </WriteButton>
        )}
        {rollout.cannotPromote === undefined ? (
          <WriteButton
            {...shared}
            className={isComplete ? 'button primary' : 'button'}
            onClick={() => (isComplete ? control.mutate('promote') : setIsPromoting(true))}
          >
            {say('rollout_promote')}
          </WriteButton>
        ) : (
          <ReasonButton
            className="button"
            reason={
              approvedBy === undefined
                ? say('rolloutNoEarlyPromotion')
                : say('rolloutOnlyApprover', { name: approvedBy })
            }
          >
            {say('rollout_promote')}
          </ReasonButton>
        )}
        {isPromoting && (
          <ConfirmPromotion
            disabled={control.isPending}
            promote={() => control.mutate('promote')}
            onClose={() => setIsPromoting(false)}
          />
        )}
      </div>
      <PromoteAnyway
        error={control.error}
        promote={(overrides) => control.mutate({ ...entered, ...overrides })}
      />
    </>
  );
}

function ConfirmPromotion({
  disabled,
  promote,
  onClose,
}: {
  readonly disabled: boolean;
  readonly promote: () => void;
  readonly onClose: () => void;
}): ReactElement {
  const { say } = useTexts();
  return (
    <Ask title={say('rolloutPromoteEarly')} onClose={onClose}>
      <p className="dim">{say('rolloutPromoteEarlyText')}</p>
      <div className="row rollout-buttons" style={{ marginTop: 16 }}>
        <button type="button" className="button" onClick={onClose}>
          {say('cancel')}
        </button>
        <WriteButton className="button primary" disabled={disabled} onClick={promote}>
          {say('rollout_promote')}
        </WriteButton>
      </div>
    </Ask>
  );
}

/** Offers an override after preflight or the key check has blocked a promotion. */
function PromoteAnyway({
  error,
  promote,
}: {
  readonly error: unknown;
  readonly promote: (overrides: PromoteRollout) => void;
}): ReactElement | null {
  const { say } = useTexts();
  const isKeys = isMissingKeys(error);
  if (!isKeys && !isPreflightFailure(error)) return null;
  return (
    <div key={String(isKeys)} className="row">
      <OverrideField
        label={say(isKeys ? 'missingKeysReason' : 'preflightOverride')}
        action={say('rolloutPromoteAnyway')}
        override={(reason) =>
          promote(isKeys ? { allowMissingKeys: reason } : { preflight: { override: reason } })
        }
      />
    </div>
  );
}

function Steps({ rollout }: { readonly rollout: Rollout }) {
  const { say } = useTexts();
  const { plan, step, bakedMs, state } = rollout;
  const labels = Object.entries(plan.labels).map(([name, values]) => `${name}=${values.join('|')}`);
  const total = plan.bakeMs / 1_000;
  return (
    <div className="panel">
      <h2>{say('rolloutSteps')}</h2>
      <div className="list">
        {plan.steps.map((target, at) => {
          const baked = at < step ? total : at === step ? Math.floor(bakedMs / 1_000) : 0;
          return (
            <div key={target} className={at > step ? 'dim' : undefined}>
              <span className="grow">{say('rolloutStep', { step: at + 1, target })}</span>
              <span className="small dim">
                {state === 'promoted' && at > step
                  ? say('rolloutSkipped')
                  : say('rolloutBaked', { baked, total })}
              </span>
              <div className="bar">
                <i
                  className={state === 'aborted' && at === step ? 'bad' : undefined}
                  style={{ flex: baked }}
                />
                <i className="wait" style={{ flex: total - baked }} />
              </div>
            </div>
          );
        })}
        {isActive(rollout) && (
          <div className="dim">{say(plan.manual ? 'rolloutThenWaits' : 'rolloutThenPromotes')}</div>
        )}
        {labels.length > 0 && (
          <div className="dim rollout-wrap">
            {say('rolloutOnlyLabels', { labels: labels.join(say('comma')) })}
          </div>
        )}
      </div>
    </div>
  );
}

function Canaries({ rollout: { env, canaries, selected, reason, requests } }: { readonly rollout: Rollout }) {
  const { say } = useTexts();
  const isWorse = ({ app, instance, state }: RolloutCanary): boolean =>
    state === 'healthy' &&
    (requests?.findings ?? []).some(
      ({ comparison }) => comparison?.app === app && comparison.instance === instance,
    );
  return (
    <div className="panel">
      <h2>{say('rolloutCanaries')}</h2>
      <div className="list">
        {selected === 0 && (
          <div className="dim">
            {say(reason?.code === 'restart-needed' ? 'rolloutNoRestartCanary' : 'rolloutNoCanaries')}
          </div>
        )}
        {canaries.map(({ app, instance, state }) => (
          <Link
            key={`${app}/${instance}`}
            to="/$env/-/instances"
            params={{ env }}
            search={{ open: `${app}/${instance}` }}
          >
            <span className={`dot ${isWorse({ app, instance, state }) ? 'warn' : canaryTones[state]}`} />
            <span className="grow cut mono">{instance}</span>
            <span className="small dim">
              {say(isWorse({ app, instance, state }) ? 'requestsWorse' : `canary_${state}`)}
            </span>
          </Link>
        ))}
        {selected > canaries.length && (
          <div>
            <MoreInstances env={env} count={selected - canaries.length} />
          </div>
        )}
      </div>
    </div>
  );
}
