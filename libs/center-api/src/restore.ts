import { type ConfigValue } from '@conclave/config-model';
import { type ApprovalStep } from './approval.js';
import { type NumberedRelease } from './instance.js';
import { type Int64 } from './namespace.js';
import { type PreflightOptions } from './preflight.js';
import { type ReleaseOutcome } from './release.js';
import { type ReleasePolicy } from './verdict.js';

/** A path in one of the app's namespaces. */
export interface AppPath {
  readonly namespace: string;
  readonly path: string;
}

export interface RestoreTarget {
  readonly app: string;
  /** Milliseconds since the Unix epoch. A release at exactly this time is part of the restored state. */
  readonly at: number;
  /** The changed secrets to restore too. The others keep their current value. */
  readonly secrets?: readonly AppPath[];
}

/** Restores an app's effective values to those of an earlier time, in one release. */
export interface CreateRestore extends RestoreTarget {
  readonly env: string;
  /** The preview's `state`. If a release has happened since then, the restore is a conflict. */
  readonly seen?: string;
  /** The reason for restoring without approval, where root has allowed that. */
  readonly emergency?: string;
  readonly preflight?: PreflightOptions;
  readonly policy?: ReleasePolicy;
  readonly comment?: string;
  readonly dryRun?: boolean;
}

/** Something that differs from the earlier time, and stays as it is now. */
export interface NotRestored {
  readonly app: string;
  readonly namespace: string;
  /** Absent when it concerns the whole namespace, or keys that you cannot view. */
  readonly path?: string;
  /**
   * `secret`: a secret that you did not select; without a path, the whole namespace stays to keep one. `hidden`: the base was not public, or is no
   * longer shared. `cannot-remove`: the format cannot hide an inherited key. `new-namespace`: it had no release then. `other-app`: instances read
   * another app's namespace directly. `rollout`, `trial`: it continues, because it began earlier or includes another app's namespace.
   * `deleted`: the namespace is deleted.
   */
  readonly reason:
    | 'secret'
    | 'inherited-secret'
    | 'hidden'
    | 'cannot-remove'
    | 'new-namespace'
    | 'deleted'
    | 'other-app'
    | 'rollout'
    | 'trial';
}

/** What a restore does in addition to changing values, and what it leaves unchanged. */
export interface RestoreNotes {
  /** The old values of other apps' bases that become values of the app's own documents. */
  readonly overrides: readonly AppPath[];
  readonly notRestored: readonly NotRestored[];
  /** The active rollouts that this restore aborts. */
  readonly abortedRollouts?: readonly string[];
  /** The trials that this restore cancels, with their namespaces in this app. */
  readonly cancelledTrials?: readonly { readonly id: string; readonly namespaces: readonly string[] }[];
}

/** `documents` is empty when no namespace needs a release. Rollouts and trials can end nevertheless. */
export interface RestoreOutcome extends ReleaseOutcome, RestoreNotes {
  readonly at: number;
  /** Identifies the current releases on which the plan is based. */
  readonly state: string;
  /** In the preview for a protected environment: whether `emergency` would be accepted, or why not. */
  readonly emergencyPath?: { readonly isAvailable: boolean; readonly obstacle?: string };
  /** The id of an emergency restore, which a second user must review. */
  readonly emergency?: string;
}

/** A value that a restore has copied from another app's base. Remove it from the draft to inherit the key again. */
export interface RestoreOverride extends AppPath {
  /** The release that added it, and the time to which that release returned. */
  readonly release: Int64;
  readonly restoredTo: number;
  /** `null` hides an inherited key. Absent for a secret. */
  readonly value?: ConfigValue;
  /** What the bases have now. Absent when they have nothing, a secret, or a value that you cannot view. */
  readonly inherited?: ConfigValue;
  /** True when removing it changes no effective value. */
  readonly isRedundant: boolean;
}

/** A restore in a protected environment that had no approval. */
export interface EmergencyRestore {
  readonly env: string;
  readonly id: string;
  readonly app: string;
  readonly restoredTo: number;
  readonly releases: readonly NumberedRelease[];
  /** What stayed as it was, as far as you can view it. At most 100 entries. */
  readonly notRestored?: readonly NotRestored[];
  /** Its comment is the reason. */
  readonly restored: ApprovalStep;
  readonly reviewed?: ApprovalStep;
}
