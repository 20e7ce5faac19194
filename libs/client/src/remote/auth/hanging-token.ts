import { type etcdserverpb } from '@conclave/protocol';
import { pauseWithoutStalls } from '../../base/cancellation.js';
import { UnauthorizedError } from '../../base/errors.js';
import { type Clock } from '../../base/runtime.js';
import { Stop } from '../../base/stop.js';
import { type Link } from '../connection/link.js';
import { type Authorization, type Tokens } from './tokens.js';

/** Undefined when the member responds, but does not report its status. */
type Status = etcdserverpb.StatusResponse | undefined;

export interface HangingTokenOptions {
  readonly tokens: Tokens;
  readonly link: Link;
  readonly clock: Clock;
  /** How long a request with the token may take before it counts as hanging. */
  readonly graceMs: number;
  readonly statusWithToken: () => Promise<Status>;
  readonly statusWithoutToken: () => Promise<Status>;
  /** Called when the token is no longer current, and the requests that were sent with it will get no response. */
  readonly onOutdated: () => void;
}

/**
 * True for a simple token, which ends with the Raft index of its login. If etcd has not reached that index, it waits
 * instead of rejecting the token. A restore resets the index, so every request with an earlier token hangs.
 */
export function canHang(authorization: Authorization | undefined): boolean {
  return loginIndexOf(authorization) !== undefined;
}

/**
 * Requests a member's status, and logs in again if the status suggests that requests with the current token hang.
 *
 * Older etcd versions report their Raft index without checking the token. Newer ones let this request hang too, and
 * show it by responding to a request without the token.
 */
export async function replaceHangingToken(options: HangingTokenOptions): Promise<Status> {
  const used = options.tokens.now();
  const loginIndex = loginIndexOf(used);
  if (used === undefined || loginIndex === undefined) return options.statusWithToken();

  const status = await statusUnlessHanging(options);
  if (status === 'hanging' || isBehind(status, loginIndex)) await logInAgain(used, loginIndex, options);
  return status === 'hanging' ? options.statusWithToken() : status;
}

async function statusUnlessHanging(options: HangingTokenOptions): Promise<Status | 'hanging'> {
  const ended = new Stop();
  const grace = (): Promise<void> => pauseWithoutStalls(options.clock, options.graceMs, ended);
  const overtake = async (): Promise<Status | 'hanging'> => {
    await grace();
    await options.statusWithoutToken();
    // The member may have only just resumed, or a load balancer may have sent the first request to a silent one.
    return Promise.race([grace().then(() => 'hanging' as const), options.statusWithToken()]);
  };
  try {
    return await Promise.race([options.statusWithToken(), overtake()]);
  } finally {
    ended.abort();
  }
}

/**
 * Finds out whether the token is outdated: a login passes through the cluster's log, so its index is lower only after a
 * restore. A lagging or partitioned member shows the same signs, so the token stays in use until then. Never rejects.
 */
async function logInAgain(
  used: Authorization,
  loginIndex: bigint,
  { tokens, link, onOutdated }: HangingTokenOptions,
): Promise<void> {
  if (used !== tokens.now()) return;
  try {
    const index = loginIndexOf(await tokens.renewed(link));
    if (index !== undefined && index >= loginIndex) return;
  } catch (error) {
    if (!(error instanceof UnauthorizedError)) return;
    // A restore also brings back earlier passwords. Without the token, calls report that instead of timing out.
    tokens.discard(used);
  }
  onOutdated();
}

function isBehind(status: Status, loginIndex: bigint): boolean {
  return status !== undefined && status.raftIndex > 0n && status.raftIndex < loginIndex;
}

function loginIndexOf(authorization: Authorization | undefined): bigint | undefined {
  const digits = /^[^.]+\.(\d+)$/.exec(authorization?.token ?? '')?.[1];
  return digits === undefined ? undefined : BigInt(digits);
}
