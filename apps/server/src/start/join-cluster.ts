import { GrpcError, GrpcStatus } from '@conclave/grpc';
import { type etcdserverpb } from '@conclave/protocol';
import { sameUrls } from '../options/initial-cluster.js';
import { type ServerOptions } from '../options/server-options.js';
import { type ClusterView } from '../peer/member-list.js';
import { type AskMembers, type StartingMembership } from './membership.js';

/** The cluster does not accept this member. The message says why, and what to do. */
export class MembershipError extends Error {
  override readonly name = 'MembershipError';
}

/**
 * How often a joining member asks. It may be started before every member of the cluster has applied its
 * addition.
 */
const joinRounds = 20;
const pauseMs = 250;
/** Each timeout at a URL selects the next limit, so that a slow member can respond. After the last, the URL is skipped. */
const askTimeoutsMs = [2_000, 6_000, 12_000, 20_000];

/**
 * Finds this member in a running cluster, which must have added it before. It is identified by its peer URLs.
 *
 * @throws MembershipError when no member answers, or the cluster does not expect this member, or it has run
 * before.
 */
export async function joinCluster(
  options: ServerOptions,
  ask: AskMembers,
  pause: (milliseconds: number) => Promise<void> = sleep,
): Promise<StartingMembership> {
  const urls = [...options.initialMembers]
    .filter(([name]) => name !== options.name)
    .flatMap(([, list]) => list);
  const timeouts = new Map(urls.map((url) => [url, [...askTimeoutsMs]]));
  let refusal: MembershipError | undefined;
  let lastError: unknown;
  for (let round = 0; round < joinRounds; round++) {
    if (round > 0) await pause(pauseMs);
    for (const [url, timeoutsMs] of timeouts) {
      if (timeoutsMs.length === 0) continue;
      try {
        const view = await ask(url, timeoutsMs[0]);
        const own = findOwn(view, options);
        if (!(own instanceof MembershipError)) return membershipIn(view, own, options);
        refusal = own;
      } catch (error) {
        if (error instanceof MembershipError) throw error;
        if (error instanceof GrpcError && error.code === GrpcStatus.DeadlineExceeded) timeoutsMs.shift();
        lastError = error;
      }
    }
  }
  if (refusal !== undefined) throw refusal;
  throw new MembershipError(
    `cannot join: no member of the cluster responded at ${urls.join(', ')}. Check that they are running and that ` +
      '--initial-cluster has their peer URLs.' +
      (options.peerTls === undefined ? '' : ' Their logs show whether they rejected the TLS handshake.'),
    { cause: lastError },
  );
}

/**
 * Finds the entry of this member. Returns an error when it is missing, which may also mean that the asked
 * member lags behind.
 */
function findOwn(view: ClusterView, options: ServerOptions): etcdserverpb.Member | MembershipError {
  const advertised = options.initialAdvertisePeerUrls.map(({ text }) => text);
  const own = view.members.find(({ peerURLs }) => sameUrls(peerURLs, options.initialAdvertisePeerUrls));
  if (own !== undefined) return own;
  const similar = view.members.find(({ peerURLs }) => peerURLs.some((url) => advertised.includes(url)));
  if (similar !== undefined) {
    return new MembershipError(
      `member ${similar.ID.toString(16)} of the cluster has the peer URLs ${similar.peerURLs.join(',')}, but this member ` +
        `advertises ${advertised.join(',')}. Set --initial-advertise-peer-urls to match the cluster, or change them ` +
        'there (conclave member update).',
    );
  }
  const members = view.members.map(
    ({ name, peerURLs }) => `${name === '' ? '?' : name}=${peerURLs.join(',')}`,
  );
  return new MembershipError(
    `cluster ${view.clusterId.toString(16)} has no member with the peer URLs ${advertised.join(',')}; its members are ` +
      `${members.join(', ')}. Add this one first: conclave member add ${options.name} --peer-urls=${advertised.join(',')}`,
  );
}

function membershipIn(
  view: ClusterView,
  own: etcdserverpb.Member,
  options: ServerOptions,
): StartingMembership {
  const id = own.ID.toString(16);
  if (own.name !== '' || own.clientURLs.length > 0) {
    throw new MembershipError(
      `member ${id} has run before, but --data-dir ${options.dataDir} is empty: its votes and log are lost, so it ` +
        `must not rejoin with the same id. Put its current directory back, not an older copy; ` +
        `or remove the member (conclave member remove ${id}) and ` +
        `add it again (conclave member add ${options.name} --peer-urls=${own.peerURLs.join(',')}).`,
    );
  }
  const others = view.members.filter(({ ID }) => ID !== own.ID);
  return {
    identity: { clusterId: view.clusterId, memberId: own.ID, clusterToken: options.initialClusterToken },
    foundingMembers: [],
    others: new Map(others.map(({ ID, peerURLs }) => [ID, peerURLs])),
  };
}

function sleep(milliseconds: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, milliseconds));
}
