import { type AppPath, type RestoreNotes, type RestoreOutcome } from '@conclave/center-api';
import { plainPath } from '@conclave/config-model';
import { Link } from '@tanstack/react-router';
import { type ReactElement, type ReactNode, useState } from 'react';
import { OutcomeChanges } from '../../parts/outcome-changes.js';
import { useTexts } from '../../texts/texts.js';

interface Props {
  readonly plan: RestoreOutcome;
  readonly secrets: readonly AppPath[];
  readonly setSecrets: (secrets: readonly AppPath[]) => void;
}

const idOf = ({ namespace, path }: AppPath): string => `${namespace}/${path}`;

export function endsRolloutOrTrial({ abortedRollouts = [], cancelledTrials = [] }: RestoreNotes): boolean {
  return abortedRollouts.length + cancelledTrials.length > 0;
}

/** What a restore changes, and what it leaves as it is. */
export function RestorePreview(props: Props): ReactElement {
  const { say } = useTexts();
  const { documents, notRestored } = props.plan;
  const kept = notRestored.filter(({ reason, path }) => reason !== 'secret' || path === undefined);
  const nothing = notRestored.length === 0 ? 'restoreNothing' : 'restoreNothingElse';
  return (
    <>
      {documents.length > 0 ? (
        <OutcomeChanges {...props.plan} />
      ) : (
        <p role="status">{say(endsRolloutOrTrial(props.plan) ? 'restoreOnlyEnds' : nothing)}</p>
      )}
      <Secrets {...props} />
      <RestoreNoteList {...props.plan} notRestored={kept} />
    </>
  );
}

/** The requester and the approver both see these. */
export function RestoreNoteList({
  env,
  overrides,
  notRestored,
  abortedRollouts = [],
  cancelledTrials = [],
}: RestoreNotes & { readonly env: string }): ReactElement {
  const { say } = useTexts();
  return (
    <>
      <Part title={say('restoreOverrides')} hint={say('restoreOverridesHint')}>
        {overrides.map((each) => (
          <div key={idOf(each)}>
            <Path {...each} />
          </div>
        ))}
      </Part>
      <Part title={say('restoreKept')}>
        {notRestored.map(({ app, namespace, path = '', reason }, at) => (
          <div key={at}>
            <Path namespace={`${app} / ${namespace}`} path={path} />
            <div className="small dim">{say(`restoreKept_${reason}`, { defaultValue: reason })}</div>
          </div>
        ))}
      </Part>
      {abortedRollouts.map((id) => (
        <p key={id} className="notice">
          {say('restoreAborts')}{' '}
          <Link className="link" to="/$env/-/rollouts/$id" params={{ env, id }}>
            {say('rolloutShow')}
          </Link>
        </p>
      ))}
      {cancelledTrials.map(({ id, namespaces }) => (
        <p key={id} className="notice">
          {say('restoreCancels', { names: namespaces.join(say('listSeparator')) })}
        </p>
      ))}
    </>
  );
}

function Secrets({ plan, secrets, setSecrets }: Props): ReactElement {
  const { say } = useTexts();
  // A plan lists only the secrets that it keeps, so a selected one is remembered here.
  const [seen, setSeen] = useState<readonly AppPath[]>([]);
  const kept = plan.notRestored.flatMap(({ reason, namespace, path }) =>
    reason === 'secret' && path !== undefined ? { namespace, path } : [],
  );
  const all = new Map([...seen, ...kept].map((each) => [idOf(each), each]));
  const select = (secret: AppPath, isSelected: boolean): void => {
    setSeen([...all.values()]);
    setSecrets(isSelected ? [...secrets, secret] : secrets.filter((each) => idOf(each) !== idOf(secret)));
  };
  return (
    <Part title={say('restoreSecrets')} hint={say('restoreSecretsHint')}>
      {[...all].map(([id, secret]) => (
        <label key={id} className="row">
          <input
            type="checkbox"
            checked={secrets.some((each) => idOf(each) === id)}
            onChange={({ target }) => select(secret, target.checked)}
          />
          <Path {...secret} />
        </label>
      ))}
    </Part>
  );
}

interface PartProps {
  readonly title: string;
  readonly hint?: string;
  readonly children: readonly ReactNode[];
}

function Part({ title, hint, children }: PartProps): ReactElement | null {
  if (children.length === 0) return null;
  return (
    <section className="problem" aria-label={title}>
      <h2>{title}</h2>
      {hint !== undefined && <p className="small dim">{hint}</p>}
      {children}
    </section>
  );
}

function Path({ namespace, path }: AppPath): ReactElement {
  return (
    <span>
      <span className="mono">{plainPath(path)}</span> <span className="small dim">{namespace}</span>
    </span>
  );
}
