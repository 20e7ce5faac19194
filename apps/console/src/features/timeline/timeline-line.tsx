import {
  type ActivityEntry,
  decisionsOf,
  type FleetEvent,
  type JobEvent,
  type TimelineFleet,
  type TimelineRelease,
  type TimelineRequest,
  type TimelineRollout,
  type TimelineRow,
} from '@conclave/center-api';
import { Link } from '@tanstack/react-router';
import { Fragment, type ReactElement, type ReactNode } from 'react';
import { Deed } from '../activity/deed.js';
import { decisionText, RequestTitle, tones } from '../approval/approval-links.js';
import { firstNames } from '../../parts/first-names.js';
import { useCutList } from '../../parts/cut-list.js';
import { shortName } from '../../parts/short-name.js';
import { Author, PipelineRun } from '../../parts/author.js';
import { useDenials } from '../../parts/write-button.js';
import { RolloutState } from '../rollout/rollout-state.js';
import { stateText, toneOf } from '../scheduled-jobs/job-parts.js';
import { useTexts } from '../../texts/texts.js';
import { clock } from '../../texts/time.js';
import { hasFailed } from './failed-release.js';
import { AppReleaseActions, EnvReleaseActions } from './release-actions.js';
import { ReleaseChanges, ReleaseFacts } from './release-parts.js';

/** An environment, or one app in it. */
export interface TimelineScope {
  readonly env: string;
  readonly app?: string;
}

interface Props<Row> {
  readonly scope: TimelineScope;
  readonly row: Row;
}

interface Releases {
  /** The release rows of the whole timeline. */
  readonly releases: readonly TimelineRelease[];
}

const appsMax = 5;

const eventTones: Readonly<Record<FleetEvent['kind'], string>> = {
  build: 'wait',
  unhealthy: 'bad',
  recovered: 'good',
  flapping: 'warn',
  missing: 'warn',
  rejected: 'bad',
};

const actionTones: Readonly<Record<string, string>> = {
  'release-failed': 'bad',
  'job-unhealthy': 'bad',
  'job-recovered': 'good',
  'lock-force-released': 'warn',
  'leader-stepped-down': 'warn',
};

export function TimelineLine({ scope, row, releases }: Props<TimelineRow> & Releases): ReactElement {
  const { at, kind } = row;
  if (kind === 'release') return <Release scope={scope} row={row} releases={releases} />;
  if (kind === 'rollout') return <Rollout scope={scope} row={row} />;
  if (kind === 'request') return <Request scope={scope} row={row} />;
  if (kind === 'fleet' && row.event.kind in eventTones) return <Fleet scope={scope} row={row} />;
  if (kind === 'jobs') return <Jobs scope={scope} row={row.event} />;
  if (kind === 'action') return <Action scope={scope} row={row.entry} />;
  // A later center can report other kinds.
  return (
    <Line at={at} tone="wait">
      {kind === 'fleet' ? row.event.kind : kind}
    </Line>
  );
}

interface LineProps {
  readonly at: number;
  readonly tone: string;
  readonly children: ReactNode;
  readonly details?: ReactNode;
  readonly actions?: ReactNode;
}

function Line({ at, tone, children, details, actions }: LineProps): ReactElement {
  const { language } = useTexts();
  const date = new Date(at);
  return (
    <div>
      <time className="mono dim" dateTime={date.toISOString()} title={date.toISOString()}>
        {date.toLocaleTimeString(language, { hour: '2-digit', minute: '2-digit', second: '2-digit' })}
      </time>
      <span className={`dot ${tone}`} />
      <div className="grow">
        {children}
        <div className="small dim">{details}</div>
      </div>
      {actions && <div className="row row-actions">{actions}</div>}
    </div>
  );
}

function AppLinks({ env, apps }: { readonly env: string; readonly apps: readonly string[] }): ReactElement {
  const { shown, more } = useCutList(apps, appsMax);
  return (
    <>
      {shown.map((app) => (
        <Fragment key={app}>
          <Link to="/$env/$app" params={{ env, app }}>
            <strong>{app}</strong>
          </Link>
          {' · '}
        </Fragment>
      ))}
      {more && <>{more} · </>}
    </>
  );
}

function Release({ scope: { env, app }, row, releases }: Props<TimelineRelease> & Releases): ReactElement {
  const denialOf = useDenials();
  const apps = [...new Set((row.isInherited ? row.effective : row.releases).map((each) => each.app))].filter(
    (each) => denialOf({ role: 'viewer', scope: { env, app: each } }) === undefined,
  );
  // A restore covers one app, so with several apps it starts from their timelines.
  const only = app ?? (apps.length === 1 ? apps[0] : undefined);
  const actions =
    app === undefined && !row.isInherited ? (
      <EnvReleaseActions env={env} row={row} all={releases} />
    ) : (
      only !== undefined && <AppReleaseActions env={env} app={only} row={row} />
    );
  const details = (
    <>
      {app === undefined && <AppLinks env={env} apps={apps} />}
      <ReleaseFacts env={env} row={row} />
    </>
  );
  return (
    <Line
      at={row.at}
      tone={hasFailed(row) ? 'bad' : row.emergency === undefined ? 'wait' : 'warn'}
      details={details}
      actions={actions}
    >
      <ReleaseChanges env={env} app={only} row={row} />
    </Line>
  );
}

