import {
  type Instance,
  instanceProblems,
  type InstancesIssue,
  instanceState,
  type NumberedRelease,
  outcomeOfRelease,
  type Progress,
  type ReleaseIssue,
  type StatusIssue,
  hasFailedInUse,
  judgeInstance,
  stateOfRelease,
} from '@conclave/center-api';
import { includesRef } from '../../platform/namespace/dependents.js';
import { append } from '../../platform/namespace/link-graph.js';

const namedMax = 5;
const electionsMax = 20;
/** The other states are listed by namespace, with the release that they are about. */
const listedStates = ['unhealthy', 'missing', 'unsupported', 'from-cache'] as const;

/**
 * An instance that has failed with a release is usually unhealthy too. It is then reported once, as unhealthy.
 *
 * @param lost the progress among missing instances.
 * @param running the apps that have a running instance. It is needed only when instances are missing.
 */
export function fleetIssues(
  instances: readonly Instance[],
  progress: readonly Progress[],
  lost: readonly Progress[] = [],
  running: ReadonlySet<string> = new Set(),
): readonly StatusIssue[] {
  const unhealthy = instances.filter((each) => isIn(each, 'unhealthy'));
  const lostFailed = lost.filter(({ failed = 0 }) => failed > 0);
  return [
    ...listedStates.flatMap((state) => {
      const byApp = new Map<string, Instance[]>();
      for (const each of instances) if (isIn(each, state)) append(byApp, each.app, each);
      return [...byApp].map(([app, own]) =>
        instancesIssue(app, state, own, state === 'missing' && !running.has(app)),
      );
    }),
    ...electionIssues(instances),
    ...progress.flatMap((each) => releaseIssues(each, each.failed ? countFailed(unhealthy, each) : 0)),
    ...progress.filter((each) => !includesRef(lostFailed, each)).flatMap(unreportedFailures),
    ...lostFailed.flatMap((each) =>
      releaseIssues(each, 0).filter((issue) => issue.kind === 'release' && issue.state === 'failed'),
    ),
  ];
}

function electionIssues(instances: readonly Instance[]): readonly StatusIssue[] {
  const running = instances.filter(({ missingSince }) => missingSince === undefined);
  const issues = running.flatMap(({ app, instance, failedElections = [] }) =>
    failedElections.map((election): StatusIssue => {
      const severity = election.state === 'leading' ? 'error' : 'warning';
      return { kind: 'election', app, severity, instance, election };
    }),
  );
  return issues
    .sort((a, b) => Number(b.severity === 'error') - Number(a.severity === 'error'))
    .slice(0, electionsMax);
}

/** An instance that has rejected a release can also be unhealthy. */
function isIn(instance: Instance, state: InstancesIssue['state']): boolean {
  return state === 'unhealthy'
    ? instanceProblems(instance).includes(state)
    : instanceState(instance) === state;
}

/** It includes the bases of other teams, whose progress the caller cannot read. */
function releasesFailedOn(instances: readonly Instance[]): NonNullable<InstancesIssue['failedReleases']> {
  const failed = new Map<string, NumberedRelease>();
  const used = instances.flatMap(({ namespaces }) =>
    namespaces.flatMap((each) => [each, ...(each.extends ?? [])]),
  );
  for (const { app, namespace, release, outcome, state } of used)
    if (release !== undefined && hasFailedInUse(judgeInstance({ state, outcome })))
      failed.set(`${app}/${namespace}`, { app, namespace, release });
  return [...failed.values()].map((each) => ({ ...each, count: countFailed(instances, each) }));
}

function countFailed(instances: readonly Instance[], release: NumberedRelease): number {
  return instances.filter(({ namespaces }) =>
    namespaces.some((running) =>
      hasFailedInUse(
        judgeInstance({
          state: stateOfRelease(running, release),
          outcome: outcomeOfRelease(running, release),
        }),
      ),
    ),
  ).length;
}

function instancesIssue(
  app: string,
  state: InstancesIssue['state'],
  instances: readonly Instance[],
  isAppDown: boolean,
): StatusIssue {
  const unhealthy = state === 'unhealthy' ? instances : [];
  const failedReleases = releasesFailedOn(unhealthy);
  return {
    kind: 'instances',
    app,
    severity: state === 'unhealthy' || isAppDown ? 'error' : 'warning',
    state,
    count: instances.length,
    instances: instances
      .map(({ instance }) => instance)
      .sort()
      .slice(0, namedMax),
    reasons: [...new Set(unhealthy.flatMap(({ health }) => health?.reason ?? []))].slice(0, namedMax),
    ...(state === 'missing' && {
      missingSince: Math.max(...instances.map(({ missingSince = 0 }) => missingSince)),
    }),
    ...(isAppDown && { isAppDown }),
    ...(failedReleases.length > 0 && { failedReleases }),
  };
}

/** Failed starts and failed verdicts are in no running instance's report. */
function unreportedFailures(progress: Progress): readonly StatusIssue[] {
  const { app, namespace, release, applied, rejected, failedStarts, hasObservedFailure } = progress;
  const issue = { kind: 'release', app, namespace, release, severity: 'error', state: 'failed' } as const;
  if (failedStarts !== undefined) return [{ ...issue, cause: 'starts', count: failedStarts }];
  return hasObservedFailure === true && rejected === 0
    ? [{ ...issue, cause: 'observed', count: applied }]
    : [];
}

function releaseIssues(progress: Progress, reportedAsUnhealthy: number): readonly StatusIssue[] {
  const {
    app,
    namespace,
    release,
    rejected,
    failed = 0,
    pending,
    pendingCanaries = 0,
    restartNeeded,
  } = progress;
  const counts: readonly (readonly [ReleaseIssue['state'], StatusIssue['severity'], number])[] = [
    ['failed', 'error', failed - reportedAsUnhealthy],
    ['rejected', 'error', rejected - failed],
    // A rollout waits for its canaries, as for their restarts, and reports one that misses the step's deadline.
    ['pending', 'warning', pending - pendingCanaries],
    ['restart-needed', 'warning', restartNeeded?.instances ?? 0],
  ];
  return counts
    .filter(([, , count]) => count > 0)
    .map(([state, severity, count]) => ({
      kind: 'release',
      app,
      namespace,
      release,
      severity,
      state,
      count,
    }));
}
