import {
  changeCount,
  changedSettings,
  type DraftToRelease,
  type Instance,
  type NamespaceState,
  type NamespaceSummary,
} from '@conclave/center-api';
import { useMutation, useQueries, useQuery } from '@tanstack/react-query';
import { useNavigate, useParams } from '@tanstack/react-router';
import { useState } from 'react';
import { center, queries, read } from '../center.js';
import { takenBy } from '../instances/taking.js';
import { Failure, Skeleton } from '../parts/failure.js';
import { Diff } from '../parts/values.js';
import { useNeedsAll, WriteButton } from '../parts/write-button.js';
import { useTexts } from '../texts/texts.js';
import { TrialNotes, useTrials } from '../trial/trial-notes.js';
import { TryDialog } from '../trial/try-dialog.js';
import { Affected } from './affected.js';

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
  const { data: instances = [] } = useQuery(read.instances(env));
  const takers = instances.filter((instance) => ticked.some((each) => takenBy(instance, each).length > 0));
  const states = useQueries({
    queries: ticked.map(({ namespace }) => read.namespace({ env, app, namespace })),
  }).flatMap(({ data }) => (data === undefined ? [] : [data]));
  const names = ticked.map(({ namespace }) => namespace);
  const trials = useTrials(env, app, names);
  const changes = states.reduce((sum, state) => sum + changeCount(state), 0);
  return (
    <>
      <div className="title">
        <div className="grow">
          <h1>{say('releaseTitle', { count: changes })}</h1>
          <p>{say('releaseTo', { env })}</p>
        </div>
      </div>
      <div className="composer">
        <Choice drafted={drafted} left={left} setLeft={setLeft} />
        <div className="panel">
          <h2>{say('whatChanges')}</h2>
          {states.map((state) => (
            <Draft key={state.namespace} state={state} />
          ))}
          {states.length === 0 && <div className="empty">{say('tickSomething')}</div>}
        </div>
        <Affected env={env} takers={takers} states={states} trials={trials} />
      </div>
      <div style={{ marginTop: 16 }}>
        <TrialNotes trials={trials} states={states} />
      </div>
      <Confirm env={env} app={app} states={states} takers={takers} isTried={trials.length > 0} />
    </>
  );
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

function Draft({ state }: { readonly state: NamespaceState }) {
  const { say } = useTexts();
  const { namespace, draft } = state;
  if (draft === null) return null;
  const settings = changedSettings(state).map(
    ({ setting, before, after }) =>
      `${say(setting === 'format' ? 'format' : 'extendsTitle')}${say('colon')}${before || '–'} → ${after || '–'}`,
  );
  const isOnlyComments = draft.changes.length + settings.length === 0 && changeCount(state) > 0;
  return (
    <>
      {draft.problem !== undefined && <div className="notice bad">{draft.problem}</div>}
      <Diff name={namespace} changes={draft.changes} />
      {[...settings, ...(isOnlyComments ? [say('onlyComments')] : [])].map((text) => (
        <p key={text} className="body">
          {namespace} · {text}
        </p>
      ))}
    </>
  );
}

/**
 * The drafts exactly as this page shows them. If anything has changed since, nothing is released or tried.
 */
function documentsOf(states: readonly NamespaceState[]): readonly DraftToRelease[] {
  return states.map(({ app, namespace, draft, current }) => ({
    app,
    namespace,
    seenDraft: draft?.revision ?? '0',
    seenCurrent: current?.revision ?? '0',
  }));
}

function Confirm({
  env,
  app,
  states,
  takers,
  isTried,
}: {
  readonly env: string;
  readonly app: string;
  readonly states: readonly NamespaceState[];
  readonly takers: readonly Instance[];
  readonly isTried: boolean;
}) {
  const { say } = useTexts();
  const [comment, setComment] = useState('');
  const [isTrying, setIsTrying] = useState(false);
  const navigate = useNavigate();
  const [first] = states;
  const releasing = useMutation({
    mutationFn: () => center().release({ env, comment, documents: documentsOf(states) }),
    onSuccess: async () => {
      await queries.invalidateQueries({ queryKey: ['config'] });
      if (first === undefined) return;
      const { namespace } = first;
      await navigate({ to: '/$env/$app/$namespace/released', params: { env, app, namespace } });
    },
  });
  const needs = useNeedsAll('releaser', states);
  const isWrong = states.length === 0 || states.some(({ draft }) => draft?.problem !== undefined);
  return (
    <>
      <Failure error={releasing.error} />
      <form
        className="panel row confirm"
        onSubmit={(event) => {
          event.preventDefault();
          releasing.mutate();
        }}
      >
        <input
          className="field grow"
          aria-label={say('comment')}
          placeholder={say('comment')}
          maxLength={2_000}
          value={comment}
          onChange={({ target }) => setComment(target.value)}
        />
        <WriteButton className="button" needs={needs} disabled={isWrong} onClick={() => setIsTrying(true)}>
          {say('tryOnOne')}
        </WriteButton>
        <WriteButton
          type="submit"
          className="button primary"
          needs={needs}
          disabled={releasing.isPending || isWrong}
        >
          {say(isTried ? 'releaseToAll' : 'releaseToInstances', { count: takers.length })}
        </WriteButton>
      </form>
      {isTrying && (
        <TryDialog
          env={env}
          documents={documentsOf(states)}
          takers={takers}
          onClose={() => setIsTrying(false)}
        />
      )}
    </>
  );
}
