import { type MemberInfo } from '@conclave/client';
import { hexId } from './arguments.js';
import { knownMembers } from './members.js';
import { type OperatorSession } from './session.js';

export interface EndpointStatus {
  readonly header?: { readonly member_id: bigint } | undefined;
  readonly isLearner: boolean;
  readonly errors: readonly string[];
}

/** The time for a membership change to reach every member. */
const settleMs = 1_000;
/** A member that reports errors may reject the request for its list until the deadline. */
const unhealthyTimeoutMs = 2_000;
const remedy = 'the cluster may be split; follow "A cluster is split" in the troubleshooting guide';

/**
 * Checks that an endpoint belongs to the cluster of `members`. The cluster ID does not show that, because
 * restores and recoveries keep it.
 *
 * @throws Error if it responds with another member ID or, twice in a row, with another member list.
 */
export async function requireSameCluster(
  session: OperatorSession,
  members: readonly MemberInfo[],
  endpoint: string,
  status: EndpointStatus,
): Promise<void> {
  const id = status.header?.member_id ?? 0n;
  // Members behind one load balancer share its URL.
  const owners = members.filter(({ clientUrls }) => clientUrls.includes(endpoint));
  if (owners.length > 0 && !owners.some((owner) => owner.id === id))
    throw new Error(`responds as member ${hexId(id)}, but is listed as ${idsOf(owners)}; ${remedy}`);

  const first = await listedIds(session, endpoint, status);
  if (first === undefined || first === idsOf(members)) return;
  await session.terminal.wait(settleMs);
  const [second, current] = await Promise.all([listedIds(session, endpoint, status), knownMembers(session)]);
  if (second === undefined || second === idsOf(current)) return;
  throw new Error(`lists the members ${second}, but another endpoint lists ${idsOf(current)}; ${remedy}`);
}

/** Undefined if the member's status explains why it has no list to offer. */
async function listedIds(
  { client }: OperatorSession,
  endpoint: string,
  { isLearner, errors }: EndpointStatus,
): Promise<string | undefined> {
  if (isLearner) return undefined;
  const isUnhealthy = errors.length > 0;
  const options = isUnhealthy ? { endpoint, timeoutMs: unhealthyTimeoutMs } : { endpoint };
  try {
    const { members } = await client.cluster.call('memberList', { linearizable: false }, options);
    return idsOf(members.map(({ ID }) => ({ id: ID })));
  } catch (error) {
    if (isUnhealthy) return undefined;
    throw error;
  }
}

function idsOf(members: readonly Pick<MemberInfo, 'id'>[]): string {
  return members
    .map(({ id }) => hexId(id))
    .sort()
    .join(', ');
}
