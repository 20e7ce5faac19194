/** The codes of all config center errors. Switch on the code, not on the message, which can change. */
export type FailureCode =
  /** The request is invalid. */
  | 'invalid'
  | 'not-found'
  | 'already-exists'
  /** Another user changed what the request was based on. Nothing was written. */
  | 'conflict'
  /** Authentication is enabled, and the request has no valid credentials. */
  | 'login-needed'
  /** The store or the config center denied access, because a permission is missing. */
  | 'forbidden'
  /** The store is unreachable or has no quorum. */
  | 'unavailable'
  /** The response of the store or of the center was lost, so the write may have been applied. */
  | 'unknown-outcome'
  | 'defect';

/** Distinguishes the errors that a pipeline handles differently. Later versions may add reasons. */
export type FailureReason =
  /** All namespaces of the release exist, and none has changed. */
  | 'nothing-to-release'
  /** Some namespaces of the release have changed and others have not. None was released. */
  | 'partly-unchanged'
  /** The environment, app or namespace of a release, a role or a token does not exist. */
  | 'unknown-name'
  /** The rollback includes the first release of a namespace. */
  | 'no-earlier-release'
  /** The environment, app or namespace was deleted, and has not been purged yet. */
  | 'deleted'
  /** Instances or other namespaces use what was to be deleted. */
  | 'in-use'
  /** The drafts have only changes from an aborted rollout. `includeAborted` releases them anyway. */
  | 'aborted-changes'
  /** The drafts mix your changes with those of other authors. `includeOthers` releases them anyway. */
  | 'other-authors'
  /** The rollback would bring back a release that was undone. `to` names that release explicitly. */
  | 'redo'
  /** The release to restore has other secrets than the current one. `secrets` chooses between them. */
  | 'secrets-differ'
  /** Instances of a released app reject the values, a key is misspelled, or an enforced check has no result. `preflight.override` releases them anyway. */
  | 'preflight-rejected'
  /** Instances of other apps reject the values. `preflight.acknowledge` releases them anyway. */
  | 'preflight-unacknowledged'
  /** A value that the edit sets or removes is no longer the one in its `seenValues`. */
  | 'value-changed'
  /** New values look like secrets. List their `paths` in `encrypt` or in `cleartextPaths`. */
  | 'likely-secrets'
  /** The config center lacks the master key, so secret operations are disabled. */
  | 'no-master-key'
  /** Running instances have not reported a key for the release's secrets. `allowMissingKeys` overrides that. */
  | 'missing-keys'
  /** The environment is protected, and the request in `approval` is pending or was rejected. */
  | 'approval-required'
  /** The retained releases do not reach back to the requested time. */
  | 'history-too-short'
  /** The restore does not meet the rules of the emergency path. It can still be approved. */
  | 'emergency-denied'
  /** The store has reached its quota. */
  | 'store-full'
  /** Set by the client: the config center does not know the route or a field of the request, which changed nothing. */
  | 'unsupported'
  /** Set by the client, with any code: the response came from another server, such as a proxy. */
  | 'not-a-center';

export interface Failure {
  readonly code: FailureCode;
  /** States what happened, whether anything changed, and what to do next. */
  readonly message: string;
  /** The invalid field of the request. */
  readonly field?: string;
  readonly reason?: FailureReason;
  /** The id of the approval request, for the reason `approval-required`. */
  readonly approval?: string;
  /** The new secrets that need a choice, for the reasons `likely-secrets` and `no-master-key`. */
  readonly paths?: readonly string[];
}

/** The HTTP status for each code. */
export const failureStatus: Readonly<Record<FailureCode, number>> = {
  invalid: 400,
  'login-needed': 401,
  forbidden: 403,
  'not-found': 404,
  'already-exists': 409,
  conflict: 409,
  'unknown-outcome': 502,
  unavailable: 503,
  defect: 500,
};

/** The config center rejected a request, or was unreachable. */
export class CenterError extends Error {
  override readonly name = 'CenterError';
  readonly code: FailureCode;
  readonly field: string | undefined;
  readonly reason?: FailureReason | undefined;
  readonly approval?: string | undefined;
  /** The new secrets that need a choice. List them in `encrypt` or in `cleartextPaths`. */
  readonly paths?: readonly string[] | undefined;
  /** The ID of a write whose response was lost, for `CenterClient.requestOutcome`. */
  readonly requestId?: string | undefined;

  constructor(failure: Failure, options?: ErrorOptions & { readonly requestId?: string }) {
    super(failure.message, options);
    this.requestId = options?.requestId;
    this.code = failure.code;
    this.field = failure.field;
    this.reason = failure.reason;
    this.approval = failure.approval;
    this.paths = failure.paths;
  }
}
