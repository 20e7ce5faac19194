import { type AdminCallOptions, type MemberInfo } from '@conclave/client';
import { UsageError } from '../exit-codes.js';
import { hexId } from './arguments.js';
import { isTokenRejection } from './failures.js';
import { type OperatorSession } from './session.js';

/** Lists the members that the connected member knows, which also works without quorum. */
export function knownMembers({ client }: OperatorSession): Promise<readonly MemberInfo[]> {
  return client.cluster.members({ linearizable: false });
}

/** Finds a member by its hexadecimal ID or its name. @throws UsageError */
export async function findMember(session: OperatorSession, idOrName: string): Promise<MemberInfo> {
  const members = await session.client.cluster.members();
  const id = idOrName.toLowerCase().replace(/^0+/, '');
  const byId = members.find((member) => hexId(member.id) === id);
  // A member that has not started has no name.
  const [byName, another] = members.filter(({ name }) => name !== '' && name === idOrName);
  if (byId !== undefined) return byId;
  if (byName !== undefined && another === undefined) return byName;
  const problem = byName === undefined ? 'no member has the ID or name' : 'several members have the name';
  const unstarted = members.filter(({ name }) => name === '').map((member) => hexId(member.id));
  const remedy =
    byName === undefined && unstarted.length > 0
      ? `a new member has no name until its first start; start it, or use its ID (${unstarted.join(', ')})`
      : 'use an ID from `conclave member list`';
  throw new UsageError(`${problem} '${idOrName}'; nothing was changed; ${remedy}`);
}

/**
 * Returns a function that gives a member's address. It prefers the given endpoints, because advertised URLs
 * may be unreachable behind a port mapping.
 */
export async function memberAddresses(
  session: OperatorSession,
): Promise<(member: MemberInfo) => string | undefined> {
  const given = await respondingEndpoints(session);
  return (member) => memberAddress(member, given);
}

/** The given endpoints that respond. */
export interface RespondingEndpoints {
  readonly byMember: ReadonlyMap<bigint | undefined, string>;
  /** These reject the session's token, and so do not reveal their ID. */
  readonly unidentified: readonly string[];
}

export async function respondingEndpoints(session: OperatorSession): Promise<RespondingEndpoints> {
  const byMember = new Map<bigint | undefined, string>();
  const unidentified: string[] = [];
  await Promise.all(
    session.endpoints.map(async (endpoint) => {
      try {
        const { header } = await session.client.cluster.call('status', {}, { endpoint });
        byMember.set(header?.member_id, endpoint);
      } catch (error) {
        if (isTokenRejection(error)) unidentified.push(endpoint);
      }
    }),
  );
  return { byMember, unidentified };
}

export function memberAddress(
  { id, clientUrls }: MemberInfo,
  given: RespondingEndpoints,
): string | undefined {
  return given.byMember.get(id) ?? clientUrls[0];
}

/** A member may exit before it confirms its own removal, so another one gets the request if it is reachable. */
export async function viaOtherVoter(session: OperatorSession, excluded: bigint): Promise<AdminCallOptions> {
  const { cluster } = session.client;
  if ((await cluster.call('status', {})).header?.member_id !== excluded) return {};
  const addressOf = await memberAddresses(session);
  const others = (await knownMembers(session)).filter(({ id, isLearner }) => id !== excluded && !isLearner);
  const probes = others
    .flatMap((member) => addressOf(member) ?? [])
    .map(async (endpoint) => {
      await cluster.call('status', {}, { endpoint });
      return { endpoint };
    });
  return Promise.any(probes).catch(() => ({}));
}
