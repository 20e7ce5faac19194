import { type etcdserverpb } from '@conclave/protocol';
import { type HostUrl, isLoopback, parseHostUrl } from '../options/listen-url.js';
import { type ClusterView } from '../peer/member-list.js';
import { defaultLimits } from '../peer/peer-dependencies.js';
import { type AskMembers } from './membership.js';

type Address = Pick<HostUrl, 'host' | 'port'>;

export interface FormerClusterQuery {
  readonly clusterId: bigint;
  /** The peer and client addresses of the member that is starting. */
  readonly ownAddresses: readonly Address[];
  readonly peerUrls: readonly string[];
}

/** A member that a running cluster lists at an address of the starting one. */
export interface ListedMember {
  readonly member: etcdserverpb.Member;
  readonly url: string;
  /** The other voters that responded and list it. They are a majority. */
  readonly quorum: readonly etcdserverpb.Member[];
}

export interface FormerCluster {
  /** Empty unless a quorum responded. It can repeat a member. */
  readonly listed: readonly ListedMember[];
  /** The error of each peer URL that sent no member list. */
  readonly failures: ReadonlyMap<string, unknown>;
}

/**
 * Requests the member lists of the given peers, and then of the further members in those lists. Each of the
 * two rounds takes at most the connect timeout.
 */
export async function queryFormerCluster(query: FormerClusterQuery, ask: AskMembers): Promise<FormerCluster> {
  const { clusterId, ownAddresses, peerUrls } = query;
  const views: ClusterView[] = [];
  const failures = new Map<string, unknown>();
  const queried = new Set<string>();
  const request = async (url: string): Promise<void> => {
    if (queried.has(url) || isAmong(url, ownAddresses)) return;
    queried.add(url);
    try {
      const view = await ask(url, defaultLimits.connectTimeoutMs);
      if (view.clusterId === clusterId) views.push(view);
    } catch (error) {
      failures.set(url, error);
    }
  };
  await Promise.all(peerUrls.map(request));
  const discovered = views.flatMap(({ members }) => members).flatMap(({ peerURLs }) => peerURLs);
  await Promise.all(discovered.map(request));
  return { listed: views.flatMap((view) => listedMembers(view, views, ownAddresses)), failures };
}

function listedMembers(
  { members }: ClusterView,
  views: readonly ClusterView[],
  ownAddresses: readonly Address[],
): ListedMember[] {
  const voters = members.filter(({ isLearner }) => !isLearner);
  return members.flatMap((member) => {
    const url = identifyingUrls(member).find((each) => isAmong(each, ownAddresses));
    if (url === undefined) return [];
    const confirming = views
      .filter((view) => view.members.some(({ ID }) => ID === member.ID))
      .map(({ memberId }) => memberId);
    const quorum = voters.filter(({ ID }) => ID !== member.ID && confirming.includes(ID));
    return 2 * quorum.length > voters.length ? [{ member, url, quorum }] : [];
  });
}

/** In a cluster across machines, a loopback client URL does not identify a member: every machine has it. */
function identifyingUrls({ peerURLs, clientURLs }: etcdserverpb.Member): readonly string[] {
  const isOnThisMachine = peerURLs.some(isLoopbackUrl);
  return [...peerURLs, ...clientURLs.filter((url) => isOnThisMachine || !isLoopbackUrl(url))];
}

function isLoopbackUrl(url: string): boolean {
  const parsed = parseHostUrl(url);
  return typeof parsed !== 'string' && isLoopback(parsed.host);
}

function isAmong(url: string, addresses: readonly Address[]): boolean {
  const parsed = parseHostUrl(url);
  return typeof parsed !== 'string' && addresses.some((each) => addressText(each) === addressText(parsed));
}

function addressText({ host, port }: Address): string {
  const name = host.toLowerCase();
  return `${name === 'localhost' ? '127.0.0.1' : name}:${port}`;
}
