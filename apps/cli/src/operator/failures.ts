import type { ConclaveError } from '@conclave/client';
import { tlsRemedy } from '../connection/tls.js';
import { exitCodes, UsageError } from '../exit-codes.js';

type Reason = NonNullable<ConclaveError['reason']>;

const remedies: Readonly<Partial<Record<Reason, string>>> = {
  Compacted: 'that revision is no longer in the history; use a later one',
  FutureRev: '`conclave status` shows the current revision',
  LeaseNotFound: 'it may have expired; see `conclave lease list`',
  LearnerNotReady: 'start the learner, wait until it has caught up, and retry',
  Unhealthy: 'nothing was changed; check `conclave endpoint health --cluster` and retry in a few seconds',
  NoLeader: 'nothing was changed; start a majority of the members',
  NotSupportedForLearner: 'use the endpoint of a voting member',
  PermissionDenied: 'pass --user with a user that has the permission, such as root',
  RootUserNotExist: 'run `conclave user add root` and `conclave user grant-role root root` first',
  RootRoleNotExist: 'run `conclave user grant-role root root` first',
  UserAlreadyExist: 'change its password with `conclave user passwd`',
  UserNotFound: 'see `conclave user list`',
  RoleNotFound: 'see `conclave role list`, or create it with `conclave role add`',
  PermissionNotGranted: 'the key range must match one that `conclave role get` lists',
};

/** The SDK's messages for these errors name its own options instead of flags. */
const replacements: Readonly<Partial<Record<Reason, string>>> = {
  UserEmpty: 'authentication required; pass --user NAME, or set CONCLAVE_USER and CONCLAVE_PASSWORD',
  AuthFailed: 'invalid username or password; check --user and CONCLAVE_PASSWORD',
};

/** Checks the shape, so that this module does not load the SDK. */
export function isSdkError(error: unknown): error is ConclaveError {
  return error instanceof Error && 'retryable' in error;
}

/** One line that states the failure and the next step. */
export function describeFailure(error: unknown): string {
  if (!isSdkError(error)) return error instanceof Error ? error.message : String(error);
  const { code, message, reason, endpoint = 'the cluster' } = error;
  const tls = tlsRemedy(error);
  if (tls !== undefined) return `cannot connect to ${endpoint}: ${tls}`;
  if (code === 'maybe-applied') return `${message}; check the result before you retry`;
  if (reason !== undefined)
    return replacements[reason] ?? [message, remedies[reason] ?? []].flat().join('; ');
  if (code !== 'timeout' && code !== 'unavailable') return message;
  return `${message}; check that the members are running, and check --endpoints and the TLS flags`;
}

export function exitCodeOf(error: unknown): number {
  const isInvalid = isSdkError(error) && error.code === 'invalid-argument' && error.endpoint === undefined;
  return error instanceof UsageError || isInvalid ? exitCodes.usage : exitCodes.failed;
}
