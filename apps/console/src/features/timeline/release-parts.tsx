import { releasePage } from '../release/release-page-link.js';
import { VerdictChip } from '../release/verdict-chip.js';
import './timeline.css';
import { type TimelineRelease } from '@conclave/center-api';
import { plainPath } from '@conclave/config-model';
import { Link } from '@tanstack/react-router';
import { Fragment, type ReactElement, useState } from 'react';
import { Author } from '../../parts/author.js';
import { Change } from '../../parts/values.js';
import { useDenials } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { clock } from '../../texts/time.js';

const collapsedMax = 3;

interface Props {
  readonly env: string;
  readonly row: TimelineRelease;
}

/** One line for each changed key. With `app`, a key links to its values on that app's instances. */
export function ReleaseChanges({
  env,
  app,
  row,
}: Props & { readonly app?: string | undefined }): ReactElement {
  const { say } = useTexts();
  const [isExpanded, setIsExpanded] = useState(false);
  const all = row.effective.flatMap((each) =>
    each.changes.map((change) => ({ change, place: `${each.app} / ${each.namespace}` })),
  );
  // A secret that became cleartext must not disappear behind "and 3 more".
  const shown = all.filter(
    ({ change }, at) => isExpanded || at < collapsedMax || change.secretChange === 'decrypted',
  );
  const isPartial = row.effective.some((each) => each.isPartial);
  const more = say('andMore', { count: row.changeCount - shown.length });
  return (
    <>
      {shown.map(({ change, place }) => {
        const path = <strong className="mono">{plainPath(change.path) || say('text')}</strong>;
        return (
          <div key={`${place} ${change.path}`} className="changed-key">
            {app === undefined ? (
              path
            ) : (
              <Link
                to="/$env/$app/-/instances"
                params={{ env, app }}
                search={{ key: change.path }}
                title={say('explainCompare')}
              >
                {path}
              </Link>
            )}{' '}
            <Change change={change} />{' '}
            {row.isInherited && <span className="chip">{say('timelineInherited')}</span>}{' '}
            {row.effective.length > 1 && <span className="small dim">{place}</span>}
          </div>
        );
      })}
      {shown.length < all.length ? (
        <button type="button" className="chip" onClick={() => setIsExpanded(true)}>
          {more}
        </button>
      ) : (
        row.changeCount > shown.length && <AllChanges env={env} row={row} text={more} />
      )}
      {(isPartial || all.length === 0) && (
        <div className="dim">{say(isPartial ? 'effectivePartial' : 'noValueChanged')}</div>
      )}
    </>
  );
}

/** A row has only the first changes. The page of its release has all of them. */
function AllChanges({ env, row, text }: Props & { readonly text: string }): ReactElement {
  const denialOf = useDenials();
  const first = row.releases.find(
    (each) => denialOf({ role: 'viewer', scope: { env, ...each } }) === undefined,
  );
  return first === undefined ? (
    <div className="dim">{text}</div>
  ) : (
    <Link className="chip" {...releasePage(env, first)}>
      {text}
    </Link>
  );
}

/** What was released, by whom and why. */
export function ReleaseFacts({ env, row }: Props): ReactElement {
  const { say, language } = useTexts();
  const denialOf = useDenials();
  const { releases, by, approval, rollout, restoredTo, emergency, comment } = row;
  const rollbacks = releases.map(
    ({ app, namespace, restores: number }) =>
      number && say(releases.length > 1 ? 'backToOf' : 'backTo', { number, name: `${app} / ${namespace}` }),
  );
  const facts = [
    ...(restoredTo === undefined ? rollbacks : [say('restoredTo', { time: clock(restoredTo, language) })]),
    row.verdict && <VerdictChip state={row.afterVerdict ?? row.verdict} />,
    emergency && say('kind_emergency-restored'),
    by && <Author by={by} />,
    approval?.requestedBy &&
      approval.requestedBy !== by?.name &&
      say('approvalRequestedBy', { name: approval.requestedBy }),
    approval && (
      <Link to="/$env/-/approvals/$id" params={{ env, id: approval.id }}>
        {say('timelineApprovedBy', { name: approval.by })}
      </Link>
    ),
    rollout && (
      <Link to="/$env/-/rollouts/$id" params={{ env, id: rollout.id }}>
        {say('timelineRolloutStarted', { time: clock(rollout.startedAt, language) })}
      </Link>
    ),
    comment,
  ];
  return (
    <>
      {releases.length === 0 && say('timelineHiddenBase')}
      {releases.map(({ app, namespace, release }, at) => {
        const text = `${app} / ${namespace}${say('comma')}${say('release', { number: release })}`;
        const params = { env, app, namespace };
        return (
          <Fragment key={text}>
            {at > 0 && ' · '}
            {denialOf({ role: 'viewer', scope: params }) === undefined ? (
              <Link
                to="/$env/$app/$namespace"
                params={params}
                search={{ view: 'history', release }}
                data-line
              >
                {text}
              </Link>
            ) : (
              text
            )}
          </Fragment>
        );
      })}
      {facts.map((fact, at) => fact && <Fragment key={at}> · {fact}</Fragment>)}
    </>
  );
}
