import { type CatalogueObject, type FailedElection } from '@conclave/config-model';
import { type ApprovalRequest, type UnapprovedRelease } from './approval.js';
import { type ClusterProblem, type ClusterStatus } from './cluster.js';
import { type Queue } from './coordination.js';
import { type RejectedLogin } from './fleet.js';
import { type NumberedRelease } from './instance.js';
import { type JobStatus } from './jobs.js';
import { type EmergencyRestore } from './restore.js';
import { type Rollout } from './rollout.js';
import { type ScheduledJob } from './scheduled-jobs.js';
import { type PrivateLink } from './sharing.js';
import { type WebhookDelivery } from './webhook.js';

/** An app's instances in one state. */
export interface InstancesIssue {
  readonly kind: 'instances';
  readonly state: 'unhealthy' | 'missing' | 'unsupported' | 'from-cache';
  readonly count: number;
  /** The first five names. */
  readonly instances: readonly string[];
  /** The first five distinct reasons of failed health checks. */
  readonly reasons: readonly string[];
  /** For `missing`: the latest detection, in milliseconds since the Unix epoch. */
  readonly missingSince?: number;
  /** For `missing`: set when no instance of the app is running. That makes it an error. */
  readonly isAppDown?: true;
  /** For `unhealthy`: the releases with which some of them have failed. Those get no {@link ReleaseIssue}. */
  readonly failedReleases?: readonly (NumberedRelease & { readonly count: number })[];
}

/** Instances that do not run the current release of a namespace successfully. */
export interface ReleaseIssue extends NumberedRelease {
  readonly kind: 'release';
  readonly state: 'failed' | 'rejected' | 'pending' | 'restart-needed';
  /**
   * For a failure that no running instance reports. `starts`: all first starts with the release have failed, and `count` is their
   * number. `observed`: its verdict has failed, or it has failed since, and `count` is the number that run it.
   */
  readonly cause?: 'starts' | 'observed';
  readonly count: number;
}

/** One thing that needs attention. Later versions may add kinds. */
export type StatusIssue = {
  /** Absent for a lock or job in a wider scope. */
  readonly app?: string;
  /** `error`: something has failed. `warning`: something waits, or may be stale. `notice`: it may be intended. */
  readonly severity: 'error' | 'warning' | 'notice';
} & (
  | InstancesIssue
  | ReleaseIssue
  | { readonly kind: 'election'; readonly instance: string; readonly election: FailedElection }
  | {
      readonly kind: 'draft';
      readonly namespace: string;
      readonly savedAt: number;
      /** The number of conflicts that block its release, if it has any. */
      readonly conflicts?: number;
    }
  | { readonly kind: 'request'; readonly request: ApprovalRequest }
  | { readonly kind: 'rejected-request'; readonly request: ApprovalRequest }
  | { readonly kind: 'unapproved'; readonly release: UnapprovedRelease }
  | { readonly kind: 'emergency'; readonly emergency: EmergencyRestore }
  | { readonly kind: 'rollout'; readonly rollout: Rollout }
  | { readonly kind: 'link'; readonly link: PrivateLink }
  | { readonly kind: 'logins'; readonly logins: RejectedLogin }
  | { readonly kind: 'lock'; readonly lock: Queue }
  | { readonly kind: 'job'; readonly job: ScheduledJob }
);

/** True for an aborted rollout of one of these namespaces. A request for them may repeat the change that failed. */
export function isFailedRolloutOf(
  issue: StatusIssue,
  namespaces: readonly Pick<NumberedRelease, 'app' | 'namespace'>[],
): boolean {
  if (issue.kind !== 'rollout' || issue.rollout.state !== 'aborted') return false;
  return issue.rollout.documents.some(({ app, namespace }) =>
    namespaces.some((each) => each.app === app && each.namespace === namespace),
  );
}

export interface EnvStatus {
  readonly env: string;
  /** Errors come first. At most 20 are locks, at most 20 are elections, and at most 100 are jobs. */
  readonly issues: readonly StatusIssue[];
  /** These do not prevent an all-clear: locks that have been held for an hour and have no waiter. */
  readonly notices?: readonly StatusIssue[];
}

/** What needs attention in the apps that you can view. The cluster has its own status, which needs no quorum. */
export interface Status {
  readonly envs: readonly EnvStatus[];
  /** False for a standalone config center, which cannot list rejected logins. */
  readonly recordsLogins: boolean;
  /** The issues that belong to no environment. Only root gets those of webhooks. Later versions may add kinds. */
  readonly store?: readonly (
    | {
        readonly kind: 'webhook';
        readonly severity: 'error' | 'warning';
        readonly name: string;
        readonly delivery: WebhookDelivery;
      }
    | { readonly kind: 'purge'; readonly severity: 'warning'; readonly object: CatalogueObject }
  )[];
}

/** An issue that belongs to no environment. */
export type StoreIssue =
  | NonNullable<Status['store']>[number]
  | { readonly kind: 'cluster'; readonly severity: 'error' | 'warning'; readonly problem: ClusterProblem }
  | { readonly kind: 'background-job'; readonly severity: 'warning'; readonly jobs: readonly JobStatus[] };

/** Errors stop writes, expose the store, or would lose its secrets. The other problems are warnings. */
export function isClusterError({ kind }: ClusterProblem): boolean {
  return ['no-leader', 'corrupt', 'no-space', 'open-access', 'keyring-on-data-disk'].includes(kind);
}

/**
 * The issues that a {@link Status} cannot have, because it needs quorum. All failing jobs are one issue, because an
 * outage makes most of them fail together.
 */
export function clusterIssues({ problems, jobs: all = [] }: ClusterStatus): readonly StoreIssue[] {
  const jobs = all.filter(({ state }) => state === 'failing');
  return [
    ...problems.map((problem): StoreIssue => ({
      kind: 'cluster',
      severity: isClusterError(problem) ? 'error' : 'warning',
      problem,
    })),
    ...(jobs.length === 0 ? [] : [{ kind: 'background-job', severity: 'warning', jobs } as const]),
  ];
}