function Action({ scope: { env }, row: entry }: Props<ActivityEntry>): ReactElement {
  const { at, action, by, comment } = entry;
  // The comment of a store restore repeats its note in English.
  const details = (
    <>
      <Author by={by} />
      {comment !== '' && action !== 'restored' && ` · ${comment}`}
    </>
  );
  return (
    <Line at={at} tone={actionTones[action] ?? 'wait'} details={details}>
      <Deed env={env} entry={entry} />
    </Line>
  );
}

function Rollout({ scope: { env, app }, row }: Props<TimelineRollout>): ReactElement {
  const { say, language } = useTexts();
  const { at, documents, startedAt, endedAt, rollout } = row;
  const paths = firstNames(
    say,
    documents.flatMap((each) => each.paths),
  );
  const details = (
    <>
      {documents.map((each) => `${each.app} / ${each.namespace}`).join(say('comma'))} ·{' '}
      {say('timelineRolloutStarted', { time: clock(startedAt, language) })}
      {rollout !== undefined && (
        <>
          {' · '}
          <Link to="/$env/-/rollouts/$id" params={{ env, id: rollout.id }} data-line>
            <RolloutState rollout={rollout} />
          </Link>
        </>
      )}
    </>
  );
  return (
    <Line at={at} tone="warn" details={details}>
      {say(endedAt === undefined ? 'timelineRolloutActive' : 'kind_rollout-aborted')}
      {paths !== '' && say('colon')}
      <strong className="mono">{paths}</strong>{' '}
      {(app === undefined ? rollout === undefined : documents.every((each) => each.app !== app)) && (
        <span className="chip">{say('timelineInherited')}</span>
      )}
    </Line>
  );
}

function Request({ scope: { env }, row: { at, request } }: Props<TimelineRequest>): ReactElement {
  const { say } = useTexts();
  const { id, state, requested } = request;
  const details = (
    <>
      {say('approvalRequestedBy', { name: requested.by.name })}
      <PipelineRun by={requested.by} />
      {requested.comment && ` · ${requested.comment}`}
      {decisionsOf(request).map((each) => ` · ${decisionText(each, say)}`)}
    </>
  );
  return (
    <Line at={at} tone="wait" details={details}>
      <Link to="/$env/-/approvals/$id" params={{ env, id }} data-line>
        <RequestTitle request={request} />{' '}
        <span className={`chip ${tones[state]}`}>{say(`approvalState_${state}`)}</span>
      </Link>
    </Line>
  );
}

function Jobs({ scope: { env, app = '' }, row: { at, kind, names, count } }: Props<JobEvent>): ReactElement {
  const { say } = useTexts();
  const [first = ''] = names;
  return (
    <Line at={at} tone={toneOf(kind)} details={count > 1 && firstNames(say, names, count)}>
      <Link
        to="/$env/$app/-/jobs"
        params={{ env, app }}
        search={count > 1 ? {} : { filter: first }}
        data-line
      >
        {say('jobEvent', { count, name: first, state: stateText(kind, say) })}
      </Link>
    </Line>
  );
}

function Fleet({ scope, row: { event, app = scope.app ?? '' } }: Props<TimelineFleet>): ReactElement {
  const { env } = scope;
  const { say, language } = useTexts();
  const { kind, at, lastAt, count, instances, reason, build = '', previousBuild } = event;
  const details = [
    firstNames(
      say,
      instances.map((name) => shortName(name)),
      count,
    ),
    reason,
    lastAt - at >= 1_000 && say('timelineUntil', { time: clock(lastAt, language) }),
  ];
  const title =
    kind === 'build' && previousBuild !== undefined
      ? say('timelineBuildReplaced', { build, previousBuild })
      : say(`timelineEvent_${kind}`, { count, build });
  return (
    <Line
      at={at}
      tone={eventTones[kind]}
      details={
        <>
          {scope.app === undefined && <AppLinks env={env} apps={[app]} />}
          {details.filter(Boolean).join(' · ')}
        </>
      }
    >
      <Link to="/$env/$app/-/instances" params={{ env, app }} data-line>
        {eventTones[kind] === 'bad' ? <strong>{title}</strong> : title}
      </Link>
    </Line>
  );
}
