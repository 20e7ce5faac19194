import { type etcdserverpb } from '@conclave/protocol';
import { pauseWithoutStalls } from '../../base/cancellation.js';
import { type Clock } from '../../base/runtime.js';
import { Stop } from '../../base/stop.js';
import { type Authorization } from './tokens.js';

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

/** True if a restore lies between the two logins. A login passes through the cluster's log, so only a restore lowers its index. */
export function isOutdatedBy(earlier: Authorization, later: Authorization): boolean {
  return (loginIndexOf(later) ?? -1n) < (loginIndexOf(earlier) ?? 0n);
}

function loginIndexOf(authorization: Authorization | undefined): bigint | undefined {
  const digits = /^[^.]+\.(\d+)$/.exec(authorization?.token ?? '')?.[1];
  return digits === undefined ? undefined : BigInt(digits);
}
