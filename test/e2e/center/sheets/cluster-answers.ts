import {
  type ClusterMember,
  type ClusterMetrics,
  type ClusterStatus,
  type JobName,
  type JobStatus,
} from '@conclave/center-api';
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

const jobNames: readonly JobName[] = [
  'rollouts',
  'draft-restore',
  'trials',
  'webhooks',
  'purge',
  'token-grants',
  'build-retention',
  'search-index',
  'revision-samples',
  'watches',
];

function jobsOf(number: number): JobStatus[] {
  const member = `conclave-${number}`;
  return jobNames.map((name, at) => {
    if (name === 'draft-restore' || name === 'webhooks') return { name, member, state: 'idle' };
    if (name === 'rollouts' && number !== 1) return { name, member, state: 'standby' };
    return { name, member, state: 'ok', lastSuccessAt: Date.now() - at * 20_000 };
  });
}

function withFailure(job: JobStatus): JobStatus {
  const at = Date.now() - 300_000;
  if (job.member !== 'conclave-1') return job;
  if (job.name === 'watches') return { ...job, lastFailure: { at, kind: 'transient' } };
  if (job.name !== 'search-index') return job;
  const message = 'could not write /var/lib/conclave/center/index.sqlite: database or disk is full';
  return { ...job, state: 'failing', lastFailure: { at, kind: 'permanent', message } };
}

function answering(usage: number, changes: Partial<ClusterStatus> = {}): Answer {
  const status: ClusterStatus = {
    connectedId: member(0, usage).id,
    members: [0, 1, 2].map((number) => member(number, usage)),
    quorum: { voters: 3, reachable: 3, required: 2, hasLeader: true },
    backup: { state: 'completed', at: backupAt, member: 'conclave-1' },
    problems: [],
    jobs: [0, 1, 2].flatMap(jobsOf),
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
  jobs: [0, 1].flatMap(jobsOf).map(withFailure),
});
