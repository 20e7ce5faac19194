import {
  type ActivityEntry,
  type ApprovalRequest,
  type FleetEvent,
  type TimelineRelease,
  type TimelineRollout,
  type TimelineRow,
} from '@conclave/center-api';
import { refText } from '@conclave/config-model';
import { visible } from '../../table.js';
import { type InteractiveTerminal, type WallClock } from '../../terminal.js';
import { changeLines, counted, namesText, pathName } from '../base/changes.js';
import { rejectionText } from './issue-lines.js';
import { stateLine } from '../releasing/rollout-lines.js';
import { exactTime } from '../base/times.js';
import { verdictWords } from '../releasing/verdict-lines.js';

interface RowText {
  readonly label: string;
  readonly summary: string;
  readonly details?: readonly string[];
}

/** Only the first line of a row starts in the first column, with its time. */
export function rowLines(row: TimelineRow, terminal: InteractiveTerminal): readonly string[] {
  const { label, summary, details = [] } = rowText(row, terminal);
  return [
    `${exactTime(row.at, terminal.wallClock)}  ${label.padEnd(9)}  ${summary}`,
    ...details.map((line) => `  ${line}`),
  ];
}

function rowText(row: TimelineRow, terminal: InteractiveTerminal): RowText {
  const clock = terminal.wallClock;
  const label = row.kind;
  switch (row.kind) {
    case 'release':
      return releaseText(row, terminal);
    case 'rollout':
      return rolloutText(row, clock);
    case 'request':
      return requestText(row.request);
    case 'fleet':
      return fleetText(row.event, row.app, clock);
    case 'action':
      return actionText(row.entry);
    case 'jobs':
      return { label: 'job', summary: `${row.event.kind}: ${namesText(row.event.names, row.event.count)}` };
    default:
      return { label, summary: 'upgrade the CLI to see this row, or pass --output json' };
  }
}

function releaseText(row: TimelineRelease, terminal: InteractiveTerminal): RowText {
  const { by, comment, approval, rollout, restoredTo, emergency } = row;
  const releases = row.releases.map(({ release, isCurrent, restores, ...name }) => {
    const origin = restores === undefined ? '' : `, back to ${restores}`;
    return `${refText(name)} release ${release}${isCurrent ? ' (current)' : ''}${origin}`;
  });
  const notes = [
    row.verdict && ['verdict', ...verdictWords(row.verdict, row.afterVerdict, terminal)].join(': '),
    restoredTo !== undefined && `restored to ${exactTime(restoredTo, terminal.wallClock)}`,
    emergency && `emergency ${emergency}, without approval`,
    approval?.requestedBy && `requested by ${approval.requestedBy}`,
    approval && `approved by ${approval.by}`,
    rollout && `rollout ${rollout.id} started at ${exactTime(rollout.startedAt, terminal.wallClock)}`,
  ].filter(Boolean);
  return {
    label: releaseLabel(row),
    summary: `${releases.join('; ') || 'a base that you cannot view'}${by ? ` by ${by.name}` : ''}${comment ? `: ${comment}` : ''}`,
    details: [...(notes.length === 0 ? [] : [notes.join(', ')]), ...valueLines(row)],
  };
}

function releaseLabel({ isInherited, restoredTo, releases }: TimelineRelease): string {
  if (isInherited === true) return 'inherited';
  if (restoredTo !== undefined) return 'restore';
  return releases.some(({ restores }) => restores !== undefined) ? 'rollback' : 'release';
}

function valueLines({ effective, changeCount }: TimelineRelease): readonly string[] {
  const omitted = changeCount - effective.reduce((sum, { changes }) => sum + changes.length, 0);
  const lines = [
    ...effective.flatMap(({ changes, isPartial, ...name }) => [
      `${refText(name)}${isPartial === true ? ' (incomplete)' : ''}`,
      ...changeLines(changes),
    ]),
    ...(omitted > 0 ? [`… ${counted(omitted, 'more change')}`] : []),
  ];
  return lines.length === 0 ? ['no value changes'] : lines;
}

function rolloutText({ documents, rollout, startedAt, endedAt }: TimelineRollout, clock: WallClock): RowText {
  const ownerless = `of another team: ${endedAt === undefined ? 'in progress' : 'aborted'}`;
  return {
    label: 'rollout',
    summary: rollout === undefined ? ownerless : `${rollout.id} by ${rollout.by.name}: ${stateLine(rollout)}`,
    details: [
      ...(endedAt === undefined
        ? []
        : [`ran from ${exactTime(startedAt, clock)} to ${exactTime(endedAt, clock)}`]),
      ...documents.map(({ paths, ...name }) =>
        `${refText(name)}  ${namesText(paths.map(pathName))}`.trimEnd(),
      ),
    ],
  };
}

function requestText({ id, state, kind, documents, requested, decided }: ApprovalRequest): RowText {
  const names = documents.map(refText).join(', ');
  return {
    label: 'request',
    summary: `${id} by ${requested.by.name}, ${state}: ${kind} of ${names}`,
    details: state === 'rejected' ? [rejectionText(decided)] : [],
  };
}

function actionText({
  action,
  app,
  namespace,
  namespaces,
  subject,
  instance,
  reason,
  by,
  comment,
}: ActivityEntry): RowText {
  const place = namespaces?.map(refText).join(', ') ?? [app, namespace].filter(Boolean).join('/');
  const words = [
    action,
    place,
    subject,
    instance && `on ${instance}`,
    reason && `(${reason})`,
    `by ${by.name}`,
  ]
    .filter(Boolean)
    .join(' ');
  return { label: 'action', summary: visible(`${words}${comment && `: ${comment}`}`) };
}

function fleetText(event: FleetEvent, app: string | undefined, clock: WallClock): RowText {
  const { kind, count, instances, reason, build, previousBuild, at, lastAt } = event;
  const builds =
    build === undefined ? '' : `${previousBuild === undefined ? '' : `${previousBuild} → `}${build} on `;
  const subject = kind === 'rejected' ? 'a release, by ' : builds;
  return {
    label: kind,
    summary: `${subject}${counted(count, 'instance')}${app === undefined ? '' : ` of ${app}`} (${namesText(instances, count)})${reason ? `: ${reason}` : ''}`,
    details: lastAt > at ? [`last change at ${exactTime(lastAt, clock)}`] : [],
  };
}
