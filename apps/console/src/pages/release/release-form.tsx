import { type NamespaceState, type PreflightOptions, type ReleaseOutcome } from '@conclave/center-api';
import { useNavigate } from '@tanstack/react-router';
import { type FormEvent, type ReactElement, useState } from 'react';
import { useRequestRole } from '../../data/approval-queries.js';
import { center, queries } from '../../data/center.js';
import { useWrite } from '../../data/use-write.js';
import { DraftWarnings } from '../../features/declared/key-warnings.js';
import { Failure } from '../../parts/failure.js';
import { CommentField } from '../../parts/override-field.js';
import { useNeedsAll, WriteButton } from '../../parts/write-button.js';
import { PreflightPanel, releaseOptions } from '../../features/preflight/preflight-panel.js';
import {
  documentsOf,
  isPreflightFailure,
  type PreflightQuery,
} from '../../features/preflight/use-preflight.js';
import { releasePage } from '../../features/release/release-page-link.js';
import { RolloutDialog } from '../../features/rollout/rollout-dialog.js';
import { MissingKeys } from '../../features/secrets/missing-keys.js';
import { useTexts } from '../../texts/texts.js';
import { TryDialog } from '../../features/trial/try-dialog.js';
import { type Recommendation } from './recommendation.js';
import { ReleaseButton } from './release-button.js';
import { useRollbackChoice } from './rollback-choice.js';
import { type Blocker, OtherWays, RecommendationLine, useWay } from './way-choice.js';

interface Props {
  readonly env: string;
  readonly states: readonly NamespaceState[];
  /** False while `states` lacks a selected draft, which the release would leave out. */
  readonly isLoaded: boolean;
  readonly check: PreflightQuery;
  readonly includeAborted: boolean;
  /** True when the release leaves out aborted changes, which a rollout or trial includes. */
  readonly isWithholding: boolean;
  /** The number of instances that the release affects, including those that the user cannot view, if known. */
  readonly instanceCount: number | undefined;
  /** The number of instances that use any of the drafts, including those that the release leaves out. */
  readonly readerCount: number;
  readonly isTried: boolean;
  /** What speaks against a release, in addition to the drafts' own problems and preflight. */
  readonly objection: Blocker | undefined;
  readonly recommendation: Recommendation | undefined;
}

/** The checks of the drafts, and one button for the chosen way to release them. */
export function ReleaseForm(props: Props): ReactElement {
  const {
    env,
    states,
    isLoaded,
    check,
    includeAborted,
    isWithholding,
    instanceCount,
    isTried,
    recommendation,
  } = props;
  const { say } = useTexts();
  const documents = documentsOf(states);
  const [comment, setComment] = useState('');
  const [way, choose] = useWay(recommendation?.way, JSON.stringify([documents, includeAborted]));
  const [dialog, setDialog] = useState<'rollout' | 'trial'>();
  const [options, setOptions] = useState<PreflightOptions>({});
  const preflight = releaseOptions(check, options);
  const { fields, element: rollbackChoice } = useRollbackChoice(env);
  const request = { env, comment, documents, preflight, includeAborted, ...fields };
  const releasing = useWrite({
    mutationFn: (allowMissingKeys: string | undefined) => center().release({ ...request, allowMissingKeys }),
    onError: (error) => void (isPreflightFailure(error) && check.refetch()),
    onSuccess: useShowReleased(),
  });
  const rolloutNeeds = useNeedsAll(useRequestRole(env), states);
  const trialNeeds = useNeedsAll('releaser', states);
  // Only the dry run knows what remains without the aborted changes.
  const hasNothing = isWithholding && (check.data?.documents.length ?? 0) === 0;
  const draftBlocker = draftBlockerOf(states);
  const isWrong = !isLoaded || states.length === 0 || draftBlocker !== undefined;
  const hasPassed = check.error === null && check.data?.preflight?.state === 'passed';
  const isDirect = way === undefined || way === 'release';
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    if (isDirect) releasing.mutate(undefined);
    else setDialog(way);
  };
  const close = (): void => setDialog(undefined);
  return (
    <>
      {states.map((state) => (
        <DraftWarnings key={state.namespace} state={state} preflight={check.data?.preflight} />
      ))}
      <PreflightPanel
        query={check}
        hasInstances={props.readerCount > 0 || instanceCount !== 0}
        {...{ options, setOptions }}
      />
      {isDirect && rollbackChoice}
      <Failure error={releasing.error} />
      <MissingKeys error={releasing.error} override={releasing.mutate} />
      {/* It floats only over a preflight that has passed. */}
      <form className={`panel row confirm ${hasPassed ? 'floating' : ''}`} onSubmit={submit}>
        <RecommendationLine
          recommendation={recommendation}
          blocker={draftBlocker ?? props.objection ?? (preflight === undefined ? 'blocked' : undefined)}
        />
        <CommentField label={say('comment')} value={comment} set={setComment} />
        <OtherWays way={way ?? 'release'} choose={choose} />
        {isDirect && (
          <ReleaseButton
            {...{ env, states, preflight, includeAborted, instanceCount, isTried }}
            skipRollback={fields?.skipRollback}
            disabled={
              way === undefined || releasing.isPending || isWrong || hasNothing || !preflight || !fields
            }
          />
        )}
        {way === 'rollout' && (
          <WriteButton
            type="submit"
            className="button primary"
            needs={rolloutNeeds}
            disabled={isWrong || (!isWithholding && preflight === undefined)}
          >
            {say('rolloutButton')}
          </WriteButton>
        )}
        {way === 'trial' && (
          <WriteButton type="submit" className="button primary" needs={trialNeeds} disabled={isWrong}>
            {say('tryOnOne')}
          </WriteButton>
        )}
      </form>
      {dialog === 'rollout' && (
        <RolloutDialog
          release={{ env, comment, states, isWithholding, decision: { options, setOptions } }}
          onClose={close}
        />
      )}
      {dialog === 'trial' && <TryDialog env={env} documents={documents} onClose={close} />}
    </>
  );
}

function draftBlockerOf(states: readonly NamespaceState[]): Blocker | undefined {
  if (states.some(({ draft }) => draft?.problem !== undefined)) return 'invalid';
  return states.some(({ draft }) => draft?.conflicts !== undefined) ? 'conflicts' : undefined;
}

/** Opens the page of the first released namespace. */
function useShowReleased(): (outcome: ReleaseOutcome) => Promise<void> {
  const navigate = useNavigate();
  return async ({ env, documents: [first] }) => {
    await queries.invalidateQueries({ queryKey: ['config'] });
    if (first !== undefined) await navigate(releasePage(env, first));
  };
}
