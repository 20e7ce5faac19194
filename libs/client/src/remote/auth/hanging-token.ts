import { type etcdserverpb } from '@conclave/protocol';
import { pauseWithoutStalls } from '../../base/cancellation.js';
import { type Clock } from '../../base/runtime.js';
import { Stop } from '../../base/stop.js';
import { type Authorization, type Tokens } from './tokens.js';

/** Undefined when the member responds, but does not report its status. */
type Status = etcdserverpb.StatusResponse | undefined;

export interface HangingTokenOptions {
  readonly tokens: Tokens;
  readonly clock: Clock;
  /** How long the request with the token may take before the one without it is sent, and after its response. */
  readonly graceMs: number;
  readonly statusWithToken: () => Promise<Status>;
  readonly statusWithoutToken: () => Promise<Status>;
}

/**
 * True for a simple token, which ends with the Raft index of its login. If etcd has not reached that index, it waits
 * instead of rejecting the token. A restore resets the index, so every request with an earlier token hangs.
 */
export function canHang(authorization: Authorization | undefined): boolean {
  return loginIndexOf(authorization) !== undefined;
}

/**
 * Requests a member's status, and discards the current token if requests with it would hang there.
 *
 * Older etcd versions report their Raft index without checking the token. Newer ones let this request hang too, and
 * show it by responding to a later request without the token. A silent member responds to neither, so the token stays.
 */
export async function discardHangingToken(options: HangingTokenOptions): Promise<Status> {
  const { tokens, clock, graceMs } = options;
  const used = tokens.now();
  const loginIndex = loginIndexOf(used);
  if (used === undefined || loginIndex === undefined) return options.statusWithToken();

  const ended = new Stop();
  const overtake = async (): Promise<Status> => {
    await pauseWithoutStalls(clock, graceMs, ended);
    const status = await options.statusWithoutToken();
    // A member that resumes after a stall responds to both requests, in any order.
    await pauseWithoutStalls(clock, graceMs, ended);
    tokens.discard(used);
    return status;
  };
  try {
    const status = await Promise.race([options.statusWithToken(), overtake()]);
    if (status !== undefined && status.raftIndex > 0n && status.raftIndex < loginIndex) tokens.discard(used);
    return status;
  } finally {
    ended.abort();
  }
}

function loginIndexOf(authorization: Authorization | undefined): bigint | undefined {
  const digits = /^[^.]+\.(\d+)$/.exec(authorization?.token ?? '')?.[1];
  return digits === undefined ? undefined : BigInt(digits);
}
