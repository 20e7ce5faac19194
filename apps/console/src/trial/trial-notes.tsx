import { type NamespaceState, type Trial, type TriedDraft } from '@conclave/center-api';
import { useMutation, useQuery } from '@tanstack/react-query';
import { authorName, center, queries, read } from '../center.js';
import { ErrorText } from '../parts/failure.js';
import { useNeedsAll, WriteButton } from '../parts/write-button.js';
import { RestartNote } from '../instances/restart-note.js';
import { stateDots } from '../instances/release-state.js';
import { useTexts } from '../texts/texts.js';
import { until } from '../texts/time.js';

/** The running trials of these namespaces, of all users. */
export function useTrials(env: string, app: string, namespaces: readonly string[]): readonly Trial[] {
  const { data: trials = [] } = useQuery({ ...read.trials(env), refetchInterval: 10_000 });
  return trials.filter(({ documents }) =>
    documents.some((draft) => draft.app === app && namespaces.includes(draft.namespace)),
  );
}

/** Shows the trials with their users, instances and states, and a button that ends them. */
export function TrialNotes({
  trials,
  states,
}: {
  readonly trials: readonly Trial[];
  /** The state that the page shows. A trial of an older draft gets a remark. */
  readonly states: readonly NamespaceState[];
}) {
  return trials.map((trial) => <Note key={trial.id} trial={trial} states={states} />);
}

const words = {
  applied: 'applied',
  pending: 'trialPending',
  unknown: 'trialUnknown',
  rejected: 'refused',
} as const;

function Note({ trial, states }: { readonly trial: Trial; readonly states: readonly NamespaceState[] }) {
  const { say, language } = useTexts();
  const { by, instance, documents, until: end } = trial;
  const ending = useMutation({
    mutationFn: () => center().takeBack(trial),
    onSuccess: () => queries.invalidateQueries({ queryKey: ['instances'] }),
  });
  const needs = useNeedsAll(
    'releaser',
    documents.map(({ app, namespace }) => ({ env: trial.env, app, namespace })),
  );
  const me = useQuery(read.session()).data?.user ?? authorName();
  const isMine = by.kind === 'person' && by.name === me;
  const hasMoved = documents.some((tried) => isOutdated(tried, states));
  return (
    <div className="panel" style={{ marginBottom: 16 }} role="status">
      <div className="body row">
        <span className="chip warn">{say('onTrial')}</span>
        <strong className="grow cut">
          {say(isMine ? 'triedByMe' : 'triedBy', { name: by.name, instance })}
        </strong>
        <span className="small dim">{say('trialEnds', { time: until(end, language) })}</span>
        <WriteButton
          className="button"
          needs={needs}
          disabled={ending.isPending}
          onClick={() => ending.mutate()}
        >
          {say('takeBack')}
        </WriteButton>
      </div>
      <div className="list" style={{ borderTop: '1px solid var(--line)' }}>
        {documents.map(({ app, namespace, state, error, awaitsRestart }) => (
          <div key={`${app}/${namespace}`}>
            <span className={`dot ${stateDots[state]}`} />
            <span className="grow">
              {app} / {namespace}{' '}
              <span className={state === 'rejected' ? '' : 'dim'}>
                {say(words[state])}
                {error !== undefined && say('colon') + error}
              </span>{' '}
              <RestartNote paths={awaitsRestart} />
            </span>
          </div>
        ))}
        {hasMoved && <div className="dim">{say('trialMoved')}</div>}
        {ending.error !== null && (
          <div className="error" role="alert">
            <ErrorText error={ending.error} />
          </div>
        )}
      </div>
    </div>
  );
}

function isOutdated({ app, namespace, draft }: TriedDraft, states: readonly NamespaceState[]): boolean {
  const state = states.find((each) => each.app === app && each.namespace === namespace);
  return state?.draft !== undefined && state.draft !== null && state.draft.revision !== draft;
}
