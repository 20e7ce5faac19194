import { type Actor, type DocumentFormat } from '@conclave/config-model';
import { type ChangedSetting, type ChangedValue, type EffectiveChange, type Int64 } from './namespace.js';
import { type Preflight, type PreflightOptions } from './preflight.js';
import { type CreateRelease } from './release.js';
import { type RequestSignal, type RolloutRequests } from './rollout-requests.js';

/** How a rollout advances. */
export interface RolloutPlan {
  /** The cohort's size at each step: a count such as `1`, or a percentage such as `10%`, which is rounded up. */
  readonly steps: readonly string[];
  /** How long each step must stay healthy, in milliseconds. Default: 5 minutes. */
  readonly bakeMs?: number;
  /** How long a step may be empty or wait for its instances, in milliseconds; default 5 minutes. */
  readonly deadlineMs?: number;
  /** Selects only instances that have one of the listed values for every label. */
  readonly labels?: Readonly<Record<string, readonly string[]>>;
  /** Waits for a user's promotion after the last step, which makes it a gray release. */
  readonly manual?: boolean;
}

export interface CreateRollout extends Omit<CreateRelease, 'dryRun' | 'skipUnchanged' | 'includeAborted'> {
  readonly plan: RolloutPlan;
  /**
   * The reason why the change may fail requests, which then only cause warnings. It is audited, and an approval covers
   * it.
   */
  readonly expectErrors?: string;
}

/** A promotion repeats preflight and the key check. These apply in addition to the overrides of the start. */
export type PromoteRollout = Pick<CreateRelease, 'preflight' | 'allowMissingKeys'>;

export interface PreviewRollout {
  readonly env: string;
  readonly documents: readonly { readonly app: string; readonly namespace: string }[];
  readonly plan: RolloutPlan;
  /** Acknowledged apps provide no canaries. */
  readonly preflight?: PreflightOptions;
}

export interface RolloutInstance {
  readonly app: string;
  readonly instance: string;
}

/** The instances that a plan would select now. */
export interface RolloutPreview {
  /** The number of instances that read the namespaces. */
  readonly readers: number;
  /** The number of those that match the labels and can be selected. */
  readonly eligible: number;
  /** The number of eligible instances without a health check. Only rejections, crashes and failed requests show on them. */
  readonly unchecked: number;
  /** The number of eligible instances that do not count their requests. */
  readonly uncounted: number;
  readonly steps: readonly {
    readonly target: string;
    readonly size: number;
    /** At most 100 of the instances that this step adds, and only those that you can view. */
    readonly added: readonly RolloutInstance[];
  }[];
}

/** Why a rollout was paused or aborted. Later versions may add codes. */
export type RolloutReasonCode =
  | 'user'
  | 'superseded'
  | 'rejected'
  | 'unhealthy'
  | 'handler-failed'
  | 'restarted'
  | 'absent'
  | 'no-survivor'
  | 'empty'
  | 'not-applied'
  | 'lost'
  /** A canary's report expired, and the same process reported again. */
  | 'returned'
  | 'unstable'
  | 'no-replacement'
  /** It changes restart-only keys, and no instance can restart its application. */
  | 'restart-needed'
  | 'too-large'
  | 'preflight-failed'
  | 'missing-keys'
  | 'promotion-failed'
  | RequestSignal
  /** Requests paused the rollout, and no user resumed it before the step's deadline. */
  | 'undecided'
  /** A canary has not sent its request counts after the bake. */
  | 'no-counts';

export interface RolloutReason {
  readonly code: RolloutReasonCode;
  /** The instance that caused it, and its message; absent unless you can view its app. */
  readonly app?: string;
  readonly instance?: string;
  readonly detail?: string;
  /** The user who paused or aborted. */
  readonly by?: string;
}

/** Why a rollout waits 30 s before it assesses its cohort again. */
export type RolloutHold = 'store-outage' | 'driver-changed' | 'fleet-failing';

