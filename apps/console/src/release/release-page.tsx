import {
  type NamespaceState,
  type NamespaceSummary,
  type PreflightOptions,
  type ReleaseOutcome,
} from '@conclave/center-api';
import { useMutation, useQueries, useQuery } from '@tanstack/react-query';
import { useNavigate, useParams } from '@tanstack/react-router';
import { useState } from 'react';
import { DependentRequests, RequestNote, useDraftRequests } from '../approval/draft-requests.js';
import { center, queries, read } from '../center.js';
import { DraftWarnings } from '../declared/key-warnings.js';
import { useReaders } from '../instances/instance-queries.js';
import { ReadersFailure } from '../instances/readers-failure.js';
import { Failure, Skeleton } from '../parts/failure.js';
import { CommentField } from '../parts/override-field.js';
import { useNeedsAll, WriteButton } from '../parts/write-button.js';
import { MissingKeys } from '../secrets/missing-keys.js';
import { PreflightPanel, releaseOptions } from '../preflight/preflight-panel.js';
import {
  documentsOf,
  hasAborted,
  isPreflightFailure,
  type PreflightQuery,
  usePreflight,
} from '../preflight/use-preflight.js';
import { RolloutAdvice, RolloutButton } from '../rollout/rollout-dialog.js';
import { RolloutNotes } from '../rollout/rollout-links.js';
import { useTexts } from '../texts/texts.js';
import { TrialNotes, useTrials } from '../trial/trial-notes.js';
import { TryDialog } from '../trial/try-dialog.js';
import { Affected } from './affected.js';
import { AbortedChanges, DraftChanges } from './draft-changes.js';
import { plannedDraft } from './planned-drafts.js';
import { ReleaseButton } from './release-button.js';
import { useRollbackChoice } from './rollback-choice.js';
import { useReach } from './use-reach.js';

/** Shows the changes of a release and the affected instances, with one button that releases. */
export function ReleasePage() {
  const { say } = useTexts();
  const { env = '', app = '' } = useParams({ strict: false });
  const namespaces = useQuery(read.namespaces(env, app));
  const drafted = (namespaces.data ?? []).filter(({ draftSavedAt }) => draftSavedAt !== undefined);
  if (namespaces.isPending) return <Skeleton />;
  if (namespaces.data === undefined) {
    return <Failure error={namespaces.error} retry={() => void namespaces.refetch()} />;
  }
  if (drafted.length === 0) return <div className="empty">{say('nothingDrafted', { app, env })}</div>;
  return <Composer key={`${env}/${app}`} env={env} app={app} drafted={drafted} />;
}

function Composer({
  env,
  app,
  drafted,
}: {
  readonly env: string;
  readonly app: string;
  readonly drafted: readonly NamespaceSummary[];
}) {
  const { say } = useTexts();
  const [left, setLeft] = useState<ReadonlySet<string>>(new Set());
  const ticked = drafted.filter(({ namespace }) => !left.has(namespace));
  const states = useQueries({
    queries: ticked.map(({ namespace }) => read.namespace({ env, app, namespace })),
  }).flatMap(({ data }) => (data === undefined ? [] : [data]));
  const names = ticked.map(({ namespace }) => namespace);
  const trials = useTrials(env, app, names);
  const [includeAborted, setIncludeAborted] = useIncludeAborted(states);
  const isLoaded = states.length === ticked.length;
  const check = usePreflight(env, states, { isWanted: isLoaded, includeAborted });
  const drafts = states.map((state) => plannedDraft(state, check.data, includeAborted));
  const released = drafts.filter(({ count, aborted }) => count > 0 || aborted === undefined);
  const takers = useReaders(
    env,
    released.map(({ state }) => state),
  );
  const readers = useReaders(env, states);
  const reach = useReach(states, check);
  const instanceCount = reach?.instances ?? (takers.isKnown ? takers.total : undefined);
  const requests = useDraftRequests(states);
  const changes = drafts.reduce((sum, { count }) => sum + count, 0);
  return (
    <>
      <div className="title">
        <div className="grow">
          <h1>{say('releaseTitle', { count: changes })}</h1>
          <p>{say('releaseTo', { env })}</p>
        </div>
      </div>
      {requests.map((request) => (
        <RequestNote key={request.id} request={request} />
      ))}
      <DependentRequests env={env} released={states} />
      <ReadersFailure {...(takers.error === null ? readers : takers)} />
      <div className="composer">
        <Choice drafted={drafted} left={left} setLeft={setLeft} />
        <div>
          <DraftChanges drafts={drafts} preview={check.data} />
          <AbortedChanges drafts={drafts} isIncluded={includeAborted} include={setIncludeAborted} />
        </div>
        <Affected {...{ env, takers, reach, instanceCount, trials }} drafts={released} />
      </div>
      <div style={{ marginTop: 16 }}>
        <RolloutNotes env={env} app={app} namespaces={names} />
        <TrialNotes trials={trials} states={states} />
      </div>
      <Confirm
        {...{ env, states, isLoaded, check, includeAborted, instanceCount }}
        readerCount={readers.total}
        isTried={trials.length > 0}
      />
    </>
  );
}

