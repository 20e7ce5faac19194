import { type AuditAction } from './audit.js';
import { type Failure } from './failure.js';
import { type Int64 } from './namespace.js';

/**
 * The header with which a write gets an ID: 16 to 64 random letters, digits, `-` or `_`. If its response is lost,
 * `POST /api/v1/requests/{id}/outcome` returns the outcome to the same user, for five minutes.
 */
export const requestIdHeader = 'conclave-request-id';

/** An audited action of a request. */
export interface AppliedAction {
  readonly action: AuditAction;
  /** For a release or a rollback: the new release numbers, by `app/namespace`. */
  readonly releases?: Readonly<Record<string, Int64>>;
}

/** The outcome of a write. Once it has been returned, the request can change nothing more. */
export type RequestOutcome =
  /** `body` is the JSON text of the lost response, or empty if it had none. */
  | { readonly state: 'succeeded'; readonly body: string }
  | { readonly state: 'failed'; readonly failure: Failure }
  | { readonly state: 'not-applied' }
  /**
   * The request has written, but this center does not have its response, for example after a restart. `revision`
   * is that of its last transaction. A release or a rollback has happened exactly if it is among the actions.
   */
  | { readonly state: 'interrupted'; readonly actions: readonly AppliedAction[]; readonly revision: Int64 };
