/** The kinds of errors, as a closed set. Programs switch on the code, never on the message. */
export type FailureCode =
  /** The request says something that cannot be. */
  | 'invalid'
  | 'not-found'
  | 'already-exists'
  /** Somebody else changed what the request was based on. Nothing was written. */
  | 'conflict'
  /** The store has users, and the request says of none that it is theirs. */
  | 'login-needed'
  /** The store, or the center itself, refuses for lack of a right. */
  | 'forbidden'
  /** The store cannot be reached or has no majority now. */
  | 'unavailable'
  /** The answer of the store was lost: it may have happened. */
  | 'unknown-outcome'
  | 'defect';

/** Distinguishes the errors that a pipeline handles differently. Later versions may add reasons. */
export type FailureReason =
  /** All namespaces of the release exist, and none has changed. */
  | 'nothing-to-release'
  /** Some namespaces of the release have changed and others have not. None was released. */
  | 'partly-unchanged'
  /** The environment or a namespace of the release does not exist. */
  | 'unknown-name'
  /** The rollback includes the first release of a namespace. */
  | 'no-earlier-release'
  /** The environment, app or namespace was deleted, and has not been purged yet. */
  | 'deleted'
  /** Instances or other namespaces use what was to be deleted. */
  | 'in-use'
  /** The store has reached its quota. */
  | 'store-full'
  /** Set by the client, with any code: the response came from another server, such as a proxy. */
  | 'not-a-center';

export interface Failure {
  readonly code: FailureCode;
  /** Says what happened, whether anything was changed, and what to do. */
  readonly message: string;
  /** The wrong field of the request. */
  readonly field?: string;
  readonly reason?: FailureReason;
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

/** The center refused a request, or could not be reached. */
export class CenterError extends Error {
  override readonly name = 'CenterError';
  readonly code: FailureCode;
  readonly field: string | undefined;
  readonly reason?: FailureReason | undefined;

  constructor(failure: Failure, options?: ErrorOptions) {
    super(failure.message, options);
    this.code = failure.code;
    this.field = failure.field;
    this.reason = failure.reason;
  }
}