export interface RolloutCanary extends RolloutInstance {
  /** `pending`: it has not applied the content, finished its handlers or passed its health check yet. */
  readonly state: 'healthy' | 'pending' | 'rejected' | 'unhealthy' | 'stopping' | 'absent';
}

/** A scheduled job that has not confirmed the content: it has `failed` on a canary, or has `not-run` on any. */
export interface RolloutJob {
  readonly app: string;
  readonly name: string;
  readonly state: 'failed' | 'not-run';
}

export interface FrozenDraft {
  readonly format: DocumentFormat;
  readonly content: string;
  /** Why it cannot return to the draft now, with the remedy. Without a problem, it returns in a moment. */
  readonly problem?: string;
}

export interface Rollout {
  readonly id: string;
  readonly env: string;
  /** The namespaces that you can view. */
  readonly documents: readonly {
    readonly app: string;
    readonly namespace: string;
    /** The release number that the content has, or gets by promotion. */
    readonly release: Int64;
    /** At most 50 changed paths. */
    readonly paths: readonly string[];
    /**
     * The differences from the current release. An active rollout has them. An aborted one has those that are back in the
     * draft, and keeps up to 4 KiB of the others as they were at its start. Not in lists.
     */
    readonly changes?: readonly ChangedValue[];
    readonly settings?: readonly ChangedSetting[];
    /** The content of an aborted rollout, until it is back in the draft. */
    readonly frozen?: FrozenDraft;
    /** After an abort, the `paths` that the draft does not change: they were replaced, discarded or released. Not in lists. */
    readonly notInDraft?: readonly string[];
  }[];
  /** For each affected namespace that you can view. Only an active rollout has it, and not in lists. */
  readonly effective?: readonly EffectiveChange[];
  readonly plan: Required<RolloutPlan>;
  readonly comment: string;
  readonly by: Actor;
  /** In a protected environment: the user who approved the rollout. */
  readonly approvedBy?: string;
  /** Milliseconds since the Unix epoch. */
  readonly startedAt: number;
  readonly endedAt?: number;
  /** The user who promoted it. Absent for an automatic promotion, and for one stored by 0.6.0 or earlier. */
  readonly promotedBy?: string;
  /** Set while you cannot promote it, because in a protected environment only its approver can skip the rest of the plan. Not in lists. */
  readonly cannotPromote?: 'not-approver';
  /** `waiting`: a gray release has baked and waits for promotion. */
  readonly state: 'running' | 'paused' | 'waiting' | 'promoted' | 'aborted';
  readonly reason?: RolloutReason;
  readonly hold?: RolloutHold;
  /** The result of the check by running instances. Only the response to the start has it. */
  readonly preflight?: Preflight;
  /** The index of the current step in `plan.steps`. */
  readonly step: number;
  /** The bake time of that step, as last stored. It lags by up to 2 s, or 5% of a longer bake. */
  readonly bakedMs: number;
  /** Set while the bake time is over, and the step waits for each canary to confirm that it is still running. */
  readonly isConfirming?: true;
  /** The cohort's size, and how many of its instances are healthy with the new content. */
  readonly selected: number;
  readonly healthy: number;
  /** The instances that the step is about to add to the cohort. Absent for 0. */
  readonly joining?: number;
  /** At most 100 canaries that you can view, those with problems first. Empty after the end. */
  readonly canaries: readonly RolloutCanary[];
  /**
   * After an abort, the instances that still run its change, usually until they have restarted. It names at most 100 that
   * you can view. Absent when there are none, and in lists.
   */
  readonly remaining?: { readonly count: number; readonly instances: readonly RolloutInstance[] };
  /** At most 100, of the apps that you can view. Absent when there are none, and after an abort. */
  readonly jobs?: readonly RolloutJob[];
  /** Absent until a canary has sent request counts, and in lists. */
  readonly requests?: RolloutRequests;
  /** The author's reason for expecting failed requests. */
  readonly expectErrors?: string;
}
