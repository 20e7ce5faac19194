import { type ClusterMember, type ClusterMetrics, type ClusterStatus } from '@conclave/center-api';
import { type Answer } from './answers.js';

const quotaBytes = 2 ** 31;
const backupAt = Date.now() - 1_380_000;

function member(number: number, usage: number): ClusterMember {
  return {
    id: `8e9e05c52164694${number}`,
    name: `conclave-${number}`,
    clientUrls: [`https://conclave-${number}.internal:2379`],
    role: number === 1 ? 'leader' : 'follower',
    isReachable: true,
    lag: number === 2 ? 3 : 0,
    report: {
      version: '0.1.0',
      commitIndex: 0,
      appliedIndex: 0,
      databaseBytes: usage * quotaBytes,
      quotaBytes,
      syncP99Ms: 2.1 + number / 3,
      backup: { isEnabled: true, lastSuccessAt: backupAt, isOverdue: false },
    },
  };
}

function metrics({ from, to }: ClusterMetrics, usage: number): ClusterMetrics {
  const samples = Array.from({ length: 361 }, (_, at) => {
    const load = 1 + 0.3 * Math.sin(at / 40) + 0.05 * Math.sin(at * at);
    return {
      at: from + at * 10_000,
      requestsPerSecond: 1_200 * load,
      latencyP50Ms: 0.8 * load,
      latencyP99Ms: 4 * load ** 2,
      watchers: 140 + Math.floor(at / 90) * 12,
      leases: 36 + Math.floor(at / 90) * 3,
      databaseBytes: usage * quotaBytes * (0.8 + at / 1_800),
      quotaBytes,
    };
  });
  return { from, to, samples };
}

function answering(usage: number, changes: Partial<ClusterStatus> = {}): Answer {
  const status: ClusterStatus = {
    connectedId: member(0, usage).id,
    members: [0, 1, 2].map((number) => member(number, usage)),
    quorum: { voters: 3, reachable: 3, required: 2, hasLeader: true },
    backup: { state: 'completed', at: backupAt, member: 'conclave-1' },
    problems: [],
    ...changes,
  };
  return (path, _, answer) =>
    path === '/cluster'
      ? status
      : path === '/cluster/metrics'
        ? metrics(answer as ClusterMetrics, usage)
        : answer;
}

/** The example store has one member and no history, so these responses stand for a cluster that has run for an hour. */
export const healthyCluster: Answer = answering(0.2);

const { id, name, clientUrls, role } = member(2, 0);
export const degradedCluster: Answer = answering(0.86, {
  members: [
    member(0, 0.86),
    member(1, 0.86),
    { id, name, clientUrls, role, isReachable: false, unreachableSince: Date.now() - 300_000 },
  ],
  quorum: { voters: 3, reachable: 2, required: 2, hasLeader: true },
  problems: [
    { kind: 'unreachable', member: name },
    { kind: 'quota', member: 'conclave-0', percent: 86 },
  ],
});
