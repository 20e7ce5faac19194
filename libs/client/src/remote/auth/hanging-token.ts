import { type etcdserverpb } from '@conclave/protocol';
import { pauseWithoutStalls } from '../../base/cancellation.js';
import { UnauthorizedError } from '../../base/errors.js';
import { type Clock } from '../../base/runtime.js';
import { Stop } from '../../base/stop.js';
import { type Link } from '../connection/link.js';
import { type Authorization, type Tokens } from './tokens.js';

/** Undefined when the member responds, but does not report its status. */
type Status = etcdserverpb.StatusResponse | undefined;

export interface StatusRequests {
  readonly clock: Clock;
  /** How long a request with the token may take before it counts as hanging. */
  readonly graceMs: number;
  readonly withToken: () => Promise<Status>;
  readonly withoutToken: () => Promise<Status>;
}

/**
 * True for a simple token, which ends with the Raft index of its login. If etcd has not reached that index, it waits
 * instead of rejecting the token. A restore resets the index, so every request with an earlier token hangs.
 */
export function canHang(authorization: Authorization | undefined): boolean {
  return loginIndexOf(authorization) !== undefined;
}

/** True if the member has not reached the index of the token. etcd 3.4 reports its status without checking the token. */
export function isAheadOf(status: Status, authorization: Authorization | undefined): boolean {
  const loginIndex = loginIndexOf(authorization);
  if (status === undefined || loginIndex === undefined) return false;
  return status.raftIndex > 0n && status.raftIndex < loginIndex;
}

/** Requests a member's status. Newer etcd versions let this request hang too, but respond to one without the token. */
export async function statusUnlessHanging(requests: StatusRequests): Promise<Status | 'hanging'> {
  const ended = new Stop();
  const grace = (): Promise<void> => pauseWithoutStalls(requests.clock, requests.graceMs, ended);
  const overtake = async (): Promise<Status | 'hanging'> => {
    await grace();
    await requests.withoutToken();
    // The member may have only just resumed, or a load balancer may have sent the first request to a silent one.
    return Promise.race([grace().then(() => 'hanging' as const), requests.withToken()]);
  };
  try {
    return await Promise.race([requests.withToken(), overtake()]);
  } finally {
    ended.abort();
  }
}

/**
 * Logs in again, and returns true if the previous token was outdated: a login passes through the cluster's log, so its
 * index is lower only after a restore. A token also hangs at a lagging or partitioned member, so it stays in use until
 * the login has a result. Never rejects.
 */
export async function replaceHangingToken(tokens: Tokens, link: Link): Promise<boolean> {
  const used = tokens.now();
  const loginIndex = loginIndexOf(used);
  if (used === undefined || loginIndex === undefined) return false;
  try {
    const index = loginIndexOf(await tokens.renewed(link));
    return index === undefined || index < loginIndex;
  } catch (error) {
    if (!(error instanceof UnauthorizedError)) return false;
    // A restore also brings back earlier passwords. Without the token, calls report that instead of timing out.
    tokens.discard(used);
    return true;
  }
}

function loginIndexOf(authorization: Authorization | undefined): bigint | undefined {
  const digits = /^[^.]+\.(\d+)$/.exec(authorization?.token ?? '')?.[1];
  return digits === undefined ? undefined : BigInt(digits);
}
