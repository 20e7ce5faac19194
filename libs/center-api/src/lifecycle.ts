import { type Actor, type CatalogueObject } from '@conclave/config-model';
import { type NewName } from './catalogue.js';
import { type NamespaceName } from './namespace.js';

/** How long a deleted object stays readable by SDKs and restorable. */
export const restorableDays = 30;

/** The use that suspended a purge. Names that the caller may not know are absent. */
export interface Suspension {
  /** Milliseconds since the Unix epoch. */
  readonly at: number;
  readonly env?: string;
  readonly app?: string;
  /** The instance that read the deleted object. */
  readonly instance?: string;
  /** The namespace of `app` that extends the deleted object. */
  readonly namespace?: string;
}

/** A deleted environment, app or namespace. Times are milliseconds since the Unix epoch. */
export interface DeletedObject {
  readonly object: CatalogueObject;
  readonly deletedAt: number;
  readonly deletedBy: Actor;
  /** `waiting` and `suspended` objects can be restored. */
  readonly state: 'waiting' | 'suspended' | 'purging';
  /** The earliest time of the purge. Absent while it is suspended. */
  readonly purgeAt?: number;
  readonly suspension?: Suspension;
  /** The bases that its releases extend, and that were purged after its deletion. A restore does not bring them back. */
  readonly purgedBases?: readonly (NamespaceName & { readonly base: string })[];
}

/** A namespace whose release extends the purged `base`, which is named as `app/namespace`. */
export type PurgedBase = NonNullable<DeletedObject['purgedBases']>[number];

/** The object that a clone creates. */
export interface Clone extends NewName {
  /** Default: the description of the source. */
  readonly description?: string;
  /** For an environment. Default: false. */
  readonly isProduction?: boolean;
  /** For an environment: also copies its secrets. It needs the role `revealer` in the source. Default: false. */
  readonly secrets?: boolean;
  /** For a namespace: the app that gets it. Default: the app of the source. */
  readonly app?: string;
}

/** One request of a clone. */
export interface CloneStep extends Clone {
  /** The `next` of the previous response. */
  readonly after?: string;
}

/** A cloned namespace that needs your attention before its release. */
export interface CloneWarning extends NamespaceName {
  /**
   * `link-removed`: the source extends `base`, which is private to another app or deleted. `encrypted`: the
   * secrets at `paths` were not copied. `not-copied`: its release is unreadable or too large.
   */
  readonly kind: 'link-removed' | 'encrypted' | 'not-copied';
  readonly base?: string;
  readonly paths?: readonly string[];
}

export interface CloneResult {
  /** The number of drafts that were written. */
  readonly drafts: number;
  /** The number of namespaces that already had a draft or a release, and were left unchanged. */
  readonly skipped: number;
  readonly warnings: readonly CloneWarning[];
}

/** The result of one request of a clone. */
export interface CloneProgress extends CloneResult {
  /** The numbers of rows that have been processed, and of all rows. */
  readonly done: number;
  readonly total: number;
  /** Send this as `after` to continue. Absent when the clone is complete. */
  readonly next?: string;
}

/** The keys in an app's scopes that a purge does not delete, and that are not attached to a lease. */
export interface RemainingKeys {
  readonly count: number;
  /** The first 100 keys. */
  readonly keys: readonly string[];
  /** The prefixes of the scopes that have such keys. */
  readonly prefixes: readonly string[];
}
