import {
  type FrozenDraft,
  hasLeftDrafts,
  hasRemainingBake,
  instancesOfStep,
  isRequestSignal,
  type Rollout,
  type RolloutHold,
  type RolloutPreview,
  rolloutReasonText,
} from '@conclave/center-api';
import { formatDuration, formatElapsed, refText } from '@conclave/config-model';
import { visible } from '../../table.js';
import {
  changedSettingLines,
  changeLines,
  counted,
  effectiveLines,
  namesText,
  pathName,
} from '../base/changes.js';
import { requestLines } from './request-lines.js';

const namedMax = 10;

const holds: Readonly<Record<RolloutHold, string>> = {
  'store-outage': 'after a store outage',
  'driver-changed': 'after another config center took over',
  'fleet-failing': 'because other instances fail too',
};

/** One line about the state of a rollout. */
export function stateLine(rollout: Rollout): string {
  const { state, reason, hold, plan, step, bakedMs, selected, healthy, isConfirming, requests } = rollout;
  const place = `step ${step + 1} of ${plan.steps.length} (${plan.steps[step]})`;
  const why = reason === undefined ? '' : `: ${rolloutReasonText(reason)}`;
  const baked = `baked ${formatElapsed(bakedMs)} of ${formatDuration(plan.bakeMs)}`;
  if (state === 'promoted') {
    const by = rollout.promotedBy === undefined ? '' : ` by ${visible(rollout.promotedBy)}`;
    return hasRemainingBake(rollout) ? `promoted early${by} at ${place}, ${baked}` : `promoted${by}`;
  }
  if (state === 'aborted' || state === 'paused') return `${state} at ${place}${why}`;
  const cohort = `${healthy} of ${counted(instancesOfStep(rollout), 'instance')} healthy`;
  if (state === 'waiting') return `waiting for promotion: ${cohort}`;
  if (hold !== undefined) return `${place}: waiting 30s ${holds[hold]}`;
  if (selected === 0) return `${place}: waiting for a matching instance that is healthy`;
  const awaited = requests?.apps.some(({ isExercised }) => isExercised)
    ? 'conclusive request counts and a sign of life'
    : 'a sign of life';
  if (isConfirming === true) return `${place}: ${cohort}, baked; waiting for ${awaited} from each`;
  return `${place}: ${cohort}, ${baked}`;
}

/**
 * Equal for state lines that differ only in their counts and times. The first healthy canary is a new state.
 *
 * @param largestSize the most instances that the rollout has had. Its current size changes with every short-lived process.
 */
export function stateKey(
  { state, step, hold, reason, selected, healthy }: Rollout,
  largestSize: number,
): string {
  return JSON.stringify([state, step, hold, reason?.code, selected === 0, healthy === 0, largestSize]);
}

export function summaryLine(rollout: Rollout): string {
  return `${rollout.id}  ${rollout.documents.map(refText).join(', ')}  ${stateLine(rollout)}`;
}

export function statusLines(rollout: Rollout): readonly string[] {
  const { id, env, by, plan, documents, canaries, selected } = rollout;
  const labels = Object.entries(plan.labels).map(([name, values]) => `, ${name}=${values.join('|')}`);
  const listed = canaries.slice(0, namedMax);
  const others = rollout.endedAt === undefined ? selected - listed.length : 0;
  return [
    `rollout ${id} in '${env}' by ${by.name}: steps ${plan.steps.join(',')}, bake ${formatDuration(plan.bakeMs)}${labels.join('')}`,
    ...(rollout.approvedBy === undefined ? [] : [`approved by ${visible(rollout.approvedBy)}`]),
    ...(rollout.expectErrors === undefined ? [] : [`expects errors: ${visible(rollout.expectErrors)}`]),
    ...documents.flatMap(documentLines),
    ...effectiveLines(rollout, Infinity),
    stateLine(rollout),
    ...listed.map(({ app, instance, state }) => `  ${state}  ${app}/${instance}`),
    ...(others > 0 ? [`  and ${others} more`] : []),
    ...remainingLines(rollout),
    ...nextLines(rollout),
  ];
}

/** The instances that still run the change of an aborted rollout. */
export function remainingLines({ id, env, remaining }: Rollout): readonly string[] {
  if (remaining === undefined) return [];
  const { count, instances } = remaining;
  const names = instances.map(({ app, instance }) => visible(`${app}/${instance}`));
  const which = names.length === 0 ? 'of apps that you cannot view' : `(${namesText(names, count)})`;
  return [
    `the aborted change still runs on ${counted(count, 'instance')} ${which}`,
    `  restart those that do not restart by themselves; \`conclave run --restart\` is listed until its new process is up; to check again: conclave config rollout status ${id} --env ${env}`,
  ];
}

function documentLines({
  paths,
  changes,
  settings,
  ...name
}: Rollout['documents'][number]): readonly string[] {
  const lines = [...changeLines(changes ?? [], Infinity), ...changedSettingLines(settings)];
  return [
    `  ${refText(name)}: ${paths.join(', ') || 'no value changes'}`,
    ...lines.map((line) => `  ${line}`),
  ];
}

