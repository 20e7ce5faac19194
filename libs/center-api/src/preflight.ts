/** How a release treats the responses of running instances. */
export interface PreflightOptions {
  /**
   * Tries the resources that have opted in, as every release in production does. It also lets a rejection block an
   * emergency restore. Other rejections block without it.
   */
  readonly block?: boolean;
  /** Releases despite all rejections and missing responses. The value is the reason, which the audit log records. */
  readonly override?: string;
  /** Other apps whose rejections you accept; `:hidden` means those that you cannot view. The audit log records them. */
  readonly acknowledge?: readonly string[];
  /**
   * Lets a dry run try the resources that have opted in, as a release in production does. Each attempt
   * is audited, and a failed login can lock an account. Default false.
   */
  readonly connect?: boolean;
  /** Lets a dry run repeat a check during which an instance went missing. That can end another instance. Default false. */
  readonly again?: boolean;
}

/** A resource, such as a connection pool, that has opted in to preflight, and that the release would rebuild. */
export interface PreflightResource {
  /** `app/namespace`. */
  readonly namespace: string;
  readonly name: string;
  readonly state: 'passed' | 'rejected' | 'not-checked';
  /**
   * `not-requested`: this is a dry run without `connect`, an undo, or a release outside production without `block`. `not-permitted`: you may
   * not release it, or it needs approval first. `other-app`: the values come from another app's namespace.
   */
  readonly reason?: 'not-requested' | 'not-permitted' | 'other-app' | 'timeout' | 'no-response';
}

export interface PreflightViolation {
  /** `app/namespace`; absent for a validator of all namespaces. */
  readonly namespace?: string;
  /** The validator's message, without secrets. */
  readonly message: string;
  /** False when the current release has the same violation. Only new violations block. */
  readonly isNew: boolean;
  /** Set when the instance cannot decrypt a secret. `allowMissingKeys` overrides such a violation. */
  readonly isDecryptionFailure?: true;
  /** Further private namespaces whose values the message can quote. It is replaced unless you can view them all. */
  readonly quoted?: readonly string[];
}

/**
 * `unsupported`: the instances are unsupported, or may not watch checks. `no-validators`: no config class or validator reads the
 * namespaces. `not-shared`: the app may not read a document. `limit`: too many apps read the namespaces. `failed`:
 * the check could not be written to the store.
 */
export type NotCheckedReason =
  | 'unsupported'
  | 'no-response'
  | 'no-validators'
  | 'not-shared'
  | 'limit'
  | 'failed';

/**
 * Instances of one app with the same build, keys, namespaces and overridden paths. Preflight checks one of them, and
 * another only if that one has not begun.
 */
export interface PreflightGroup {
  /** `:hidden` for an app that you cannot view. `acknowledge` accepts it like a name. */
  readonly app: string;
  /** Distinguishes the apps that you cannot view, within this result. */
  readonly hiddenIndex?: number;
  /** True when the release has no namespace of this app. Its rejection needs only an acknowledgement. */
  readonly isOtherApp: boolean;
  /** 0 for a comparison with the declared keys: of a misspelled key, or of a type that no instance has validated. */
  readonly instances: number;
  readonly state: 'passed' | 'rejected' | 'not-checked';
  readonly reason?: NotCheckedReason;
  /** Set when the group did not respond, or was skipped for the limit, in an environment that enforces preflight. That blocks like a rejection. */
  readonly isRequired?: true;
  /** Absent for instances that cannot respond, and for apps that you cannot view. */
  readonly build?: string;
  /** The instances that responded; empty for apps that you cannot view. */
  readonly checkedBy: readonly string[];
  /** The instance that began the check and is silent or missing. Absent for apps that you cannot view. */
  readonly begunBy?: string;
  /**
   * Set when that instance went missing. If it was healthy, the build rejects these values without a check, until one
   * with `again`. Otherwise dry runs have no response until then.
   */
  readonly isRemembered?: true;
  /** Only the violations that you may view. */
  readonly violations: readonly PreflightViolation[];
  /** Present when the group would apply changed keys only at a restart. It lists those that you may view. */
  readonly restartKeys?: readonly { readonly namespace: string; readonly path: string }[];
  /** Set with `restartKeys` when all of its instances restart for a release, as under `conclave run --restart`. */
  readonly canRestart?: true;
  /** The changed live variables that the group has read during startup, as far as you may view them. They never block. */
  readonly startupKeys?: readonly { readonly namespace: string; readonly path: string }[];
  /** In a group that has passed, the changed keys that no config class or validator covers, as far as you may view them. */
  readonly uncheckedKeys?: readonly { readonly namespace: string; readonly path: string }[];
  /** Those that you may view. If one was tried or requested without a result, the group is `not-checked`. */
  readonly resources?: readonly PreflightResource[];
}

/** The result of validating a release on running instances. */
export interface Preflight {
  /** `passed` only when every group has passed. Without running instances it is `not-checked`. */
  readonly state: 'passed' | 'rejected' | 'partly-checked' | 'not-checked';
  /** True when the rejections stop this request, or would stop it if it were not a dry run. */
  readonly isBlocked: boolean;
  /** Set when the environment enforces preflight. */
  readonly isEnforced?: true;
  readonly groups: readonly PreflightGroup[];
}
