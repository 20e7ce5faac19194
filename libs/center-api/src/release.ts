import {
  type AbortedChanges,
  type Actor,
  type DocumentFormat,
  type KeyWarning,
} from '@conclave/config-model';
import { type ChangedSetting } from './draft-changes.js';
import { type NumberedRelease } from './instance.js';
import {
  type ChangedValue,
  type EffectiveChange,
  type Int64,
  type NamespaceName,
  type Reach,
} from './namespace.js';
import { type Preflight, type PreflightOptions } from './preflight.js';
import { type AfterVerdict, type EffectivePolicy, type ReleasePolicy, type VerdictState } from './verdict.js';

/** A draft to release, identified by what its author saw. */
export interface DraftToRelease {
  readonly app: string;
  readonly namespace: string;
  /**
   * The revisions of the draft and of the current document (`"0"` if there is none) that you have seen. Default: the
   * latest ones.
   */
  readonly seenDraft?: Int64;
  readonly seenCurrent?: Int64;
  /** Paths whose changes, at and below them, are left out of the release. They stay in the draft. */
  readonly without?: readonly string[];
}

export interface CreateRelease {
  readonly env: string;
  readonly documents: readonly DraftToRelease[];
  readonly comment?: string;
  /** Reports the outcome without writing anything. */
  readonly dryRun?: boolean;
  /** Releases only the namespaces that changed, possibly none. By default an unchanged one is an error. */
  readonly skipUnchanged?: boolean;
  readonly preflight?: PreflightOptions;
  /** The reason for releasing secrets whose key running instances have not reported. It is audited. */
  readonly allowMissingKeys?: string;
  /** Also releases the changes that an aborted rollout has returned to the drafts. */
  readonly includeAborted?: boolean;
  /** Releases your changes together with those of other authors. `seenDraft` or an approval confirms them too. */
  readonly includeOthers?: boolean;
  readonly policy?: ReleasePolicy;
  /** The reason for bypassing the environment's automatic rollback. It is audited. */
  readonly skipRollback?: string;
  /**
   * The reason why the release may fail work, which then only causes warnings. It is audited, and an approval covers
   * it. With nothing to release, it clears the failure of the current releases.
   */
  readonly expectErrors?: string;
}

/** The outcome of a release for one namespace. */
export interface ReleasedDocument {
  readonly app: string;
  readonly namespace: string;
  /** The number of the new release. */
  readonly release: Int64;
  readonly changes: readonly ChangedValue[];
  /** Changes of the format and the extended namespaces; absent when there are none. */
  readonly settings?: readonly ChangedSetting[];
  /** The number of instances that use this namespace, directly or because another one extends it. */
  readonly instances: number;
  /** Changed values that no config class reads, or that have the wrong type and were not checked by preflight. */
  readonly warnings?: readonly KeyWarning[];
}

/** Changes that stay in a draft, because they were part of an aborted rollout. */
export interface WithheldChanges extends AbortedChanges {
  readonly app: string;
  readonly namespace: string;
}

/** A release that was undone, and the rollback or restore that has undone it. */
export interface Redo {
  readonly release: Int64;
  readonly undoneBy: Int64;
  /** Milliseconds since the Unix epoch. */
  readonly undoneAt: number;
}

/** `keep`: the current secrets stay. `restore`: those of the restored release return. */
export type RollbackSecrets = 'keep' | 'restore';

