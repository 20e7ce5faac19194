import { type ReleaseOutcome } from '@conclave/center-api';
import { Link } from '@tanstack/react-router';
import { type ReactElement } from 'react';
import { TimedDiff } from '../../parts/timed-diff.js';
import { Effects } from '../../parts/review.js';
import { Diff } from '../../parts/values.js';
import { useTexts } from '../../texts/texts.js';
import { type PlannedDraft } from './planned-drafts.js';

/** Exactly what the release changes. */
export function DraftChanges({
  drafts,
  preview,
}: {
  readonly drafts: readonly PlannedDraft[];
  readonly preview: ReleaseOutcome | undefined;
}): ReactElement {
  const { say } = useTexts();
  const isAllLeftOut =
    drafts.every(({ count }) => count === 0) && drafts.some(({ aborted }) => aborted !== undefined);
  return (
    <section className="panel" aria-label={say('whatChanges')}>
      <h2>{say('whatChanges')}</h2>
      {drafts.map((draft) => (
        <Draft key={draft.state.namespace} draft={draft} />
      ))}
      {preview !== undefined && <Effects {...preview} />}
      {drafts.length === 0 && <div className="empty">{say('tickSomething')}</div>}
      {isAllLeftOut && <div className="empty">{say('abortedNothingLeft')}</div>}
    </section>
  );
}

function Draft({
  draft: { state, changes, settings, count },
}: {
  readonly draft: PlannedDraft;
}): ReactElement {
  const { say } = useTexts();
  const { env, app, namespace, draft } = state;
  const isOnlyComments = changes.length + settings.length === 0 && count > 0 && draft?.problem === undefined;
  return (
    <>
      {draft?.problem !== undefined && <div className="notice bad">{draft.problem}</div>}
      {draft?.conflicts !== undefined && (
        <p className="notice">
          <Link
            style={{ textDecoration: 'underline' }}
            to="/$env/$app/$namespace"
            params={{ env, app, namespace }}
          >
            {namespace + say('colon') + say('competingConflicts', { count: draft.conflicts.length })}
          </Link>
        </p>
      )}
      {changes.length + settings.length > 0 && (
        <TimedDiff of={state} name={namespace} changes={changes} settings={settings} />
      )}
      {isOnlyComments && (
        <p className="body">
          {namespace} · {say('onlyComments')}
        </p>
      )}
    </>
  );
}

/** The changes that an aborted rollout has returned to the drafts, with the choice to include them. */
export function AbortedChanges({
  drafts,
  isIncluded,
  include,
}: {
  readonly drafts: readonly PlannedDraft[];
  readonly isIncluded: boolean;
  readonly include: (isIncluded: boolean) => void;
}): ReactElement | null {
  const { say } = useTexts();
  const marked = drafts.flatMap(({ state, aborted }) => (aborted === undefined ? [] : [{ state, aborted }]));
  if (marked.length === 0) return null;
  return (
    <section className="panel aborted-changes" aria-label={say('abortedTitle')}>
      <div className="head row">
        <h2>{say('abortedTitle')}</h2>
        <span className={`chip ${isIncluded ? 'bad' : 'warn'}`}>
          {say(isIncluded ? 'abortedIncluded' : 'abortedLeftOut')}
        </span>
      </div>
      {marked.map(({ state: { env, namespace, draft }, aborted }) => (
        <div key={namespace}>
          <Diff name={namespace} {...aborted} />
          {draft?.aborted !== undefined && (
            <Link
              className="link small"
              to="/$env/-/rollouts/$id"
              params={{ env, id: draft.aborted.rollout }}
            >
              {say('rolloutShow')}
            </Link>
          )}
        </div>
      ))}
      <div className="body">
        <label className="row">
          <input type="checkbox" checked={isIncluded} onChange={({ target }) => include(target.checked)} />
          {say('abortedInclude')}
        </label>
        <p className="small dim">{say('abortedHint')}</p>
      </div>
    </section>
  );
}
