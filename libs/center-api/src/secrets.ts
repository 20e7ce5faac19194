import { type DraftDocument, type Int64, type SaveDraft, type SecretChoices } from './namespace.js';

/** A text that is about to be saved. */
export interface PreviewSecrets extends SecretChoices, Pick<SaveDraft, 'content' | 'format' | 'extends'> {}

/** What saving a text would do with its plain values. The lists omit the paths in `encrypt`. */
export interface SecretsPreview {
  /** The paths that would be encrypted, because they replace secrets. It ignores bases that you cannot view. */
  readonly replacing: readonly string[];
  /** The paths that `autoEncrypt` would encrypt. */
  readonly recognized: readonly string[];
  /** The paths for which saving would be rejected. List them in `encrypt` or in `cleartextPaths`. */
  readonly undecided: readonly string[];
  /** False when the config center has no usable keyring. */
  readonly canEncrypt: boolean;
}

export interface SecretValue {
  readonly path: string;
  /** The cleartext. Without it, the value that the draft already has at this path is encrypted. */
  readonly value?: string;
}

/** Encrypts values and writes them into the draft. */
export interface SetSecrets {
  readonly secrets: readonly SecretValue[];
}

export interface SavedSecrets {
  readonly draft: DraftDocument;
  /** True when the current release has cleartext at one of the paths. Change that credential, and purge. */
  readonly wasReleasedInCleartext: boolean;
}

export interface RevealSecret {
  readonly path: string;
  /** `draft` or a release number; default: the current release. */
  readonly from?: string;
}

export interface RevealedSecret {
  readonly value: string;
}

export interface PurgeCleartext {
  /** Report the outcome without changing anything. */
  readonly dryRun?: boolean;
}

export interface PurgedCleartext {
  /** The paths that are encrypted in the current release and have cleartext in earlier ones. */
  readonly paths: readonly string[];
  /** The deleted releases. */
  readonly releases: readonly Int64[];
}

export interface KeySummary {
  readonly id: string;
  /** Milliseconds since the Unix epoch. */
  readonly createdAt: number;
}

/** The keys of an app in one environment, without key material. */
export interface AppKeys {
  /** Oldest first, each with the number of running instances that report it. */
  readonly keys: readonly (KeySummary & { readonly instances: number })[];
  /** The number of running instances. */
  readonly instances: number;
  /** The keys that running instances report and the store lacks, such as after a restore. Absent when there are none. */
  readonly missing?: readonly { readonly id: string; readonly instances: number }[];
}

export interface RevealedAppKey {
  readonly id: string;
  /** The value for `CONCLAVE_SECRET_KEY`. */
  readonly value: string;
}

export interface RetireAppKeys {
  /** Retire keys although running instances have only those. */
  readonly force?: boolean;
}

export interface AddAppKey {
  /** The value of `CONCLAVE_SECRET_KEY`. */
  readonly value: string;
}

export interface RetireDataKeys {
  /** Delete the earlier releases that need the keys. You cannot roll back to them afterwards. */
  readonly purgeReleases?: boolean;
}

export interface RetiredKeys {
  readonly retired: readonly string[];
  /** The releases that were deleted with the data keys. */
  readonly purgedReleases?: readonly Int64[];
}

/** The data keys of a namespace, without key material. */
export interface DataKeys {
  /** Oldest first. New secrets are encrypted with the last one. */
  readonly keys: readonly KeySummary[];
  /** The other apps that have received them. */
  readonly readers: readonly string[];
}

export interface RotatedDataKey {
  readonly id: string;
  /** The number of secrets that were encrypted again in the draft. They take effect with its release. */
  readonly reencrypted: number;
}

/** The master keyring of the config center that responds. Keys are identified by their fingerprints. */
export interface KeyringStatus {
  /** The keys in its keyring file. */
  readonly available: readonly string[];
  /** The keys that the stored data needs. The first one wraps new keys. Empty before the first secret. */
  readonly needed: readonly string[];
  /** The keyring file, if one is configured. */
  readonly file?: string;
  /** Why secret operations are disabled. */
  readonly problem?: string;
  /** After a rewrap: the centers that lack the new key, or were not checked. */
  readonly warnings?: readonly string[];
}

export interface Rewrap {
  /** The fingerprint of the new master key; default: the last key in the keyring file. */
  readonly to?: string;
  /** Continues although a member lacks the key or is unreachable. */
  readonly force?: boolean;
}
