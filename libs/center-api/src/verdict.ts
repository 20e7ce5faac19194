import { type NamespaceRef } from '@conclave/config-model';
import { type NumberedRelease } from './instance.js';
import { type JudgementCause } from './judgement.js';
import { type Int64 } from './namespace.js';

/**
 * Makes the config center reach a verdict on whether a release has worked. The policy is committed with the release.
 */
export interface ReleasePolicy {
  /** The percentage of instances that must apply the release. Default 100. */
  readonly percentage?: number | undefined;
  /**
   * The time limit for the verdict. It runs only while a center observes the instances. Default: 60 s, restarted while
   * instances are starting.
   */
  readonly timeoutMs?: number | undefined;
  /**
   * Rolls the release back if it fails or times out. Default: the environment's setting. It does not apply to rollbacks
   * and restores.
   */
  readonly rollBack?: boolean | undefined;
}

/** A release's policy, completed with the environment's default. */
export interface EffectivePolicy extends Omit<ReleasePolicy, 'rollBack'> {
  /** `default` never rolls back a release for failures that are older than it, or in another app. */
  readonly rollBack: 'requested' | 'default' | 'never';
}

/** The defaults of an environment's releases. */
export interface EnvPolicy {
  readonly rollbackOnFailure: boolean;
  /**
   * Pauses a rollout whose canary has more 4xx or 503 responses, overdue requests or much higher latency. Otherwise
   * they only cause warnings. New production environments have it.
   */
  readonly pauseOnWorseRequests: boolean;
}

export const defaultVerdictTimeoutMs = 60_000;

/**
 * `working`: enough instances have applied it, and one that is up has worked with it. `untested`: nothing has failed,
 * and nothing has exercised it. `superseded`: another release, or a restore of the store, came first.
 */
export type VerdictState = 'pending' | 'working' | 'untested' | 'failed' | 'timed-out' | 'superseded';

/**
 * `crashed`: it exited with the release, without a clean shutdown. `missing`: it did so before it reported the release.
 * `replacement`: it has stopped, and another may follow. `gone`: all instances of its app have stopped. `gray`: it runs
 * a trial or rollout.
 */
export type EvidenceCause = JudgementCause | 'crashed' | 'missing' | 'replacement' | 'gone' | 'gray';

/** Instances of one app with the same result. */
export interface Evidence {
  /** `ignored`: they were failing before the release. */
  readonly state: 'failed' | 'pending' | 'ignored' | 'working' | 'untested';
  readonly cause?: EvidenceCause | undefined;
  readonly count: number;
  /** Absent for apps that you cannot view, which have no names and no reason either. */
  readonly app?: string | undefined;
  /** The first names. */
  readonly instances: readonly string[];
  readonly reason?: string | undefined;
  /** For crashed and missing instances: the time since the last of their reports disappeared. */
  readonly ageMs?: number | undefined;
}

export interface VerdictDocument extends NumberedRelease {
  /** The most urgent first. While the verdict is pending, it is up to 5 s old. */
  readonly evidence: readonly Evidence[];
}

/**
 * `previous-failed`, `previous-unproven` and `not-caused` apply only to the environment's default: the previous release
 * has failed too, no instance was running it without a problem, or only other apps and already troubled instances
 * have failed. `history-lost`: the store was restored, or compacted while no center ran. `rejected`: a check has
 * rejected the rollback.
 */
export type NoRollbackReason =
  | 'superseded'
  | 'first-release'
  | 'previous-failed'
  | 'previous-unproven'
  | 'not-caused'
  | 'history-lost'
  | 'rejected';

export interface AutomaticRollback {
  readonly revision: Int64;
  /** The new releases. */
  readonly documents: readonly NumberedRelease[];
  /** As in `ReleaseOutcome`. */
  readonly movedOn: readonly NumberedRelease[];
  readonly skipped: readonly NamespaceRef[];
  /** Set when a restored release has failed too, or was replaced before it had a result. */
  readonly isUnproven?: true | undefined;
}

/** Whether a release has worked. Once it is no longer pending, it never changes. */
export interface Verdict {
  readonly env: string;
  readonly state: VerdictState;
  readonly policy: EffectivePolicy;
  /** The namespaces of the release that you can view. */
  readonly documents: readonly VerdictDocument[];
  /** How long centers have observed the release. */
  readonly observedMs: number;
  /** Milliseconds since the Unix epoch. */
  readonly concludedAt?: number | undefined;
  readonly rollback?: AutomaticRollback | undefined;
  /** Why the policy's rollback did not happen. */
  readonly notRolledBack?: NoRollbackReason | undefined;
}

export interface VerdictResponse {
  /** Absent for a release without a policy. */
  readonly verdict?: Verdict | undefined;
}

export function isFailedVerdict(state: VerdictState): boolean {
  return state === 'failed' || state === 'timed-out';
}
