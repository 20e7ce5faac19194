import {
  type FleetEvent,
  type JobEvent,
  type TimelineRelease,
  type TimelineRequest,
  type TimelineRollout,
  type TimelineRow,
} from '@conclave/center-api';
import { Link } from '@tanstack/react-router';
import { type ReactElement, type ReactNode } from 'react';
import { RequestTitle, tones } from '../approval/approval-links.js';
import { firstNames } from '../home/fleet-lines.js';
import { type AppName } from '../home/home-queries.js';
import { Undo } from '../overview/undo.js';
import { PipelineRun } from '../parts/author.js';
import { RestoreButton } from '../restore/restore-button.js';
import { RolloutState } from '../rollout/rollout-state.js';
import { stateText, toneOf } from '../scheduled-jobs/job-parts.js';
import { useTexts } from '../texts/texts.js';
import { clock } from '../texts/time.js';
import { ReleaseChanges, ReleaseFacts } from './release-parts.js';

interface Props<Row> {
  readonly name: AppName;
  readonly row: Row;
}

const eventTones: Readonly<Record<FleetEvent['kind'], string>> = {
  build: 'wait',
  unhealthy: 'bad',
  recovered: 'good',
  flapping: 'warn',
  missing: 'warn',
  rejected: 'bad',
};

export function TimelineLine({ name, row }: Props<TimelineRow>): ReactElement {
  const { at, kind } = row;
  if (kind === 'release') return <Release name={name} row={row} />;
  if (kind === 'rollout') return <Rollout name={name} row={row} />;
  if (kind === 'request') return <Request name={name} row={row} />;
  if (kind === 'fleet' && row.event.kind in eventTones) return <Fleet name={name} row={row.event} />;
  if (kind === 'jobs') return <Jobs name={name} row={row.event} />;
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

function Release({ name, row }: Props<TimelineRelease>): ReactElement {
  const [first, ...others] = row.releases.filter(({ app }) => app === name.app);
  // There is nothing to return to before a first release.
  const isFirst = first !== undefined && row.releases.every(({ release }) => release === '1');
  const canUndo =
    first !== undefined && row.releases.every(({ isCurrent, release }) => isCurrent && release !== '1');
  const actions = !isFirst && (
    <>
      {canUndo && <Undo env={name.env} releases={[first, ...others]} />}
      <RestoreButton {...name} before={row.at} />
    </>
  );
  return (
    <Line
      at={row.at}
      tone={row.emergency === undefined ? 'wait' : 'warn'}
      details={<ReleaseFacts env={name.env} row={row} />}
      actions={actions}
    >
      <ReleaseChanges env={name.env} app={name.app} row={row} />
    </Line>
  );
}

function Rollout({ name: { env, app }, row }: Props<TimelineRollout>): ReactElement {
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
      {documents.every((each) => each.app !== app) && (
        <span className="chip">{say('timelineInherited')}</span>
      )}
    </Line>
  );
}

function Request({ name: { env }, row: { at, request } }: Props<TimelineRequest>): ReactElement {
  const { say } = useTexts();
  const { id, state, requested, decided } = request;
  const details = (
    <>
      {say('approvalRequestedBy', { name: requested.by.name })}
      <PipelineRun by={requested.by} />
      {requested.comment && ` · ${requested.comment}`}
      {decided && ` · ${say('approvalDecidedBy', { name: decided.by.name })}`}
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

function Jobs({ name, row: { at, kind, names, count } }: Props<JobEvent>): ReactElement {
  const { say } = useTexts();
  const [first = ''] = names;
  return (
    <Line at={at} tone={toneOf(kind)} details={count > 1 && firstNames(say, names, count)}>
      <Link to="/$env/$app/-/jobs" params={name} search={count > 1 ? {} : { filter: first }} data-line>
        {say('jobEvent', { count, name: first, state: stateText(kind, say) })}
      </Link>
    </Line>
  );
}

function Fleet({ name, row: event }: Props<FleetEvent>): ReactElement {
  const { say, language } = useTexts();
  const { kind, at, lastAt, count, instances, reason, build = '', previousBuild } = event;
  const details = [
    firstNames(say, instances, count),
    reason,
    lastAt - at >= 1_000 && say('timelineUntil', { time: clock(lastAt, language) }),
  ];
  const title =
    kind === 'build' && previousBuild !== undefined
      ? say('timelineBuildReplaced', { build, previousBuild })
      : say(`timelineEvent_${kind}`, { count, build });
  return (
    <Line at={at} tone={eventTones[kind]} details={details.filter(Boolean).join(' · ')}>
      <Link to="/$env/$app/-/instances" params={name} data-line>
        {eventTones[kind] === 'bad' ? <strong>{title}</strong> : title}
      </Link>
    </Line>
  );
}