function jobLines({ jobs = [] }: Rollout): readonly string[] {
  const labels = { failed: 'jobs that failed on a canary', 'not-run': 'jobs that have not run on a canary' };
  return Object.entries(labels).flatMap(([state, label]) => {
    const names = jobs.filter((job) => job.state === state).map(({ app, name }) => visible(`${app}/${name}`));
    const more = names.length > namedMax ? `, and ${names.length - namedMax} more` : '';
    return names.length === 0 ? [] : `${label}: ${names.slice(0, namedMax).join(', ')}${more}`;
  });
}

/** What the rollout has left untested, and what the user can do now. */
export function nextLines(rollout: Rollout): readonly string[] {
  return [...requestLines(rollout), ...jobLines(rollout), ...adviceLines(rollout)];
}

export function adviceLines(rollout: Rollout): readonly string[] {
  const { id, env, state, reason, documents, plan, cannotPromote } = rollout;
  const command = (name: string): string => `conclave config rollout ${name} ${id} --env ${env}`;
  if (state === 'promoted')
    return documents.map((each) => `released  ${refText(each)} in '${env}' as release ${each.release}`);
  if (state === 'aborted' && hasLeftDrafts({ documents }))
    return [
      'nothing was released; the draft no longer has these changes: a release, rollback or edit overwrote them, or a user discarded or released them',
    ];
  if (state === 'aborted') {
    const advice =
      'releases leave them out until you set them again, start another rollout, or add --include-aborted';
    return [...abortedLines(documents, command('status')), ...(reason?.code === 'user' ? [] : [advice])];
  }
  if (reason?.code === 'preflight-failed' || reason?.code === 'missing-keys')
    return [`to see the result, and to override it: ${command('promote')}`];
  if (isRequestSignal(reason?.code))
    return [
      `if this is intended: ${command('resume')}`,
      `otherwise: ${command('abort')}; without a decision, it aborts after ${formatDuration(plan.deadlineMs)}`,
    ];
  if (state === 'paused') return [`to continue: ${command('resume')}`];
  return [
    plan.manual && cannotPromote === undefined
      ? `to release it to all instances: ${command('promote')}`
      : `to follow it: ${command('status')} --wait`,
  ];
}

function abortedLines(documents: Rollout['documents'], statusCommand: string): readonly string[] {
  if (documents.every(({ frozen }) => frozen === undefined))
    return [`nothing was released; ${returnedText(documents)}`];
  return [
    'nothing was released',
    ...documents.flatMap((each) =>
      each.frozen === undefined
        ? [`${refText(each)}: ${returnedText([each])}`]
        : frozenLines(refText(each), each.frozen),
    ),
    `to check again: ${statusCommand}`,
  ];
}

function returnedText(documents: Rollout['documents']): string {
  const missing = documents.flatMap(({ notInDraft, ...name }) =>
    notInDraft === undefined ? [] : `${notInDraft.map(pathName).join(', ')} (${refText(name)})`,
  );
  return `the changes are in the draft again${missing.length === 0 ? '' : `, except: ${missing.join('; ')}`}`;
}

function frozenLines(ref: string, { format, content, problem }: FrozenDraft): readonly string[] {
  return [
    problem === undefined
      ? `${ref}: the changes have not returned to the draft yet`
      : `${ref}: the changes cannot return to the draft yet: ${problem}`,
    `  the rollout keeps this ${format} content:`,
    ...content
      .replace(/\r?\n$/, '')
      .split(/\r?\n/)
      .map((line) => `    ${line}`),
  ];
}

export function previewLines({
  readers,
  eligible,
  unchecked,
  uncounted,
  steps,
}: RolloutPreview): readonly string[] {
  return [
    `${eligible} of ${counted(readers, 'instance')} can be selected${unchecked === 0 ? '' : `; ${unchecked} without a health check`}`,
    ...(uncounted > 0
      ? [
          `requests cannot test ${counted(uncounted, 'instance')}; that needs the SDK, and under conclave run also --pass-credentials`,
        ]
      : []),
    ...(eligible === 0 && readers > 0
      ? ['a canary must be healthy and match the labels; to repair unhealthy instances, release directly']
      : []),
    ...steps.map(({ target, size, added }, at) => {
      const names = added.slice(0, namedMax).map(({ instance }) => instance);
      const others = size - (steps[at - 1]?.size ?? 0) - names.length;
      const adds = [...names, ...(others > 0 ? [`${others} more`] : [])].join(', ');
      return `step ${at + 1} (${target}): ${counted(size, 'instance')}${adds === '' ? '' : `, adds ${adds}`}`;
    }),
  ];
}

/** A start can select other canaries than its preview, such as those with work. The later steps then differ too. */
export function withActualCanaries(
  preview: RolloutPreview,
  { canaries }: Pick<Rollout, 'canaries'>,
): RolloutPreview {
  const planned = preview.steps[0]?.added ?? [];
  const isPlanned = ({ app, instance }: Rollout['canaries'][number]): boolean =>
    planned.some((each) => each.app === app && each.instance === instance);
  if (canaries.every(isPlanned)) return preview;
  return {
    ...preview,
    steps: preview.steps.map((step, at) => ({ ...step, added: at === 0 ? canaries : [] })),
  };
}
