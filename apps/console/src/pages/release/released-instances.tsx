import {
  hasFailedInUse,
  hasPassed,
  type Instance,
  instanceName,
  type InstanceNamespace,
  judgeInstance,
  type NamespaceName,
  outcomeOfRelease,
  pathsAmong,
  type ReaderGroup,
  runningVersion,
  stateOfRelease,
  urgencyOf,
} from '@conclave/center-api';
import { Link } from '@tanstack/react-router';
import { Fragment, type ReactElement } from 'react';
import { Causes } from '../../features/instances/instance-panel.js';
import { InstanceStatus } from '../../features/instances/instance-status.js';
import { OutcomeNote } from '../../features/instances/outcome-note.js';
import { displayOf } from '../../features/instances/release-state.js';
import { RestartNote } from '../../features/instances/restart-note.js';
import { isSame, overriddenOf, takenBy } from '../../data/taking.js';
import { selectionLabel } from '../../parts/selection-label.js';
import { MoreInstances } from '../../parts/cut-list.js';
import { versionText } from '../../features/instances/version-text.js';
import { pathsText } from '../../parts/path-text.js';
import { useTexts } from '../../texts/texts.js';

const shownMax = 200;
const namesMax = 8;
/** Sorts numbers in names by value: `pod-2` comes before `pod-10`. */
const collator = new Intl.Collator('en', { numeric: true });

interface Running extends Omit<ReaderGroup, 'first'> {
  /** The first of the instances, which all report the same. */
  readonly instance: Instance;
  /** The namespace that the instance has requested: this one, or one that extends it. */
  readonly runs: InstanceNamespace;
  readonly state: ReturnType<typeof stateOfRelease>;
  readonly outcome: ReturnType<typeof outcomeOfRelease>;
}

/**
 * The instances that use a namespace, directly or because another one extends it. Those that need attention
 * come first.
 */
export function runningOf(groups: readonly ReaderGroup[], name: NamespaceName): readonly Running[] {
  return groups
    .flatMap(({ first: instance, ...group }) =>
      takenBy(instance, name).map((runs) => ({ ...group, instance, runs })),
    )
    .map((running) => ({
      ...running,
      state: stateOfRelease(running.runs, name),
      outcome: outcomeOfRelease(running.runs, name),
    }))
    .sort(
      (a, b) =>
        urgencyOf(a) - urgencyOf(b) || collator.compare(instanceName(a.instance), instanceName(b.instance)),
    );
}

export interface ShownRelease {
  readonly name: NamespaceName;
  /** Overrides and needed restarts are shown only for these keys. Undefined if any key may have changed. */
  readonly changed: readonly string[] | undefined;
  /** A verdict also knows the work of the instances, so it replaces the outcomes that have passed. */
  readonly hasVerdict: boolean;
}

/** Instances whose rows would be equal share one. */
export function Instances({
  running,
  omitted,
  ...shown
}: ShownRelease & {
  readonly running: readonly Running[];
  /** The number of instances that the center has left out. */
  readonly omitted: number;
}) {
  const { say } = useTexts();
  const groups = groupsOf(running, shown);
  const more = omitted + countOf(groups.slice(shownMax).flatMap(([, group]) => group));
  return (
    <>
      <table>
        <thead>
          <tr>
            <th style={{ width: '28%' }}>{say('instance')}</th>
            <th>{say('state')}</th>
            <th style={{ width: '20%' }}>{say('runs')}</th>
          </tr>
        </thead>
        <tbody>
          {groups.slice(0, shownMax).map(([key, group]) => (
            <Line key={key} {...shown} group={group} />
          ))}
        </tbody>
      </table>
      {more > 0 && (
        <div className="empty">
          <MoreInstances env={shown.name.env} count={more} />
        </div>
      )}
    </>
  );
}

