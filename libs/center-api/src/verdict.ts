import { type NamespaceRef, type PassedChecks } from '@conclave/config-model';
import { type NumberedRelease } from './instance.js';
import { type JudgementCause } from './judgement.js';
import { type Int64 } from './namespace.js';
import { type AppRequests, type RequestFinding } from './rollout-requests.js';

/**
 * The rules for the verdict on whether a release has worked. The policy is committed with the release.
 */
export interface ReleasePolicy {
  /** The percentage of instances that must apply the release. Default: all, except those that were already failing. */
  readonly percentage?: number | undefined;
  /**
   * The time limit for applying the release. It runs only while a center observes the instances. Default: 60 s, restarted
   * while instances are starting. An explicit limit also ends the bake, with the evidence so far.
   */
  readonly timeoutMs?: number | undefined;
  /** How long instances must run the release before it passes. Default: 60 s if it can be rolled back, and otherwise 3 s. */
  readonly bakeMs?: number | undefined;
  /**
   * Rolls the release back if instances fail with it, and did not before. Default: the environment's setting. It does not
   * apply to rollbacks and restores.
   */
  readonly rollBack?: boolean | undefined;
}

/** A release's policy, completed with the environment's default. */
export interface EffectivePolicy extends Omit<ReleasePolicy, 'rollBack'> {
  /** `default` never rolls back a release for failures in another app, or to a release that has failed. */
  readonly rollBack: 'requested' | 'default' | 'never';
}

/** The effective defaults of an environment's releases. */
export interface EnvPolicy {
  /** Rolls back a failed release. Default: on in a production environment. */
  readonly rollbackOnFailure: boolean;
  /**
   * Pauses a rollout whose canary has more 4xx or 503 responses, failed calls, overdue requests or much higher latency. Otherwise
   * they only cause warnings. Default: on.
   */
  readonly pauseOnWorseRequests: boolean;
}

export const defaultVerdictTimeoutMs = 60_000;
export const defaultVerdictBakeMs = 60_000;

/**
 * `working`: enough instances have applied it, and something has exercised it without errors. Show it as "no errors
 * seen", because it does not prove that the application works. `untested`: nothing has exercised it, or its work has
 * warnings. `superseded`: another release, or a restore of the store, came first.
 */
export type VerdictState = 'pending' | 'working' | 'untested' | 'failed' | 'timed-out' | 'superseded';

/** What has followed a verdict that passed. `failed-later`: see {@link LaterFailure}. Later versions may add values. */
export type AfterVerdict = 'rolled-back' | 'failed-later';

/**
 * `crashed`: it exited with the release, without a clean shutdown. `missing`: it did so before it reported the release.
 * In the state `untested`, that was a single death which other instances have survived. `gray`: it runs a trial or
 * rollout. `exited`: a server has exited with 0 before it was up. Only verdicts stored by 0.4.0 have
 * `replacement` and `gone`, for instances that had stopped.
 */
export type EvidenceCause =
  | JudgementCause
  | 'crashed'
  | 'missing'
  | 'replacement'
  | 'gone'
  | 'gray'
  | 'exited';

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
  /** For `working`: what has succeeded, on the instance with the most of each kind. */
  readonly checks?: PassedChecks | undefined;
}

export interface VerdictDocument extends NumberedRelease {
  /** The number of running instances that are unsupported. The evidence leaves them out, so they may have failed. */
  readonly unsupported?: number | undefined;
  /** The most urgent first. While the verdict is pending, it is up to 5 s old. */
  readonly evidence: readonly Evidence[];
}

/**
 * `previous-failed`: the previous release has failed too. `previous-unproven`: no instance was running it without a
 * problem. `not-caused`: no instance that was sound has failed, or under the environment's default, only those of other
 * apps have. `history-lost`: the store was restored, or compacted while no center ran. `rejected`: a check has rejected
 * the rollback.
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

/** Work that was clearly worse with a release than before it, or that failed without a past to compare with. */
export interface WorkFinding extends Omit<RequestFinding, 'effect'> {
  /**
   * `fails`: it fails the release. The others keep it from being `working`. `warns`: the signal can be intended and has
   * not decided the verdict, or no config key has the address of the failed calls.
   * `expected`: the release expects errors. `no-past`: too little earlier work exists to compare. `already-failing`: the instances
   * were failing before the release.
   */
  readonly effect: 'fails' | 'warns' | 'expected' | 'no-past' | 'already-failing';
}

