import {
  type Instance,
  instanceProblems,
  type InstancesIssue,
  instanceState,
  outcomeOfRelease,
  type Progress,
  type ReleaseIssue,
  type StatusIssue,
} from '@conclave/center-api';
import { append } from '../../platform/namespace/link-graph.js';

const namedMax = 5;
/** The other states are listed by namespace, with the release that they are about. */
const listedStates = ['unhealthy', 'missing', 'from-cache'] as const;

/** An instance that has failed with a release is usually unhealthy too. It is then reported once, as unhealthy. */
export function fleetIssues(
  instances: readonly Instance[],
  progress: readonly Progress[],
): readonly StatusIssue[] {
  const unhealthy = instances.filter((each) => isIn(each, 'unhealthy'));
  const failing = progress.filter(({ failed = 0 }) => failed > 0);
  return [
    ...listedStates.flatMap((state) => {
      const byApp = new Map<string, Instance[]>();
      for (const each of instances) if (isIn(each, state)) append(byApp, each.app, each);
      return [...byApp].map(([app, own]) => instancesIssue(app, state, own, failing));
    }),
    ...progress.flatMap((each) => releaseIssues(each, each.failed ? countFailed(unhealthy, each) : 0)),
  ];
}

/** An instance that has rejected a release can also be unhealthy. */
function isIn(instance: Instance, state: InstancesIssue['state']): boolean {
  return state === 'unhealthy'
    ? instanceProblems(instance).includes(state)
    : instanceState(instance) === state;
}

function countFailed(instances: readonly Instance[], release: Progress): number {
  return instances.filter(({ namespaces }) =>
    namespaces.some((running) => outcomeOfRelease(running, release)?.state === 'failed'),
  ).length;
}

function instancesIssue(
  app: string,
  state: InstancesIssue['state'],
  instances: readonly Instance[],
  failing: readonly Progress[],
): StatusIssue {
  const unhealthy = state === 'unhealthy' ? instances : [];
  const failedReleases = failing
    .map((each) => ({
      app: each.app,
      namespace: each.namespace,
      release: each.release,
      count: countFailed(unhealthy, each),
    }))
    .filter(({ count }) => count > 0);
  return {
    kind: 'instances',
    app,
    severity: state === 'unhealthy' ? 'error' : 'warning',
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
    ...(failedReleases.length > 0 && { failedReleases }),
  };
}

function releaseIssues(progress: Progress, reportedAsUnhealthy: number): readonly StatusIssue[] {
  const { app, namespace, release, rejected, failed = 0, pending, restartNeeded } = progress;
  const counts: readonly (readonly [ReleaseIssue['state'], StatusIssue['severity'], number])[] = [
    ['failed', 'error', failed - reportedAsUnhealthy],
    ['rejected', 'error', rejected - failed],
    ['pending', 'warning', pending],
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