function groupsOf(all: readonly Running[], { name, changed }: ShownRelease): readonly [string, Running[]][] {
  const groups = new Map<string, Running[]>();
  for (const running of all) {
    const { instance, runs, state } = running;
    const shown = {
      ...runs,
      source: undefined,
      overridden: overriddenOf(runs, changed),
      extends: runs.extends?.find((each) => isSame(each, name)),
    };
    const key = JSON.stringify([
      instance.app,
      state,
      shown,
      instance.state === 'unhealthy' && instance.health,
    ]);
    if (!groups.has(key)) groups.set(key, []);
    groups.get(key)!.push(running);
  }
  return [...groups];
}

function countOf(all: readonly Running[]): number {
  return all.reduce((sum, { count }) => sum + count, 0);
}

function Names({
  name: { env, app },
  group,
}: {
  readonly name: NamespaceName;
  readonly group: readonly Running[];
}): ReactElement {
  const owner = group[0]!.instance.app;
  const names = [...new Set(group.flatMap(({ instances }) => instances))]
    .sort(collator.compare)
    .slice(0, namesMax);
  const more = countOf(group) - names.length;
  return (
    <>
      {names.map((instance, at) => (
        <Fragment key={instance}>
          {at > 0 && ', '}
          <Link
            to="/$env/-/instances"
            params={{ env }}
            search={{ open: instanceName({ app: owner, instance }) }}
          >
            {instance}
          </Link>
        </Fragment>
      ))}{' '}
      {more > 0 && <MoreInstances env={env} app={owner} count={more} />}
      {owner !== app && <span className="dim"> {owner}</span>}
    </>
  );
}

function Line({ name, changed, hasVerdict, group }: ShownRelease & { readonly group: readonly Running[] }) {
  const { say } = useTexts();
  const { instance, runs, state, outcome } = group[0]!;
  const own = overriddenOf(runs, changed);
  const below = runs.extends?.find((each) => isSame(each, name));
  const version = runningVersion(runs, below);
  const { dot, word } = displayOf(state, outcome);
  const judged = judgeInstance({ state, outcome });
  const hasFailed = hasFailedInUse(judged);
  const { awaitsRestart = [], changedSinceStartup = [], trial = runs.trial } = below ?? runs;
  const awaited = state === 'applied' ? pathsAmong(awaitsRestart, changed) : [];
  return (
    <tr className={state === 'rejected' || hasFailed ? 'wrong' : ''}>
      <td className="mono" style={{ whiteSpace: 'normal' }}>
        <Names name={name} group={group} />
      </td>
      <td>
        <span className="row">
          <span className={`dot ${dot}`} />
          <span>
            {say(word)}
            {state === 'rejected' && runs.error !== undefined && say('colon') + runs.error}{' '}
            {state === 'rejected' && <Causes running={runs} />}
            {awaited.length > 0 && <RestartNote paths={awaited} />}{' '}
            {state === 'applied' && pathsAmong(changedSinceStartup, changed).length > 0 && (
              <span className="chip warn">{say('explainRead_changed')}</span>
            )}{' '}
            {own.length > 0 && (
              <span className="dim">· {say('keepsOwn', { paths: pathsText(own, say) })}</span>
            )}
          </span>
        </span>
        {!(hasVerdict && trial === undefined && hasPassed(judged)) && (
          <div style={{ marginLeft: 16 }}>
            <OutcomeNote state={state} outcome={outcome} />
          </div>
        )}
        {instance.state === 'unhealthy' && !hasFailed && <InstanceStatus instance={instance} />}
        {state === 'rejected' && version !== undefined && (
          <div className="small dim" style={{ marginLeft: 16 }}>
            {say('keepsLast')}
          </div>
        )}
      </td>
      <td>
        {version === undefined && state === 'rejected' ? say('runsNothing') : versionText(version, say)}{' '}
        {trial !== undefined && <span className="chip accent">{say(selectionLabel(trial))}</span>}
      </td>
    </tr>
  );
}
