import {
  type AbortedChanges,
  type Actor,
  type ConfigValue,
  type DocumentFormat,
} from '@conclave/config-model';

/** A 64-bit integer as a decimal string. */
export type Int64 = string;

/** Identifies one document: a namespace of an app, in an environment. */
export interface NamespaceName {
  readonly env: string;
  readonly app: string;
  readonly namespace: string;
}

/** `reencrypted`: only the key has changed. Where the center does not decrypt, as in lists of releases, that is `changed`. */
export type SecretChange = 'added' | 'changed' | 'removed' | 'encrypted' | 'decrypted' | 'reencrypted';

/** The change of one value. The values of secrets are left out. */
export interface LeafChange {
  readonly path: string;
  /** The old value; absent when the path is new. */
  readonly before?: ConfigValue;
  /** The new value; absent when the path was removed. */
  readonly after?: ConfigValue;
  readonly isSecret?: true;
  /** What happens to a secret. Absent for a list with `items`, and in what older centers have stored. */
  readonly secretChange?: SecretChange;
}

/** The change of one path of a document. A list is one path. */
export interface ChangedValue extends LeafChange {
  /** For a list that contains a secret: its changes item by item, with paths such as `replicas.0.host`. */
  readonly items?: readonly LeafChange[];
  /** The author of the last change and its time (milliseconds since the Unix epoch), if known. */
  readonly by?: Actor;
  readonly at?: number;
}

/** How the values that instances get from one namespace change, after inheritance. Lists are compared item by item. */
export interface EffectiveChange {
  readonly app: string;
  readonly namespace: string;
  readonly changes: readonly LeafChange[];
  /** Set when the namespace has or had bases. Otherwise these are the changes of its own document. */
  readonly inherits?: true;
  /** Set when you cannot view a base, an earlier release is no longer retained, or there are too many changes. */
  readonly isPartial?: true;
}

/** Who uses the namespaces of a change. The counts include what you cannot view. */
export interface Reach {
  /** The apps that extend or read them, whether or not they are running. */
  readonly apps: number;
  /** How many of those apps you cannot view. */
  readonly hiddenApps: number;
  readonly instances: number;
  /** The dependents that you can view and whose values stay the same, usually because they override them. */
  readonly unchanged: readonly { readonly app: string; readonly namespace: string }[];
}

/** A changed setting of a document. The values that differ because of it are listed separately. */
export interface ChangedSetting {
  readonly setting: 'format' | 'extends';
  /** An empty string means that there was no setting. */
  readonly before: string;
  readonly after: string;
}

/** The document of the current release. */
export interface CurrentDocument {
  readonly release: Int64;
  /**
   * The revision of the current document. Pass it when you release, so that you do not overwrite a release that you
   * have not seen.
   */
  readonly revision: Int64;
  readonly format: DocumentFormat;
  readonly content: string;
  /** The extended namespaces as `app/namespace`. */
  readonly extends: readonly string[];
  readonly releasedAt: number;
  readonly releasedBy: Actor;
  readonly comment: string;
  /** The author and time of the last change of each path, if known. */
  readonly lastChanges: Readonly<Record<string, { readonly by: Actor; readonly at: number }>>;
  /** Only in the response to a request with `seenCurrent`: `content` and `lastChanges` are empty, because the caller has them. */
  readonly isAbridged?: true;
}

/** The draft: the content of the next release. */
export interface DraftDocument {
  /** The revision of the draft. Saving must name the revision that was read. */
  readonly revision: Int64;
  readonly format: DocumentFormat;
  readonly content: string;
  readonly extends: readonly string[];
  /** The release that the draft began from; `"0"` when there was none. */
  readonly basedOn: Int64;
  readonly savedAt: number;
  readonly savedBy: Actor;
  /** The differences from the current document. */
  readonly changes: readonly ChangedValue[];
  /** Changes of the format and the extended namespaces; absent when there are none. */
  readonly settings?: readonly ChangedSetting[];
  /** The reason why the draft cannot be released, with line and column. */
  readonly problem?: string;
  /**
   * The changes of newer releases that could not be merged into the draft. They block the release. The empty path stands
   * for the whole document, with its format and bases. An edit resolves the conflicts at and below the paths that it
   * names. Saving the whole text resolves all, unless it has `seenRelease` or repeats the draft's `basedOn`.
   */
  readonly conflicts?: readonly ChangedValue[];
  /** The changes that an aborted rollout has returned. A release leaves them out, unless it has `includeAborted`. */
  readonly aborted?: AbortedChanges;
  /** Only in the response to a write: the paths whose plain values were encrypted, although `encrypt` did not list them. */
  readonly encrypted?: readonly string[];
  /** Only in the response to a save with `keepSecrets`: the paths that were left out, so that secrets stay inherited. */
  readonly keptSecrets?: readonly string[];
}

