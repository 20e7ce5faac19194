import { type InstanceRow, isFailing, preflightCapability, restartCapability } from '@conclave/config-model';
import { type Report } from '../../fleet/instance/taken-releases.js';
import { failedNames } from '../../fleet/instance/troubles.js';
import { type CheckTarget } from './open-check.js';

export interface GroupTarget extends CheckTarget {
  readonly startedAt: number;
}

/** Instances that are assumed to validate alike. */
export interface InstanceGroup {
  /** Identifies the group across checks. */
  readonly key: string;
  readonly app: string;
  readonly build: string | undefined;
  readonly instances: number;
  /** The instances in the order of preference; empty when none can respond. */
  readonly targets: readonly GroupTarget[];
  /** The namespaces whose gray releases it runs. Empty if one of its instances runs only current releases. */
  readonly gray: readonly string[];
  /** True when all its instances restart for a release. */
  readonly canRestart: boolean;
  /** The names of all its instances. */
  readonly members: readonly string[];
}

/**
 * Groups instances by app, build, keys, requested namespaces and overridden paths. Those that reject the current
 * release are a group of their own, because their old violation can hide a new one. An instance that is stopping
 * will not run the release, and its validators may no longer work.
 */
export function instanceGroups(reports: readonly Report[]): readonly InstanceGroup[] {
  const groups = new Map<string, { readonly first: Report; readonly members: Report[] }>();
  for (const report of reports) {
    const { id, row } = report;
    if (row.stopping === true) continue;
    const namespaces = [...row.namespaces].map(([name, { state, overridden = [] }]) =>
      [name, state === 'rejected', ...overridden].join('\n'),
    );
    const key = JSON.stringify([
      id.app,
      ...(responds(row) ? [row.build, row.keyIds, namespaces.sort()] : []),
    ]);
    const group = groups.get(key) ?? { first: report, members: [] };
    groups.set(key, group);
    group.members.push(report);
  }
  return [...groups].map(([key, { first, members }]) => {
    const { id, row } = first;
    return {
      key,
      app: id.app,
      build: responds(row) ? row.build : undefined,
      instances: members.length,
      targets: responds(row) ? bestFirst(members).map(targetOf) : [],
      gray: responds(row) && members.every(isGray) ? [...new Set(members.flatMap(grayNames))] : [],
      canRestart: members.every((member) => member.row.capabilities?.includes(restartCapability)),
      members: members.map((member) => member.id.instance),
    };
  });
}

function responds({ capabilities = [] }: InstanceRow): boolean {
  return capabilities.includes(preflightCapability);
}

function grayNames({ row }: Report): readonly string[] {
  const names: string[] = [];
  for (const [name, applied] of row.namespaces) {
    if (applied.gray !== undefined) names.push(name);
    for (const [base, { gray }] of applied.extends ?? []) if (gray !== undefined) names.push(base);
  }
  return names;
}

function isGray(report: Report): boolean {
  return grayNames(report).length > 0;
}

/** True unless the instance reports a failed health check, or a failure with its release. */
export function isHealthy(row: InstanceRow): boolean {
  return !isFailing(row.health) && failedNames(row).length === 0;
}

/**
 * A canary validates with values that a new instance does not get. Only the crash of a healthy instance is evidence
 * against the values. During a deployment, the oldest instances stop.
 */
function bestFirst(members: readonly Report[]): readonly Report[] {
  const ranked = members.map((report) => ({
    report,
    rank: 2 * Number(isGray(report)) + Number(!isHealthy(report.row)),
    startedAt: report.row.startedAt ?? 0,
  }));
  return ranked.sort((a, b) => a.rank - b.rank || b.startedAt - a.startedAt).map(({ report }) => report);
}

export function targetOf({ id, row }: Report): GroupTarget {
  return {
    name: id.instance,
    instanceId: row.sharedId?.instanceId ?? id.instance,
    startedAt: row.startedAt ?? 0,
  };
}