/** The choice applies to the aborted changes that the user saw, and not to those that appear later. */
function useIncludeAborted(
  states: readonly NamespaceState[],
): readonly [boolean, (isIncluded: boolean) => void] {
  const [included, setIncluded] = useState<readonly string[]>([]);
  const marks = states.flatMap(({ namespace, draft }) =>
    draft?.aborted === undefined ? [] : [`${namespace} ${draft.aborted.rollout}`],
  );
  return [
    marks.length > 0 && marks.every((mark) => included.includes(mark)),
    (isIncluded) => setIncluded(isIncluded ? marks : []),
  ];
}

function Choice({
  drafted,
  left,
  setLeft,
}: {
  readonly drafted: readonly NamespaceSummary[];
  readonly left: ReadonlySet<string>;
  readonly setLeft: (left: ReadonlySet<string>) => void;
}) {
  const { say } = useTexts();
  const toggle = (namespace: string): void => {
    const next = new Set(left);
    if (!next.delete(namespace)) next.add(namespace);
    setLeft(next);
  };
  return (
    <div className="panel">
      <h2>{say('namespaces')}</h2>
      <div className="list">
        {drafted.map(({ namespace, draftChanges }) => (
          <label key={namespace}>
            <input type="checkbox" checked={!left.has(namespace)} onChange={() => toggle(namespace)} />
            <span className="grow cut">{namespace}</span>
            <span className="chip">{draftChanges}</span>
          </label>
        ))}
      </div>
    </div>
  );
}

/** Opens the progress page of the first released namespace. */
function useShowReleased(): (outcome: ReleaseOutcome) => Promise<void> {
  const navigate = useNavigate();
  return async ({ env, documents: [first] }) => {
    await queries.invalidateQueries({ queryKey: ['config'] });
    if (first === undefined) return;
    const { app, namespace } = first;
    await navigate({ to: '/$env/$app/$namespace/released', params: { env, app, namespace } });
  };
}

interface ConfirmProps {
  readonly env: string;
  readonly states: readonly NamespaceState[];
  /** False while `states` lacks a selected draft, which the release would leave out. */
  readonly isLoaded: boolean;
  readonly check: PreflightQuery;
  readonly includeAborted: boolean;
  /** The number of instances that the release affects, including those that the user cannot view, if known. */
  readonly instanceCount: number | undefined;
  /** The number of instances that use any of the drafts, including those that the release leaves out. */
  readonly readerCount: number;
  readonly isTried: boolean;
}

function Confirm({ env, states, check, includeAborted, readerCount, isLoaded, ...button }: ConfirmProps) {
  const { say } = useTexts();
  const [comment, setComment] = useState('');
  const [isTrying, setIsTrying] = useState(false);
  const [options, setOptions] = useState<PreflightOptions>({});
  const preflight = releaseOptions(check, options);
  const { fields, element: rollbackChoice } = useRollbackChoice(env);
  const request = { env, comment, documents: documentsOf(states), preflight, includeAborted, ...fields };
  const releasing = useMutation({
    mutationFn: (allowMissingKeys: string | undefined) => center().release({ ...request, allowMissingKeys }),
    onError: (error) => void (isPreflightFailure(error) && check.refetch()),
    onSuccess: useShowReleased(),
  });
  const needs = useNeedsAll('releaser', states);
  const isWithholding = hasAborted(states) && !includeAborted;
  // Only the dry run knows what remains without the aborted changes.
  const hasNothing = isWithholding && (check.data?.documents.length ?? 0) === 0;
  const isWrong =
    !isLoaded || states.length === 0 || states.some(({ draft }) => draft?.problem !== undefined);
  return (
    <>
      {states.map((state) => (
        <DraftWarnings key={state.namespace} state={state} preflight={check.data?.preflight} />
      ))}
      <PreflightPanel
        query={check}
        hasInstances={readerCount > 0 || button.instanceCount !== 0}
        {...{ options, setOptions }}
      />
      <RolloutAdvice env={env} instances={Math.max(readerCount, button.instanceCount ?? 0)} />
      {rollbackChoice}
      <Failure error={releasing.error} />
      <MissingKeys error={releasing.error} override={releasing.mutate} />
      <form
        className="panel row confirm"
        onSubmit={(event) => {
          event.preventDefault();
          releasing.mutate(undefined);
        }}
      >
        <CommentField label={say('comment')} value={comment} set={setComment} />
        <WriteButton className="button" needs={needs} disabled={isWrong} onClick={() => setIsTrying(true)}>
          {say('tryOnOne')}
        </WriteButton>
        <RolloutButton
          {...{ env, comment, states, isWithholding }}
          decision={{ options, setOptions }}
          disabled={isWrong || (!isWithholding && preflight === undefined)}
        />
        <ReleaseButton
          {...{ env, states, preflight, includeAborted, ...button }}
          skipRollback={fields?.skipRollback}
          disabled={releasing.isPending || isWrong || hasNothing || !preflight || !fields}
        />
      </form>
      {isTrying && <TryDialog env={env} documents={documentsOf(states)} onClose={() => setIsTrying(false)} />}
    </>
  );
}
