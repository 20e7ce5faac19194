import { type ConclaveError } from '@conclave/client';
import { tlsRemedy } from '../connection/tls.js';
import { exitCodes, UsageError } from '../exit-codes.js';

type Reason = NonNullable<ConclaveError['reason']>;

const memberRemedy =
  'nothing was changed; a member in `conclave member list` has this peer URL; start or remove that member, or use another URL';

const remedies: Readonly<Partial<Record<Reason, string>>> = {
  Compacted: 'that revision is no longer in the history; use a later one',
  FutureRev: '`conclave status` shows the current revision',
  InvalidAuthMgmt:
    'nothing was changed; the user root and its role root are required until you run `conclave auth disable`, and a key range must end after its start',
  InvalidAuthToken:
    'if another member accepts your credentials, follow "A cluster is split" in the troubleshooting guide',
  LeaseNotFound: 'it may have expired; see `conclave lease list`',
  LearnerNotReady: 'start the learner, wait until it has caught up, and retry',
  MemberExist: memberRemedy,
  NoLeader:
    'nothing was changed; the member has no quorum or is out of service; check `conclave endpoint health --cluster`',
  NotSupportedForLearner: 'use the endpoint of a voting member',
  PeerURLExist: memberRemedy,
  PermissionDenied: 'pass --user with a user that has the permission, such as root',
  RootUserNotExist: 'run `conclave user add root` and `conclave user grant-role root root` first',
  RootRoleNotExist: 'run `conclave user grant-role root root` first',
  UserAlreadyExist: 'change its password with `conclave user passwd`',
  UserNotFound: 'see `conclave user list`',
  RoleNotFound: 'see `conclave role list`, or create it with `conclave role add`',
  PermissionNotGranted: 'the key range must match one that `conclave role get` lists',
};

/** The SDK's messages for these errors name its own options, or treat a rejection as an unknown outcome. */
const replacements: Readonly<Partial<Record<Reason, string>>> = {
  Unhealthy:
    'etcdserver: unhealthy cluster; check `conclave endpoint health --cluster`, and retry in a few seconds',
  UserEmpty: 'authentication required; pass --user NAME, or set CONCLAVE_USER and CONCLAVE_PASSWORD',
  AuthFailed: 'invalid username or password; check --user and CONCLAVE_PASSWORD',
};

/** Checks the shape, so that this module does not load the SDK. */
export function isSdkError(error: unknown): error is ConclaveError {
  return error instanceof Error && 'retryable' in error;
}

/** The SDK renews expired tokens, so the endpoint has rejected one that was just issued. */
export function isTokenRejection(error: unknown): boolean {
  return isSdkError(error) && error.reason === 'InvalidAuthToken';
}

/** True for a failure that a lost quorum or a pending restore can cause. */
export function mayBeOutage(error: unknown): boolean {
  if (!isSdkError(error) || tlsRemedy(error) !== undefined) return false;
  const { code, reason } = error;
  if (reason !== undefined) return reason === 'NoLeader' || reason.startsWith('Timeout');
  return code === 'timeout' || code === 'unavailable' || code === 'maybe-applied';
}

/** One line that states the failure and the next step. @param outage the cause, if a member reported one. */
export function describeFailure(error: unknown, outage?: string): string {
  if (!isSdkError(error)) return error instanceof Error ? error.message : String(error);
  const { code, reason, endpoint = 'the cluster' } = error;
  const message = error.message.replace(/^\/[\w.]+\/\w+ /, 'the request ');
  const tls = tlsRemedy(error);
  if (tls !== undefined) return `cannot connect to ${endpoint}: ${tls}`;
  if (code === 'maybe-applied' && reason !== 'Unhealthy')
    return [`the outcome is unknown: ${message}`, 'check the result before you retry', outage ?? []]
      .flat()
      .join('; ');
  if (outage !== undefined) return outage;
  if (reason?.startsWith('Timeout'))
    return `${message}; the cluster may have no quorum; check \`conclave endpoint health --cluster\``;
  // The SDK has added its own next step to the server's error.
  if (reason === 'PermissionDenied' && message.includes('needs read and write permission')) return message;
  if (reason !== undefined)
    return replacements[reason] ?? [message, remedies[reason] ?? []].flat().join('; ');
  if (code !== 'timeout' && code !== 'unavailable') return message;
  return `${message}; check that the member and a majority of the cluster are running, and check --endpoints and the TLS flags`;
}

export function exitCodeOf(error: unknown): number {
  const isInvalid = isSdkError(error) && error.code === 'invalid-argument' && error.endpoint === undefined;
  return error instanceof UsageError || isInvalid ? exitCodes.usage : exitCodes.failed;
}
