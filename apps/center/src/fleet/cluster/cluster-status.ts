import {
  type ClusterBackup,
  type ClusterMember,
  type ClusterProblem,
  type ClusterStatus,
  type Quorum,
} from '@conclave/center-api';
import { clockSkewMaxMs, type ObservedAlarm, type ObservedCluster } from './cluster-source.js';

const quotaWarningPercent = 80;

/** Derives roles, lag, quorum and problems from an observation. */
export function clusterStatusOf(observed: ObservedCluster): ClusterStatus {
  const { connectedId, alarms } = observed;
  const leaderId = leaderOf(observed);
  const members = membersOf(observed, leaderId);
  const voters = members.filter(({ role }) => role !== 'learner');
  const outOfService = voters.flatMap(outOfServiceProblem).length;
  const quorum: Quorum = {
    voters: voters.length,
    reachable: voters.filter(({ isReachable }) => isReachable).length,
    ...(outOfService === 0 ? {} : { outOfService }),
    required: Math.floor(voters.length / 2) + 1,
    hasLeader: leaderId !== undefined,
  };
  return {
    ...(connectedId === undefined ? {} : { connectedId }),
    members,
    quorum,
    backup: backupOf(members),
    problems: [...problemsOf(members, quorum, alarms), ...clockProblems(observed)],
  };
}

/** The connected member may be the only one without a leader, and then quorum recovery would destroy data. */
function leaderOf({ leaderId, members }: ObservedCluster): string | undefined {
  return leaderId ?? members.flatMap(({ report }) => report?.leaderId ?? [])[0];
}

function membersOf({ members }: ObservedCluster, leaderId: string | undefined): ClusterMember[] {
  const committed = Math.max(...members.map(({ report }) => report?.commitIndex ?? 0));
  return members
    .map(({ isLearner, clockOffsetMs: _, ...member }): ClusterMember => ({
      ...member,
      name: member.name === '' ? member.id : member.name,
      role: isLearner ? 'learner' : member.id === leaderId ? 'leader' : 'follower',
      ...(member.report === undefined ? {} : { lag: Math.max(0, committed - member.report.appliedIndex) }),
    }))
    .sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }));
}

function backupOf(members: readonly ClusterMember[]): ClusterBackup {
  const [newest] = members
    .flatMap(({ name, report }) => {
      const at = report?.backup?.lastSuccessAt;
      return at === undefined ? [] : [{ at, member: name }];
    })
    .sort((a, b) => b.at - a.at);
  if (newest !== undefined) return { state: 'completed', ...newest };
  // A member that did not report may have a backup.
  if (members.some(({ report }) => report?.backup === undefined)) return { state: 'unknown' };
  return {
    state: members.some(({ report }) => report?.backup?.isEnabled === true) ? 'never' : 'not-configured',
  };
}

function problemsOf(
  members: readonly ClusterMember[],
  { hasLeader }: Quorum,
  alarms: readonly ObservedAlarm[],
): ClusterProblem[] {
  const alarmed = (kind: string): string[] =>
    alarms
      .filter((alarm) => alarm.kind === kind)
      .map(({ memberId }) => members.find(({ id }) => id === memberId)?.name ?? memberId);
  const named = (
    kind:
      | 'unreachable'
      | 'damaged-data'
      | 'backup-overdue'
      | 'certificate-expired'
      | 'open-access'
      | 'keyring-on-data-disk',
    test: (member: ClusterMember) => boolean,
  ): ClusterProblem[] => members.filter(test).map(({ name }) => ({ kind, member: name }));
  // All members store the same data and one remedy covers them, so space is reported once.
  const [full] = alarmed('NOSPACE');
  // A repair needs a sound leader, and a learner cannot lead.
  const voters = members.filter(({ role }) => role !== 'learner');
  const areAllDamaged = voters.length > 0 && voters.every(({ report }) => report?.isDamaged === true);
  return [
    ...(hasLeader ? [] : [{ kind: 'no-leader' } as const]),
    ...alarmed('CORRUPT').map((member) => ({ kind: 'corrupt', member }) as const),
    ...(full === undefined ? [] : [{ kind: 'no-space', member: full } as const]),
    ...named('open-access', ({ report }) => report?.isOpen === true),
    // In a cluster, the operator has copied the keyring to each member, so one lost disk does not lose it.
    ...named(
      'keyring-on-data-disk',
      ({ report }) => members.length === 1 && report?.hasKeyringOnDataDisk === true,
    ),
    ...named('certificate-expired', ({ report }) => (report?.certificateDaysLeft ?? 1) <= 0),
    ...named('unreachable', ({ isReachable }) => !isReachable),
    ...members.flatMap(outOfServiceProblem),
    ...(areAllDamaged
      ? [{ kind: 'all-damaged' } as const]
      : named(
          'damaged-data',
          ({ report }) => report?.isDamaged === true && report.outOfService !== 'damaged',
        )),
    ...(full === undefined ? quotaProblems(members) : []),
    ...named('backup-overdue', ({ report }) => report?.backup?.isOverdue === true),
    ...members.flatMap(expiringCertificate),
  ];
}

function outOfServiceProblem({ name, report }: ClusterMember): ClusterProblem[] {
  const cause = report?.outOfService;
  return cause === undefined ? [] : [{ kind: 'out-of-service', member: name, cause }];
}

function expiringCertificate({ name, report }: ClusterMember): ClusterProblem[] {
  const days = report?.certificateDaysLeft ?? 0;
  return days > 0 ? [{ kind: 'certificate-expiring', member: name, days }] : [];
}

/** Compares with the median clock, so that every member's console names the same outlier. */
function clockProblems({ members }: ObservedCluster): ClusterProblem[] {
  const offsets = members.flatMap(({ clockOffsetMs }) => clockOffsetMs ?? []).sort((a, b) => a - b);
  const median = offsets[Math.floor((offsets.length - 1) / 2)] ?? 0;
  return members.flatMap(({ id, name, clockOffsetMs = median }): ClusterProblem[] => {
    const skewMs = Math.abs(clockOffsetMs - median);
    if (skewMs <= clockSkewMaxMs) return [];
    return [{ kind: 'clock-skew', member: name === '' ? id : name, seconds: Math.round(skewMs / 1_000) }];
  });
}

/** Reports the fullest member, if it has reached the threshold. */
function quotaProblems(members: readonly ClusterMember[]): ClusterProblem[] {
  return members
    .flatMap(({ name, report }) => {
      const { databaseBytes = 0, quotaBytes = 0 } = report ?? {};
      const percent = quotaBytes > 0 ? Math.floor((100 * databaseBytes) / quotaBytes) : 0;
      return percent < quotaWarningPercent ? [] : [{ kind: 'quota', member: name, percent } as const];
    })
    .sort((a, b) => b.percent - a.percent)
    .slice(0, 1);
}
