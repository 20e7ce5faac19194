import type { MemberInfo } from '@conclave/client';
import { UsageError } from '../exit-codes.js';
import { hexId } from './arguments.js';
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
  throw new UsageError(
    `${problem} '${idOrName}'; nothing was changed; use an ID from \`conclave member list\``,
  );
}

/**
 * Returns a function that gives a member's address. It prefers the given endpoints, because advertised URLs
 * may be unreachable behind a port mapping.
 */
export async function memberAddresses(
  session: OperatorSession,
): Promise<(member: MemberInfo) => string | undefined> {
  const given = new Map<bigint | undefined, string>();
  await Promise.allSettled(
    session.endpoints.map(async (endpoint) => {
      const { header } = await session.client.cluster.call('status', {}, { endpoint });
      given.set(header?.member_id, endpoint);
    }),
  );
  return ({ id, clientUrls }) => given.get(id) ?? clientUrls[0];
}
