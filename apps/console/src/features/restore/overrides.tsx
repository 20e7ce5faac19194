import './restore.css';
import { CenterError, type RestoreOverride } from '@conclave/center-api';
import { plainPath } from '@conclave/config-model';
import { useQuery } from '@tanstack/react-query';
import { useNavigate } from '@tanstack/react-router';
import { type ReactElement } from 'react';
import { draftEvents, refreshed } from '../../data/freshness.js';
import { useWrite } from '../../data/use-write.js';
import { RequestedDrafts } from '../approval/draft-requests.js';
import { center, queries } from '../../data/center.js';
import { type AppName } from '../../data/home-queries.js';
import { Failure } from '../../parts/failure.js';
import { displayText } from '../../parts/value-text.js';
import { useNeedsAll, WriteButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { clock } from '../../texts/time.js';
import { editWithCondition } from '../unsaved/conditional-edit.js';
import { documentOf, readerOf, seenValuesOf } from '../unsaved/stored-values.js';

/** The overrides that restores have left in an app or one namespace. Removing one edits only the draft. */
export function Overrides({
  env,
  app,
  namespace,
}: AppName & { readonly namespace?: string }): ReactElement | null {
  const { say } = useTexts();
  const navigate = useNavigate();
  const { data = [], error } = useQuery({
    queryKey: ['config', env, '/overrides', app],
    queryFn: () => center().incidents.overrides({ env, app }),
    ...refreshed({ events: draftEvents, env }),
  });
  const removal = useWrite({
    mutationFn: (chosen: readonly RestoreOverride[]) => removeFromDrafts({ env, app }, chosen),
  });
  const remove = (chosen: readonly RestoreOverride[]): void =>
    removal.mutate(chosen, {
      onSuccess: () => void navigate({ to: '/$env/$app/-/release', params: { env, app } }),
    });
  const shown = data.filter((each) => namespace === undefined || each.namespace === namespace);
  const needsAll = useNeedsAll(
    'editor',
    shown.map((each) => ({ env, app, namespace: each.namespace })),
  );
  // The page itself reports an app that does not exist.
  const hasFailed = error !== null && !(error instanceof CenterError && error.code === 'not-found');
  if (shown.length === 0) return hasFailed ? <p className="notice">{say('overridesNotKnown')}</p> : null;
  const panel = (
    <section className="panel overrides" aria-label={say('overridesTitle')}>
      <div className="head row">
        <div className="grow">
          <h2>{say('overridesTitle')}</h2>
          <p className="small dim">{say('overridesHint')}</p>
        </div>
        {shown.length > 1 && (
          <WriteButton
            className="button"
            needs={needsAll}
            disabled={removal.isPending}
            onClick={() => remove(shown)}
          >
            {say('overridesRemoveAll')}
          </WriteButton>
        )}
      </div>
      <Failure error={removal.error} />
      <div className="list">
        {shown.map((each) => (
          <div key={`${each.namespace}/${each.path}`}>
            <Override {...each} />
            <WriteButton
              className="button"
              needs={{ role: 'editor', scope: { env, app, namespace: each.namespace } }}
              disabled={removal.isPending}
              onClick={() => remove([each])}
            >
              {say('overridesRemove')}
            </WriteButton>
          </div>
        ))}
      </div>
    </section>
  );
  // The page of a namespace locks its draft itself.
  return namespace === undefined ? (
    <RequestedDrafts names={shown.map((each) => ({ env, app, namespace: each.namespace }))}>
      {panel}
    </RequestedDrafts>
  ) : (
    panel
  );
}

function Override({
  namespace,
  path,
  value,
  inherited,
  isRedundant,
  restoredTo,
}: RestoreOverride): ReactElement {
  const { say, language } = useTexts();
  const effect = isRedundant
    ? 'overridesRedundant'
    : inherited === undefined
      ? 'overridesDiffers'
      : 'overridesInherits';
  return (
    <div className="grow">
      <div className="mono cut">
        <strong>{plainPath(path)}</strong> {displayText(value)}
      </div>
      <div className="small dim">
        {namespace} · {say('restoredTo', { time: clock(restoredTo, language) })} ·{' '}
        <span className={isRedundant ? 'redundant' : 'differs'}>
          {say(effect, { value: displayText(inherited) })}
        </span>
      </div>
    </div>
  );
}

async function removeFromDrafts(name: AppName, overrides: readonly RestoreOverride[]): Promise<void> {
  for (const namespace of new Set(overrides.map((each) => each.namespace))) {
    const chosen = overrides.filter((each) => each.namespace === namespace);
    const state = await center().namespace({ ...name, namespace });
    // The list omits the value of a secret, and each override that the draft has replaced.
    const released = readerOf(state.current ?? documentOf(state));
    const shown = new Map(chosen.map(({ path, value = released(path) }) => [path, value]));
    const seenValues = seenValuesOf(shown.keys(), (path) => shown.get(path));
    await editWithCondition(center(), state, { remove: [...shown.keys()], seenValues });
  }
  await queries.invalidateQueries({ queryKey: ['config'] });
}
