import {
  type AppUsage,
  type ClusterMember,
  type ClusterProblem,
  type ClusterStatus,
  type PrefixUsage,
  type StoreUsage,
} from '@conclave/center-api';
import { decodeSegment } from '@conclave/config-model';

/** From this percentage of the quota, members reject the writes of heavy apps. */
const limitedFromPercent = 90;

/**
 * Merges the usage that the members report, and leaves out the apps that the caller cannot view.
 *
 * @param showsPrefixes a prefix can contain any team's keys.
 */
export function withUsage(
  status: ClusterStatus,
  mayView: (app: AppUsage) => boolean,
  showsPrefixes: boolean,
): ClusterStatus {
  const reports = status.members
    .flatMap(({ report, role }) =>
      report?.usage === undefined ? [] : [{ ...report.usage, leads: role === 'leader' }],
    )
    .sort((a, b) => Number(b.isComplete) - Number(a.isComplete) || Number(b.leads) - Number(a.leads));
  const [best] = reports;
  if (best === undefined) return status;
  const { isComplete, growthBytesPerSecond, hasRetention } = best;
  const prefixes = mergedPrefixes(reports);
  const all = mergedApps(reports);
  const apps = all.filter(mayView);
  const compactsEarly = reports.some((each) => each.compactsEarly);
  const rejectsWrites = [...all, ...prefixes].some(({ isLimited }) => isLimited === true);
  const keepsUp = compactsEarly && !rejectsWrites && !status.problems.some(isNearlyFull);
  const fullInSeconds = keepsUp ? undefined : secondsUntilFull(status.members, growthBytesPerSecond);
  return {
    ...status,
    members: status.members.map(withoutUsage),
    problems: [
      // The remedy for the quota would discard the remaining history for nothing.
      ...status.problems
        .filter(({ kind }) => !(keepsUp && kind === 'quota'))
        .map((problem) =>
          problem.kind === 'quota' && hasRetention ? { ...problem, hasRetention } : problem,
        ),
      ...apps
        .filter(({ isLimited }) => isLimited)
        .map(({ env, app }) => ({ kind: 'app-limited', env, app }) as const),
      ...(compactsEarly ? [{ kind: 'early-compaction' } as const] : []),
    ],
    usage: {
      apps,
      ...(showsPrefixes && prefixes.length > 0 ? { prefixes } : {}),
      isComplete,
      compactsEarly,
      ...(hasRetention === undefined ? {} : { hasRetention }),
      ...(growthBytesPerSecond === undefined ? {} : { growthBytesPerSecond }),
      ...(fullInSeconds === undefined ? {} : { fullInSeconds }),
    },
  };
}

function isNearlyFull(problem: ClusterProblem): boolean {
  return problem.kind === 'no-space' || (problem.kind === 'quota' && problem.percent >= limitedFromPercent);
}

/** Every member applies all writes, so bytes and rates come from the first report. Each has its own clients. */
function mergedApps(reports: readonly StoreUsage[]): AppUsage[] {
  const merged = new Map<string, AppUsage>();
  for (const each of reports.flatMap(({ apps }) => apps)) {
    const name = `${each.env}/${each.app}`;
    const first = merged.get(name);
    merged.set(name, {
      ...(first ?? { ...each, env: decoded(each.env), app: decoded(each.app) }),
      connections: each.connections + (first?.connections ?? 0),
      watches: each.watches + (first?.watches ?? 0),
      isLimited: each.isLimited || first?.isLimited === true,
    });
  }
  return [...merged.values()].sort((a, b) => b.bytes - a.bytes);
}

/** Members restart at different times, so another member can limit a prefix whose writers the first one knows. */
function mergedPrefixes([best, ...others]: readonly StoreUsage[]): PrefixUsage[] {
  const merged = new Map(best?.prefixes?.map((each) => [each.prefix, each]));
  for (const each of others.flatMap(({ prefixes = [] }) => prefixes))
    if (each.isLimited === true) merged.set(each.prefix, each);
  return [...merged.values()].sort((a, b) => b.bytes - a.bytes);
}

/** An administrator can create users and keys with any name. */
function decoded(segment: string): string {
  try {
    return decodeSegment(segment);
  } catch {
    return segment;
  }
}

function secondsUntilFull(members: readonly ClusterMember[], growthBytesPerSecond = 0): number | undefined {
  const free = members.flatMap(({ report }) => {
    const { quotaBytes = 0, databaseBytes = 0 } = report ?? {};
    return quotaBytes > 0 ? [Math.max(0, quotaBytes - databaseBytes)] : [];
  });
  return free.length === 0 || growthBytesPerSecond <= 0
    ? undefined
    : Math.round(Math.min(...free) / growthBytesPerSecond);
}

function withoutUsage(member: ClusterMember): ClusterMember {
  if (member.report === undefined) return member;
  const { usage: _usage, ...report } = member.report;
  return { ...member, report };
}
