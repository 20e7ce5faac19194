import { type Actor, type NamespaceRef, type SettingChange } from '@conclave/config-model';
import { type ChangedSetting, type ChangedValue, type Int64 } from './namespace.js';

/** A namespace that was released or rolled back. */
export interface ActivityRelease {
  readonly app: string;
  readonly namespace: string;
  readonly release: Int64;
  readonly isInForce: boolean;
  /** The first few changes, not all of them. */
  readonly changes: readonly ChangedValue[];
  readonly changeCount: number;
  /** Changes of the format and the extended namespaces; absent when there are none. */
  readonly settings?: readonly ChangedSetting[];
}

/** A changed path that matches the filter `changed`. */
export interface MatchedPath extends NamespaceRef {
  readonly path: string;
  /** The user who last edited it. Absent once the release is no longer retained. */
  readonly editedBy?: string;
}

/** One entry of the audit log: an action, its author and its effect. */
export interface ActivityEntry {
  /** The id of the entry. Entries sort by it. */
  readonly id: string;
  readonly at: number;
  readonly by: Actor;
  /**
   * `released`, `rolled-back`, `draft-discarded`, `app-created`, `env-created`, `namespace-created`,
   * `namespace-changed`, `trial-started`, `trial-ended`, `restored`.
   */
  readonly action: string;
  readonly comment: string;
  readonly env?: string;
  readonly app?: string;
  readonly namespace?: string;
  /** The releases of this action; absent when it released nothing. */
  readonly releases?: readonly ActivityRelease[];
  /** The released namespaces, including those whose releases are no longer kept. */
  readonly namespaces?: readonly NamespaceRef[];
  /** The users who edited the released changes, in the namespaces that you can view. */
  readonly editors?: readonly string[];
  /** The user who approved the release or rollout. */
  readonly approvedBy?: string;
  /** The changed settings. They never include a configuration value or a credential. */
  readonly settings?: readonly SettingChange[];
  /** With the filter `changed`: the first five matching paths of each namespace. */
  readonly matches?: readonly MatchedPath[];
  /** For a trial: the instance of `app`, and the tried drafts as `app/namespace`. */
  readonly instance?: string;
  readonly drafts?: readonly string[];
  /** Why a trial ended: `taken-back` (cancelled), `replaced`, `released`, `time-over` or `lost`. Or a job's problem. */
  readonly reason?: string;
  /** The user, token or lock that the action was about. */
  readonly subject?: string;
  /** What changed about the subject, such as a role's name. */
  readonly detail?: string;
  /** For `restored`: when the backup was taken; absent after recovery from a single member. */
  readonly backupAt?: number;
  /** For `rolled-back`: the time to which an app was restored. */
  readonly restoredTo?: number;
}