export interface VerdictWork {
  /** The apps that you can view. `canaries` are the sampled instances, and `others` is empty. */
  readonly apps: readonly AppRequests[];
  readonly findings: readonly WorkFinding[];
}

/** Failures in the first minute of a release whose verdict came earlier, or of the processes that first run it. They roll nothing back. */
export interface LaterFailure {
  /** Milliseconds since the Unix epoch. */
  readonly at: number;
  /** The instances that have crashed, or have exited before they were up. */
  readonly evidence: readonly Evidence[];
  readonly findings: readonly WorkFinding[];
  /** Present when the failing processes were the first to start with a restart-only value. Their code may be new too. */
  readonly firstRun?: FirstRun | undefined;
}

export interface FirstRun {
  /** The releases whose restart-only values the earlier processes had, if those are older than the previous release. */
  readonly startedWith: readonly NumberedRelease[];
}

/** Whether a release has worked. Once it is no longer pending, only `recovery`, `laterFailure`, `afterVerdict`, `cleared` and the warnings in `work` can change. */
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
  /**
   * Set when the release has failed only for signals that can be intended or unrelated, such as 4xx responses. It stays
   * current, and a later release can be rolled back to it. Under a rollback policy, `notRolledBack` is then `not-caused`.
   */
  readonly mayBeIntended?: true | undefined;
  /** The reason with which a user has accepted the failure since. The release then counts as passed, but `state` stays. */
  readonly cleared?: string | undefined;
  /** Present once enough instances have applied the release. */
  readonly bake?: { readonly ms: number; readonly bakedMs: number } | undefined;
  /** Why failed work does not fail this release. */
  readonly expectErrors?: string | undefined;
  /** Absent when no instance has sent counts. */
  readonly work?: VerdictWork | undefined;
  /**
   * After a rollback for failed work: whether the failures have ended. If they continue, the release was probably not their
   * cause. It is `pending` for up to 30 s, and `unknown` without enough work in that time.
   */
  readonly recovery?: 'pending' | 'ended' | 'continues' | 'unknown' | undefined;
  readonly laterFailure?: LaterFailure | undefined;
  readonly afterVerdict?: AfterVerdict | undefined;
}

export interface VerdictResponse {
  /** Absent for an automatic rollback, a rollout's promotion, and a release that an earlier version has published without a policy. */
  readonly verdict?: Verdict | undefined;
}

export function isFailedVerdict(state: VerdictState): boolean {
  return state === 'failed' || state === 'timed-out';
}

/** The namespaces that a failed verdict blames. Its failure stands until one of them is released again. */
export function blamedDocuments<Document extends VerdictDocument>(verdict: {
  readonly state: VerdictState;
  readonly documents: readonly Document[];
}): readonly Document[] {
  const blamedState = verdict.state === 'timed-out' ? 'pending' : 'failed';
  const blamed = verdict.documents.filter(({ evidence }) =>
    evidence.some(({ state }) => state === blamedState),
  );
  return blamed.length > 0 ? blamed : verdict.documents;
}

export function hasFailedWork({ work }: Verdict): boolean {
  return work?.findings.some(({ effect }) => effect === 'fails') === true;
}

/** True when no instance of a namespace can report whether it works with the release. */
export function hasOnlyUnsupported({ evidence, unsupported }: VerdictDocument): boolean {
  return evidence.length === 0 && unsupported !== undefined;
}

/** A single death that other instances have survived. It does not fail the release. */
export function isToleratedDeath({ state, cause }: Evidence): boolean {
  return state === 'untested' && (cause === 'crashed' || cause === 'missing');
}
