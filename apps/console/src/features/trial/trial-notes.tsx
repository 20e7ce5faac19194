import { type NamespaceState, type Trial } from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { authorName, center, queries, read } from '../../data/center.js';
import { useWrite } from '../../data/use-write.js';
import { ErrorText } from '../../parts/failure.js';
import { useUntil } from '../../parts/use-time-text.js';
import { useNeedsAll, WriteButton } from '../../parts/write-button.js';
import { isSame } from '../../data/taking.js';
import { passedText } from '../report/evidence-texts.js';
import { RestartNote } from '../instances/restart-note.js';
import { stateDots } from '../instances/release-state.js';
import { useTexts } from '../../texts/texts.js';

/** The running trials of these namespaces, of all users. */
export function useTrials(env: string, app: string, namespaces: readonly string[]): readonly Trial[] {
  const { data: trials = [] } = useQuery(read.trials(env));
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
  const { say } = useTexts();
  const { by, instance, documents } = trial;
  const time = useUntil(trial.until);
  const ending = useWrite({
    mutationFn: () => center().takeBack(trial),
    onSuccess: () => queries.invalidateQueries({ queryKey: ['instances'] }),
  });
  const needs = useNeedsAll(
    'releaser',
    documents.map(({ app, namespace }) => ({ env: trial.env, app, namespace })),
  );
  const me = useQuery(read.session()).data?.user ?? authorName();
  const isMine = by.kind === 'person' && by.name === me;
  return (
    <div className="panel" style={{ marginBottom: 16 }} role="status">
      <div className="body row" style={{ flexWrap: 'wrap' }}>
        <span className="chip warn">{say('onTrial')}</span>
        <strong style={{ flex: '1 1 200px', overflowWrap: 'anywhere' }}>
          {say(isMine ? 'triedByMe' : 'triedBy', { name: by.name, instance })}
        </strong>
        <span className="small dim">{say('trialEnds', { time })}</span>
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
        {documents.map(({ app, namespace, state, checks, error, awaitsRestart }) => (
          <div key={`${app}/${namespace}`}>
            <span className={`dot ${stateDots[state]}`} />
            <div className="grow">
              {app} / {namespace}{' '}
              <span className={state === 'rejected' ? '' : 'dim'}>
                {say(words[state])}
                {error !== undefined && say('colon') + error}
              </span>{' '}
              <RestartNote paths={awaitsRestart} />
              {checks !== undefined && <div className="small dim">{passedText(checks, say)}</div>}
            </div>
          </div>
        ))}
        {isOutdatedTrial(trial, states) && <div className="dim">{say('trialMoved')}</div>}
        {ending.error !== null && (
          <div className="error" role="alert">
            <ErrorText error={ending.error} />
          </div>
        )}
      </div>
    </div>
  );
}

/** A page can show a newer draft before it has reloaded the trial, so the shown revision counts too. */
export function isOutdatedTrial({ documents }: Trial, states: readonly NamespaceState[]): boolean {
  return documents.some(
    (tried) =>
      tried.isOutdated === true ||
      states.some((state) => isSame(state, tried) && state.draft?.revision !== tried.draft),
  );
}