export interface ReleaseOutcome {
  readonly env: string;
  /** The revision of the release; absent for a dry run, and when nothing was released. */
  readonly revision?: Int64;
  readonly documents: readonly ReleasedDocument[];
  /** For each affected namespace that you can view. It can be absent after a lost response. */
  readonly effective?: readonly EffectiveChange[];
  /** For a dry run, when other namespaces extend the changed ones, or other apps read them. */
  readonly reach?: Reach;
  /** The policy of the release's verdict. */
  readonly policy?: EffectivePolicy;
  /** The current releases whose failure `expectErrors` has cleared, because there was nothing to release. */
  readonly cleared?: readonly NumberedRelease[];
  readonly withheld?: readonly WithheldChanges[];
  /** For a rollback that brings back a release which was undone. In a protected environment it needs approval. */
  readonly redo?: Redo;
  /**
   * The responses of running instances, also for a dry run. Absent if preflight was skipped.
   */
  readonly preflight?: Preflight;
  /**
   * For a rollback: namespaces of the group that were released again in the meantime. They were not rolled
   * back.
   */
  readonly movedOn?: readonly { readonly app: string; readonly namespace: string; readonly release: Int64 }[];
  /** The namespaces that `skipUnchanged` or `skipFirstReleases` left as they were. */
  readonly skipped?: readonly { readonly app: string; readonly namespace: string }[];
}

/**
 * Rolls back a release, together with all namespaces that were released with it. Or restores an earlier release of one
 * namespace.
 */
export interface CreateRollback extends NamespaceName {
  /**
   * The release to restore, in this namespace only. Default: roll back the current release, with its group. That fails
   * with the reason `redo` if it would bring back a release that was undone.
   */
  readonly to?: Int64;
  /** Only with `to`. A release before the previous one needs it if its secrets differ. Default: `restore`. */
  readonly secrets?: RollbackSecrets;
  /** The release that was current when the author looked at it. Default: the current release. */
  readonly seenRelease?: Int64;
  /** Rolls back the rest of the group when a namespace has no earlier release. By default that is an error. */
  readonly skipFirstReleases?: boolean;
  /** A rollback without `to` runs preflight only where it is enforced, and only while the instances are healthy. */
  readonly preflight?: PreflightOptions;
  readonly policy?: ReleasePolicy;
  readonly comment?: string;
  readonly dryRun?: boolean;
}

/** A release of a namespace, as lists show it. */
export interface ReleaseSummary extends NamespaceName {
  readonly release: Int64;
  readonly releasedAt: number;
  readonly releasedBy: Actor;
  readonly comment: string;
  /** The release that a rollback has restored. */
  readonly restores?: Int64;
  /** For a restore: the time to which it returned. */
  readonly restoredTo?: number;
  /**
   * The release numbers of all namespaces that were released together, by `app/namespace`; absent for a
   * single namespace.
   */
  readonly group?: Readonly<Record<string, Int64>>;
  readonly isInForce: boolean;
  /** In lists: the first few changed paths, and the number of all. */
  readonly changedPaths?: readonly string[];
  readonly changeCount?: number;
  /** In lists. An automatic rollback and a promotion have none. */
  readonly verdict?: VerdictState;
  readonly afterVerdict?: AfterVerdict;
  /** In lists: the user who approved it, in a protected environment. */
  readonly approvedBy?: string;
  /** In lists: true when it bypassed the approval that its environment requires. */
  readonly isUnapproved?: true;
  /** In lists: the restores of the store between this release and the next one, newest first. */
  readonly storeRestores?: readonly StoreRestore[];
}

/** A restore of the store to an earlier state. Times are Unix milliseconds. */
export interface StoreRestore {
  readonly at: number;
  /** When the backup was taken; absent after recovery from a single member. */
  readonly backupAt?: number | undefined;
}

export interface ReleaseDetail extends ReleaseSummary {
  /** Set when it has undone the previous release, so that a rollback without `to` cannot undo it. */
  readonly isUndo?: true;
  readonly format: DocumentFormat;
  readonly content: string;
  /** The differences from the previous release, or from the requested one. */
  readonly changes: readonly ChangedValue[];
  /** Changes of the format and the extended namespaces; absent when there are none. */
  readonly settings?: readonly ChangedSetting[];
  /** For this namespace and its dependents at that time. Absent in a comparison with a requested release. */
  readonly effective?: readonly EffectiveChange[];
}
