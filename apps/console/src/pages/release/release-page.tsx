import {
  type ApprovalRequest,
  type NamespaceState,
  type NamespaceSummary,
  type Trial,
} from '@conclave/center-api';
import { useQueries, useQuery } from '@tanstack/react-query';
import { useParams } from '@tanstack/react-router';
import { useState } from 'react';
import {
  DependentRequests,
  RejectedNote,
  RequestNote,
  useDraftRequests,
  useRejectedRequests,
} from '../../features/approval/draft-requests.js';
import { read } from '../../data/center.js';
import { useReaders } from '../../data/instance-queries.js';
import { ReadersFailure } from '../../features/instances/readers-failure.js';
import { Failure, Skeleton } from '../../parts/failure.js';
import { hasAborted, usePreflight } from '../../features/preflight/use-preflight.js';
import { RolloutNotes } from '../../features/rollout/rollout-links.js';
import { useTexts } from '../../texts/texts.js';
import { isOutdatedTrial, TrialNotes, useTrials } from '../../features/trial/trial-notes.js';
import { Affected } from './affected.js';
import { AbortedChanges, DraftChanges } from './draft-changes.js';
import { InterruptedTrial } from './interrupted-trial.js';
import { plannedDraft } from './planned-drafts.js';
import { failingAmong } from './recommendation.js';
import { ReleaseForm } from './release-form.js';
import { useReach } from './use-reach.js';
import { type Blocker, useRecommendation } from './way-choice.js';

/** Shows the changes of a release and the affected instances, and recommends one way to release. */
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
  const isAllWithheld = drafts.length > 0 && released.length === 0;
  const currentTrials = trials.filter((trial) => !isOutdatedTrial(trial, states));
  const takers = useReaders(env, isAllWithheld ? states : released.map(({ state }) => state));
  const readers = useReaders(env, states);
  const reach = useReach(states, check);
  const instanceCount = reach?.instances ?? (takers.isKnown ? takers.total : undefined);
  const requests = useDraftRequests(states);
  const rejected = useRejectedRequests(states);
  const isWithholding = hasAborted(states) && !includeAborted;
  const fleet = { instances: instanceCount, failing: failingAmong(takers), isWithholding };
  const isCounted = isLoaded && (takers.isKnown || takers.error !== null);
  const recommendation = useRecommendation(env, drafts, isCounted ? fleet : undefined);
  const changes = drafts.reduce((sum, { count }) => sum + count, 0);
  return (
    <>
      <div className="title">
        <div className="grow">
          <h1>{isAllWithheld ? say('nothingToRelease') : say('releaseTitle', { count: changes })}</h1>
          <p>{say('releaseTo', { env })}</p>
        </div>
      </div>
      {requests.map((request) => (
        <RequestNote key={request.id} request={request} />
      ))}
      {rejected.map((request) => (
        <RejectedNote key={request.id} request={request} />
      ))}
      <DependentRequests env={env} released={states} />
      <ReadersFailure {...(takers.error === null ? readers : takers)} />
      <div className="composer">
        <Choice drafted={drafted} left={left} setLeft={setLeft} />
        <div>
          <DraftChanges drafts={drafts} preview={check.data} />
          <AbortedChanges drafts={drafts} isIncluded={includeAborted} include={setIncludeAborted} />
        </div>
        <Affected {...{ env, takers, reach, instanceCount }} drafts={released} trials={currentTrials} />
      </div>
      <div style={{ marginTop: 16 }}>
        <RolloutNotes env={env} app={app} namespaces={names} />
        <TrialNotes trials={trials} states={states} />
        <InterruptedTrial {...{ env, app, states }} running={trials} />
      </div>
      <ReleaseForm
        {...{ env, states, isLoaded, check, includeAborted, isWithholding, instanceCount, recommendation }}
        readerCount={readers.total}
        isTried={trials.length > 0}
        objection={objectionOf(isAllWithheld, currentTrials, rejected)}
      />
    </>
  );
}

function objectionOf(
  isAllWithheld: boolean,
  trials: readonly Trial[],
  rejected: readonly ApprovalRequest[],
): Blocker | undefined {
  if (isAllWithheld) return 'all-withheld';
  if (trials.some(({ documents }) => documents.some(({ state }) => state === 'rejected')))
    return 'trial-failed';
  return rejected.length > 0 ? 'request-rejected' : undefined;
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
