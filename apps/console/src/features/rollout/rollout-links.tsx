import './rollout.css';
import { type ActivityEntry, type Rollout, type RolloutReasonCode } from '@conclave/center-api';
import { type AbortedChanges, parseRef } from '@conclave/config-model';
import { useQuery } from '@tanstack/react-query';
import { Link } from '@tanstack/react-router';
import { type ReactElement } from 'react';
import { useCutList } from '../../parts/cut-list.js';
import { pathsText } from '../../parts/path-text.js';
import { useTexts } from '../../texts/texts.js';
import { hasFrozenContent, isActive, rolloutsQuery } from '../../data/rollout-queries.js';
import { namesOf, reasonText, RolloutState, tones } from './rollout-state.js';

const namedMax = 10;
const actions = ['started', 'paused', 'resumed', 'promoted', 'aborted'] as const;

/** Rows for a list, such as "Needs attention". */
export function RolloutLinks({ rollouts }: { readonly rollouts: readonly Rollout[] }) {
  const { say } = useTexts();
  return rollouts.map((rollout) => (
    <Link key={rollout.id} to="/$env/-/rollouts/$id" params={{ env: rollout.env, id: rollout.id }}>
      <span className={`dot ${tones[rollout.state]}`} />
      <span className="grow rollout-wrap">
        {say('rolloutOf', { name: namesOf(rollout, say) })} · <RolloutState rollout={rollout} />{' '}
        {hasFrozenContent(rollout) && <span className="chip warn">{say('rolloutFrozen')}</span>}
      </span>
    </Link>
  ));
}

/** Explains where a namespace's draft went, and what a release would do now. */
export function RolloutNotes({
  env,
  app,
  namespaces,
}: {
  readonly env: string;
  readonly app: string;
  readonly namespaces: readonly string[];
}) {
  const { say } = useTexts();
  const { data = [] } = useQuery(rolloutsQuery(env));
  return data
    .filter((rollout) =>
      rollout.documents.some(
        (each) =>
          each.app === app &&
          namespaces.includes(each.namespace) &&
          (isActive(rollout) || each.frozen !== undefined),
      ),
    )
    .map((rollout) => (
      <div key={rollout.id} className="notice">
        <span className="grow">
          {say(isActive(rollout) ? 'rolloutNote' : 'rolloutFrozenNote', { name: namesOf(rollout, say) })}
        </span>{' '}
        <Link className="link" to="/$env/-/rollouts/$id" params={{ env, id: rollout.id }}>
          {say('rolloutShow')}
        </Link>
      </div>
    ));
}

/** Names the changes that an aborted rollout has returned to a draft. */
export function AbortedNote({
  env,
  aborted,
}: {
  readonly env: string;
  readonly aborted: AbortedChanges;
}): ReactElement {
  const { say } = useTexts();
  const names = [
    ...aborted.paths.map((path) => path || say('abortedDocument')),
    ...(aborted.extends === true ? [say('abortedBases')] : []),
  ];
  const { shown, more } = useCutList(names, namedMax);
  return (
    <div className="notice rollout-wrap">
      {say('abortedDraft', { paths: pathsText(shown, say) })} {more}{' '}
      <Link className="link" to="/$env/-/rollouts/$id" params={{ env, id: aborted.rollout }}>
        {say('rolloutShow')}
      </Link>
    </div>
  );
}

export function isRolloutAction(action: string): action is `rollout-${(typeof actions)[number]}` {
  return actions.some((each) => action === `rollout-${each}`);
}

/** The sentence for an audit entry about a rollout. */
export function RolloutAction({ env, entry }: { readonly env: string; readonly entry: ActivityEntry }) {
  const { say } = useTexts();
  const { app, namespace, reason, detail: id = '' } = entry;
  const action = actions.find((each) => entry.action === `rollout-${each}`)!;
  const name = (entry.drafts?.map(parseRef) ?? [{ app, namespace }])
    .map((ref) => `${ref.app} / ${ref.namespace}`)
    .join(say('comma'));
  const why =
    reason === undefined || reason === 'user'
      ? ''
      : say('colon') + reasonText({ code: reason as RolloutReasonCode }, say);
  return (
    <div className="cut">
      <Link to="/$env/-/rollouts/$id" params={{ env: entry.env ?? env, id }} data-line>
        {say(`rolloutAction_${action}`, { name }) + why}
      </Link>
    </div>
  );
}