/** A namespace in one environment, with everything that an editor shows. */
export interface NamespaceState extends NamespaceName {
  readonly format: DocumentFormat;
  readonly isPublic: boolean;
  /** True for a public namespace in which the caller has no role. Its draft, comment and private bases are left out. */
  readonly isReadOnly?: true;
  readonly current: CurrentDocument | null;
  readonly draft: DraftDocument | null;
  /** Paths that the app's classes mark as secret. The texts are not masked, so mask these values when you show them. */
  readonly secretPaths?: readonly string[];
}

/** How values from elsewhere get into a draft. */
export type Transfer = NonNullable<SaveDraft['keepSecrets']>;

/**
 * The new values that are encrypted without being named: those that a config class declares as secret, also those that
 * look like secrets, or all.
 */
export type AutoEncrypt = 'declared' | 'likely' | 'all';

/**
 * What a write does with secrets. By default, a value that replaces a secret or is declared as one is encrypted. Any
 * other new value that looks like a secret is rejected with the reason `likely-secrets`.
 */
export interface SecretChoices {
  /** Paths whose values are encrypted before the draft is stored, even with `cleartext`. Empty values stay empty. */
  readonly encrypt?: readonly string[];
  /** Paths that are stored unencrypted instead of being rejected. It never affects a value that would be encrypted. */
  readonly cleartextPaths?: readonly string[];
  /** Default: `declared`. Without a keyring, these values are rejected unless they are in `cleartextPaths`. */
  readonly autoEncrypt?: AutoEncrypt;
  /** Stores all plain values as they are, even those that replace secrets. */
  readonly cleartext?: boolean;
}

export interface SaveDraft extends SecretChoices {
  readonly content: string;
  /** The format. Default: that of the draft, or else of the current document, or else of the namespace. */
  readonly format?: DocumentFormat;
  readonly extends?: readonly string[];
  /**
   * The revision of the draft that was read; `"0"` without a draft. If the draft has changed since then,
   * saving is a conflict.
   */
  readonly seen: Int64;
  /**
   * The release that was current when the draft was read. Later releases are merged in. Default: the current release.
   */
  readonly basedOn?: Int64;
  /**
   * The release that was merged into the draft when it was read. Conflicts with it remain, unless the content changes
   * their values. It takes precedence over `basedOn`.
   */
  readonly seenRelease?: Int64;
  /**
   * Keeps the secrets that the draft inherits, also from bases that you cannot view. `import` leaves out empty values
   * at their paths, and `promotion` all plain values. A promotion stores its other values as they are.
   */
  readonly keepSecrets?: 'import' | 'promotion';
  /**
   * Another environment. Secrets of its current release that the content contains are encrypted again for this
   * one. It needs the role `revealer` there.
   */
  readonly secretsFrom?: string;
}

/** Changes single values of a document. Comments, order and all other values stay as they are. */
export interface EditDraft extends SecretChoices {
  readonly set?: Readonly<Record<string, ConfigValue>>;
  readonly remove?: readonly string[];
  /**
   * The stored values that the author saw at the paths of `set` and `remove`. Give a secret as its ciphertext, and
   * leave out a path that had no value. If one has changed, the edit fails with the reason `value-changed`, unless the
   * path already has its new value. Default: the edit overwrites any value.
   */
  readonly seenValues?: Readonly<Record<string, ConfigValue>>;
  /** Conflicting paths that keep the draft's value. Setting or removing a path also resolves its conflict. */
  readonly keepDraft?: readonly string[];
  /** Conflicting paths that get the current release's value. */
  readonly takeRelease?: readonly string[];
  /** The edit fails with a conflict unless this release is still current. */
  readonly seenRelease?: Int64;
}
